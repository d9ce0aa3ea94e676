using ActorBroker.Model.Figures;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Figures;

/// <summary>
/// Makes rates of what is counted for topics: of the time between two looks. It runs on every node with a console, also when nobody looks at that: loops over classes take code that .NET has ready, where queries over
/// structs would have it compile some.
/// </summary>
internal sealed class TrafficMeter(LocalPartitions partitions, TimeProvider time)
{
    private static readonly TopicTotals Nothing = new(0, 0, 0);

    private Dictionary<string, TopicTotals> before = partitions.SumTraffic();
    private long beforeAt = time.GetTimestamp();

    /// <summary>The rates since the last look, of topics with partitions that are led here, and of the node.</summary>
    public (IReadOnlyList<TopicFigures> Topics, TopicFigures Node) Look()
    {
        var (now, at) = (partitions.SumTraffic(), time.GetTimestamp());
        var (then, seconds) = (before, Math.Max(0.001, time.GetElapsedTime(beforeAt, at).TotalSeconds));
        (before, beforeAt) = (now, at);
        var sizes = partitions.LedSizes.Measure();
        var all = 0L;
        var topics = new List<TopicFigures>(sizes.Count);
        foreach (var size in sizes)
        {
            topics.Add(Of(size.Topic, size.Bytes));
            all += size.Bytes;
        }

        return (topics, Of("", all));

        TopicFigures Of(string topic, long bytes)
        {
            var (last, first) = (now.GetValueOrDefault(topic) ?? Nothing, then.GetValueOrDefault(topic) ?? Nothing);
            return new TopicFigures(
                topic, RateOf(last.BytesIn, first.BytesIn), RateOf(last.BytesOut, first.BytesOut),
                RateOf(last.RecordsIn, first.RecordsIn), bytes);
        }

        double RateOf(long last, long first) => Math.Max(0, last - first) / seconds;
    }
}
