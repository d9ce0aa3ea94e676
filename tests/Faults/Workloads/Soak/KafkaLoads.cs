using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>The soak test's compaction, topic churn, tiering with retention, and group members that vanish.</summary>
internal sealed class KafkaLoads(SecuredCluster cluster)
{
    private const string Compacted = "compacted";
    private const string Tiered = "tiered-brief";

    public Workload[] All =>
    [
        new RepeatedLoad("compaction", 5, (_, stop) => ProduceAsync(Compacted, count: 2_000, bytes: 100, stop))
        {
            Create = () => CreateTopicAsync(Compacted, new(SoakWorkloads.ShortLived) { ["cleanup.policy"] = "compact" }),
        },
        new RepeatedLoad("tiered-retention", 15, TierAsync)
        {
            Create = () => CreateTopicAsync(Tiered, new(SoakWorkloads.ShortLived)
            {
                ["remote.storage.enable"] = "true",
                ["local.retention.ms"] = "20000",
                ["retention.ms"] = "240000",
            }),
        },
        new RepeatedLoad("topic-churn", 15, ChurnAsync), new RepeatedLoad("vanishing-member-1", 1, VanishAsync),
        new RepeatedLoad("vanishing-member-2", 1, VanishAsync),
    ];

    private Task CreateTopicAsync(string topic, Dictionary<string, string?> configs) => cluster.Client.CreateTopicAsync(topic, configs, 6);

    private async Task ProduceAsync(string topic, int count, int bytes, CancellationToken stop)
    {
        await using var producer = new KafkaProducer(ProducerOptions.FromProperties(cluster.ClientProperties));
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ =>
            producer.ProduceAsync(new ProducerRecord(topic, $"{Random.Shared.Next(5_000)}", new string('x', bytes)), stop)));
    }

    /// <summary>Reads from the start of the log, which is in the store after the first minute.</summary>
    private async Task TierAsync(RepeatedLoad load, CancellationToken stop)
    {
        await ProduceAsync(Tiered, count: 256, bytes: 1_024, stop);
        var records = await ServiceClient.ConsumeAllAsync(cluster.Nodes.Bootstrap, Tiered, stop, cluster.Client.Security);
        RepeatedLoad.Require(records is not [], "The tiered topic has no records.");
    }

    private async Task ChurnAsync(RepeatedLoad load, CancellationToken stop)
    {
        var topic = $"temporary-{Random.Shared.Next(20)}";
        await using var admin = cluster.Nodes.CreateAdmin();
        await admin.CreateTopicsAsync([new NewTopic(topic, 4, 3)], cancellation: stop);
        await ProduceAsync(topic, count: 640, bytes: 100, stop);
        (await admin.DeleteTopicsAsync([topic], stop))[0].ThrowIfFailed();
        await admin.Deletions.PurgeAsync(topic, cancellation: stop);
    }

    /// <summary>
    /// A static member does not leave its group when it closes, so its session expires as if it had been killed.
    /// </summary>
    private async Task VanishAsync(RepeatedLoad load, CancellationToken stop)
    {
        await using var consumer = new KafkaConsumer(ConsumerOptions.FromProperties(
        [
            .. cluster.ClientProperties, new("group.id", "readers"), new("group.protocol", "classic"), new("session.timeout.ms", "6000"),
            new("heartbeat.interval.ms", "1000"), new("group.instance.id", $"{Guid.NewGuid():N}"),
        ]));
        await consumer.SubscribeAsync([GrowthWorkload.Topic, Compacted]);
        await consumer.ConsumeAsync(stop);
        for (var end = DateTime.UtcNow.AddSeconds(Random.Shared.Next(5, 15)); DateTime.UtcNow < end;)
        {
            await consumer.ConsumeAsync(TimeSpan.FromSeconds(1), stop);
        }
    }
}
