using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>A group whose consumers can be made to fail on one record again and again, and which an operator steers.</summary>
internal sealed class SteeredWorkload(ProcessCluster cluster, string name, string protocol, string assignor) : TopicWorkload(cluster, name)
{
    private long poison = -1;
    private volatile bool isPoisoning;

    public override bool FollowsLeaders => true;

    /// <summary>Gets the partition whose records are skipped and rewound.</summary>
    public TopicPartition Partition => new(Name, 0);

    public string DeadLetterTopic => $"dlq.{Name}";

    /// <summary>Gets the records that the consumers have processed, in order.</summary>
    public ConcurrentQueue<(TopicPartition Partition, long Offset)> Processed { get; } = [];

    protected override Promise Promise => new() { StoresOnce = true, Rereads = true };

    [Workloads("steered")]
    public static Workload[] Create(ProcessCluster cluster) =>
    [
        new SteeredWorkload(cluster, "steered-cooperative", "classic", "cooperative-sticky"),
        new SteeredWorkload(cluster, "steered-consumer", "consumer", ""),
    ];

    public override Task CreateAsync() => Task.WhenAll(base.CreateAsync(), CreateTopicAsync(DeadLetterTopic));

    /// <summary>Makes the consumers fail on the partition's next record, and returns its offset once the group has committed it.</summary>
    public async Task<long> PoisonAsync(KafkaAdmin admin)
    {
        Volatile.Write(ref poison, -1);
        isPoisoning = true;
        await Nodes.Await($"{Name} is stuck", async () => Volatile.Read(ref poison) is >= 0 and var offset
            && (await admin.ListGroupOffsetsAsync(Name)).Any(one => one.Partition == Partition && one.Offset == offset));
        return Volatile.Read(ref poison);
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        Dictionary<string, string> properties = new(Cluster.ClientProperties)
        {
            ["group.id"] = Name,
            ["group.protocol"] = protocol,
            ["auto.offset.reset"] = "earliest",
            ["enable.auto.commit"] = "false",
        };
        if (assignor is not "")
        {
            properties["partition.assignment.strategy"] = assignor;
            properties["heartbeat.interval.ms"] = "500";
        }

        await using var consumer = new KafkaConsumer(ConsumerOptions.FromProperties(properties));
        await consumer.SubscribeAsync(Name);
        while (true)
        {
            var record = await consumer.ConsumeAsync(stop);
            if (isPoisoning && record.Partition == Partition)
            {
                Volatile.Write(ref poison, record.Offset);
                isPoisoning = false;
            }

            var isPoison = record.Partition == Partition && record.Offset == Volatile.Read(ref poison);
            if (isPoison)
            {
                consumer.Seek(Partition, record.Offset);
                await Task.Delay(Interval, stop);
            }
            else
            {
                Processed.Enqueue((record.Partition, record.Offset));
                History.Deliver(IdOf(record));
            }

            try
            {
                var next = new OffsetAndMetadata(isPoison ? record.Offset : record.Offset + 1);
                await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [record.Partition] = next }, stop);
            }
            catch (KafkaException error)
            {
                LogError($"receiver {node}", error);
            }
        }
    }
}
