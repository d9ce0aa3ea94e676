namespace ActorBroker.Balancing;

/// <summary>Extrapolates the last half minute of progress, because the copy rate follows the clients' load.</summary>
internal sealed class TimeLeftEstimator
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    private readonly Queue<(TimeSpan At, long Done)> samples = new();

    /// <summary>Adds a sample and returns the time left, or null without recent progress.</summary>
    public TimeSpan? Add(TimeSpan now, long done, long total)
    {
        samples.Enqueue((now, done));
        while (now - samples.Peek().At > Window)
        {
            samples.Dequeue();
        }

        var oldest = samples.Peek();
        return done <= oldest.Done
            ? null
            : TimeSpan.FromSeconds(Math.Min(int.MaxValue, (now - oldest.At).TotalSeconds * (total - done) / (done - oldest.Done)));
    }
}
