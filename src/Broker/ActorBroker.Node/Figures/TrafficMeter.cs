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
        var sizes = new Dictionary<string, Size>();
        var all = new Size();
        foreach (var partition in partitions.All)
        {
            if (partition.IsLeader)
            {
                if (!sizes.TryGetValue(partition.Id.Topic, out var size))
                {
                    sizes.Add(partition.Id.Topic, size = new Size());
                }

                var bytes = partition.SizeInBytes;
                size.Bytes += bytes;
                all.Bytes += bytes;
            }
        }

        var topics = new List<TopicFigures>(sizes.Count);
        foreach (var (topic, size) in sizes)
        {
            topics.Add(Of(topic, size));
        }

        return (topics, Of("", all));

        TopicFigures Of(string topic, Size size)
        {
            var (last, first) = (now.GetValueOrDefault(topic) ?? Nothing, then.GetValueOrDefault(topic) ?? Nothing);
            return new TopicFigures(topic, RateOf(last.BytesIn, first.BytesIn), RateOf(last.BytesOut, first.BytesOut), RateOf(last.RecordsIn, first.RecordsIn), size.Bytes);
        }

        double RateOf(long last, long first) => Math.Max(0, last - first) / seconds;
    }

    private sealed class Size
    {
        public long Bytes { get; set; }
    }
}
