using ActorBroker.Model.Figures;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Figures;

/// <summary>The traffic since the last question, for pages that ask every two seconds. Any thread.</summary>
internal sealed class LiveTraffic(LocalPartitions partitions, TimeProvider time)
{
    /// <summary>Several pages that ask at the same time get the same answer.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(1.5);

    /// <summary>After a longer pause the traffic since the last question says nothing of now.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(15);

    private readonly Lock gate = new();
    private TrafficMeter? meter;
    private IReadOnlyList<TopicFigures> last = [];
    private long lookedAt;

    /// <param name="usual">What the node has found for its history: the answer after a pause.</param>
    public IReadOnlyList<TopicFigures> Look(IReadOnlyList<TopicFigures> usual)
    {
        lock (gate)
        {
            var pause = time.GetElapsedTime(lookedAt);
            if (meter is not null && pause < Lifetime)
            {
                return last;
            }

            meter ??= new TrafficMeter(partitions, time);
            var (topics, _) = meter.Look();
            last = lookedAt == 0 || pause > LongestPause ? usual : topics;
            lookedAt = time.GetTimestamp();
            return last;
        }
    }
}
