namespace ActorBroker.Mirroring.Fetching;

/// <summary>Measures a partition's lag in time: how long ago the source's log ended where the mirror's log ends now.</summary>
/// <param name="startMs">The time at which this node started to lead the partition.</param>
/// <param name="freshForMs">How long a response describes the source's present state. After that, an idle mirror lags too.</param>
internal sealed class MirrorLag(long startMs, long freshForMs)
{
    private const int MaxSamples = 64;

    /// <summary>The source's end offsets that the mirror has not reached, oldest first.</summary>
    private readonly List<(long EndOffset, long AtMs)> samples = [];
    private long? caughtUpMs;
    private long? recordTimeMs;
    private long? lastContactMs;

    public long SourceEndOffset { get; private set; } = -1;

    public void OnSourceEnd(long sourceEnd, long localEnd, long nowMs)
    {
        (SourceEndOffset, lastContactMs) = (sourceEnd, nowMs);
        Reach(localEnd);
        while (samples is [.., var last] && last.EndOffset >= sourceEnd)
        {
            // The time at which an offset first appeared is kept, so that a backlog ages even if the source is idle.
            if (last.EndOffset == sourceEnd)
            {
                return;
            }

            samples.RemoveAt(samples.Count - 1);
        }

        if (samples.Count == MaxSamples)
        {
            samples.RemoveAt(Enumerable.Range(1, MaxSamples - 2).MinBy(i => samples[i + 1].AtMs - samples[i - 1].AtMs));
        }

        samples.Add((sourceEnd, nowMs));
        Reach(localEnd);
    }

    /// <summary>Reports the age of the last copied record, which estimates the lag within a backlog older than any sample.</summary>
    public void OnCopied(long ageMs, long nowMs) => recordTimeMs = Math.Min(startMs, nowMs - ageMs);

    public long LagMs(long localEnd, long nowMs)
    {
        Reach(localEnd);
        return samples.Count == 0 && nowMs - lastContactMs <= freshForMs ? 0 : nowMs - (caughtUpMs ?? recordTimeMs ?? startMs);
    }

    private void Reach(long localEnd)
    {
        while (samples is [var first, ..] && first.EndOffset <= localEnd)
        {
            caughtUpMs = first.AtMs;
            samples.RemoveAt(0);
        }
    }
}
