using ActorBroker.Model.Figures;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Node.Figures;

/// <summary>The topics' rates from 10 to 20 seconds ago until now, as for the clients. Only one thread may advance the window.</summary>
internal sealed class RecentTopicRates(LocalPartitions partitions, TimeProvider time)
{
    /// <summary>Just under the usual time between samples. A node samples more often in its first minute.</summary>
    private static readonly TimeSpan MinStep = TimeSpan.FromSeconds(9);

    private static readonly TopicTotals Nothing = new(0, 0, 0);

    private volatile Totals start = new(time.GetTimestamp(), partitions.SumTraffic());
    private Totals? nextStart;

    public void Advance()
    {
        if (time.GetElapsedTime((nextStart ?? start).At) >= MinStep)
        {
            start = nextStart ?? start;
            nextStart = new(time.GetTimestamp(), partitions.SumTraffic());
        }
    }

    /// <summary>Returns the topics that have traffic, without their sizes.</summary>
    public IEnumerable<TopicFigures> Read()
    {
        var first = start;
        var seconds = Math.Max(1, time.GetElapsedTime(first.At).TotalSeconds);
        return from topic in partitions.SumTraffic()
               let before = first.Topics.GetValueOrDefault(topic.Key) ?? Nothing
               let now = topic.Value
               where topic.Key != "" && now != before
               select new TopicFigures(
                   topic.Key, Rate(now.BytesIn - before.BytesIn), Rate(now.BytesOut - before.BytesOut),
                   Rate(now.RecordsIn - before.RecordsIn), SizeBytes: 0);

        double Rate(long growth) => Math.Max(0, growth) / seconds;
    }

    private sealed record Totals(long At, Dictionary<string, TopicTotals> Topics);
}
