using ActorBroker.Model.Metrics;

namespace ActorBroker.Replicas.Partitions;

/// <summary>What is counted for each topic of a node, as Kafka's BrokerTopicMetrics.</summary>
public enum TopicCount
{
    MessagesIn,
    BytesIn,
    BytesOut,
    BytesRejected,

    /// <summary>Appends of clients, one for each partition of a request.</summary>
    ProduceRequests,
    FailedProduceRequests,

    /// <summary>Partitions of fetch requests.</summary>
    FetchRequests,
    FailedFetchRequests,
    FetchConversions,
    CorruptRecords,
    OutOfOrderRecords,
}

/// <summary>The traffic of one topic on this node. Any thread.</summary>
public sealed class TopicTraffic
{
    internal static readonly int Counts = Enum.GetValues<TopicCount>().Length;

    private readonly TallySet tallies = new(Counts);

    /// <summary>For partitions that belong to no node.</summary>
    internal static TopicTraffic OfNobody { get; } = new();

    internal long this[TopicCount count] => tallies[(int)count];

    /// <summary>Partitions of the topic that are here; guarded by <see cref="NodeTraffic"/>.</summary>
    internal int Partitions { get; set; }

    public void Add(TopicCount count, long value = 1) => tallies.Add((int)count, value);
}

/// <summary>What was counted for a topic up to a moment, or for all.</summary>
public sealed record TopicTotals(long BytesIn, long BytesOut, long RecordsIn);

/// <summary>The traffic of all topics of a node. What was counted for a topic that left stays in the node's sum. Any thread.</summary>
internal sealed class NodeTraffic
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, TopicTraffic> topics = [];
    private readonly long[] gone = new long[TopicTraffic.Counts];

    /// <summary>One more partition of the topic is here.</summary>
    public TopicTraffic Enter(string topic)
    {
        lock (gate)
        {
            if (!topics.TryGetValue(topic, out var traffic))
            {
                topics.Add(topic, traffic = new TopicTraffic());
            }

            traffic.Partitions++;
            return traffic;
        }
    }

    /// <summary>One partition of the topic is no longer here.</summary>
    public void Leave(string topic)
    {
        lock (gate)
        {
            if (topics.TryGetValue(topic, out var traffic) && --traffic.Partitions == 0)
            {
                topics.Remove(topic);
                for (var i = 0; i < gone.Length; i++)
                {
                    gone[i] += traffic[(TopicCount)i];
                }
            }
        }
    }

    /// <summary>What was counted for the topics that are here, and for the whole node under an empty name.</summary>
    public Dictionary<string, TopicTotals> Sum()
    {
        lock (gate)
        {
            var all = new Dictionary<string, TopicTotals>(topics.Count + 1);
            var (bytesIn, bytesOut, recordsIn) = (gone[(int)TopicCount.BytesIn], gone[(int)TopicCount.BytesOut], gone[(int)TopicCount.MessagesIn]);
            foreach (var (name, traffic) in topics)
            {
                var totals = new TopicTotals(traffic[TopicCount.BytesIn], traffic[TopicCount.BytesOut], traffic[TopicCount.MessagesIn]);
                all.Add(name, totals);
                bytesIn += totals.BytesIn;
                bytesOut += totals.BytesOut;
                recordsIn += totals.RecordsIn;
            }

            all.Add("", new TopicTotals(bytesIn, bytesOut, recordsIn));
            return all;
        }
    }

    /// <summary>One count of the topics that are here, and of the whole node.</summary>
    public (IReadOnlyList<(string Topic, long Value)> Topics, long Total) Read(TopicCount count)
    {
        lock (gate)
        {
            var all = topics.Select(entry => (entry.Key, entry.Value[count])).ToList();
            return (all, gone[(int)count] + all.Sum(static topic => topic.Item2));
        }
    }
}
