using ActorBroker.Client;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Tests.Cluster;
using Core = ActorBroker.Coordination.Sharing;

namespace ActorBroker.Tests.Sharing;

/// <summary>Members read on each node, and what they reject goes to one partition on one of them.</summary>
public sealed class DeadLetterClusterTests : IAsyncLifetime
{
    private const string Letters = "dlq.all";
    private const int ValueBytes = 200_000; // more than goes from node to node in one message

    private readonly ThreeNodes cluster = new() { Settings = ["errors.deadletterqueue.auto.create.topics.enable=true"] };

    public Task InitializeAsync() => cluster.InitializeAsync();

    public Task DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task Dead_letters_reach_their_topic_on_whichever_node_it_is()
    {
        var leaders = await cluster.CreateSpreadTopic("spread");
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = cluster.Bootstrap });
        ConfigChange[] changes = [new("errors.deadletterqueue.topic.name", ConfigOperation.Set, Letters), new("errors.deadletterqueue.copy.record.enable", ConfigOperation.Set, "true")];
        (await admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [new(ConfigResourceType.Group, "g")] = changes }))[0].ThrowIfFailed();
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Bootstrap });
        var topic = new TopicId((await admin.DescribeTopicsAsync(["spread"]))[0].TopicId);
        for (var partition = 0; partition < leaders.Count; partition++)
        {
            await producer.ProduceAsync(new ProducerRecord("spread", null, new byte[ValueBytes], partition));
            await Reject(leaders[partition], new TopicIdPartition(topic, partition));
        }

        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = cluster.Bootstrap, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([new TopicPartition(Letters, 0)]);
        var partitions = new List<string>();
        while (partitions.Count < leaders.Count)
        {
            var letter = (await consumer.ConsumeAsync(Eventually.Deadline))!;
            Assert.Equal(ValueBytes, letter.Value!.Value.Length);
            partitions.Add(System.Text.Encoding.UTF8.GetString(letter.Headers.Single(static header => header.Key == "__dlq.errors.partition").Value!.Value.Span));
        }

        Assert.Equal(["0", "1", "2"], partitions.Distinct().Order());
    }

    /// <summary>Reads a partition's first record at its leader as a member of the group, and rejects it.</summary>
    private async Task Reject(int leader, TopicIdPartition partition)
    {
        var parts = cluster.PartsOf(leader);
        var key = new Core.SharePartitionKey("g", partition);
        var begun = await parts.Shares.States.AskAsync(key, new Core.ShareStateRequest.Initialize(default, 1, Offset.Zero));
        Assert.Equal(default, begun.Error);

        using var signal = new ShareSignal();
        var records = await parts.Shares.Partitions.AcquireAsync(key, new Core.AcquireRequest("member", 1, 1), 1_000_000, signal);
        Assert.Equal(ShareError.None, records.Error);
        records.Records.Release();
        Assert.Equal(ShareError.None, await parts.Shares.Partitions.AcknowledgeAsync(key, "member", [new Core.Acknowledgement(Offset.Zero, Offset.Zero, [Core.AcknowledgeType.Reject])]));
    }
}
