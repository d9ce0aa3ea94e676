using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Testing;
using AlterMirrors = ActorBroker.Metadata.AlterMirrors;
using MirrorPartition = ActorBroker.Metadata.MirrorPartition;
using MirrorPartitionChange = ActorBroker.Metadata.MirrorPartitionChange;
using MirrorState = ActorBroker.Metadata.MirrorState;

namespace ActorBroker.Mirroring.Tests;

public sealed class ReadOnlyMirrorTests
{
    private readonly long createdMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    [Fact]
    public async Task A_topic_that_becomes_a_mirror_rejects_producers_and_lets_their_transactions_end()
    {
        await using var clusters = await LinkedClusters.StartAsync(o => o.Topic("orders"), o => o.Topic("orders").Topic("local"));
        var servers = clusters.Target.BootstrapServers;
        await using var plain = new KafkaProducer(new ProducerOptions { BootstrapServers = servers });
        await using var transactional = new KafkaProducer(new ProducerOptions { BootstrapServers = servers, TransactionalId = "t" });
        await transactional.InitTransactionsAsync();
        transactional.BeginTransaction();
        await transactional.ProduceAsync(new ProducerRecord("orders", null, "open"));

        var link = await clusters.LinkAsync("orders");
        var topic = clusters.Image.FindTopic("orders")!.Id;
        var truncation = new MirrorPartitionChange(0, MirrorPartition.Initial, MirrorPartition.Initial) { TruncateTo = 0 };
        await clusters.CommandAsync(new AlterMirrors(link.Id, [new(topic, MirrorState.Stopped, MirrorState.Fenced)]));
        await clusters.CommandAsync(
            new AlterMirrors(link.Id, [new(topic, MirrorState.Fenced, MirrorState.Mirroring) { Partitions = [truncation] }]));
        await clusters.CaughtUpAsync("orders");

        foreach (var producer in new[] { plain, transactional })
        {
            var error = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new ProducerRecord("orders", null, "x")));
            Assert.Equal(ErrorCode.PolicyViolation, error.Error);
            Assert.Contains($"cluster link '{LinkedClusters.Link}'", error.Message, StringComparison.Ordinal);
        }

        // The next transaction can start only if the coordinator does not retry the marker that the mirror rejects.
        await transactional.AbortTransactionAsync();
        transactional.BeginTransaction();
        await transactional.ProduceAsync(new ProducerRecord("local", null, "next"));
        await transactional.CommitTransactionAsync();
        await clusters.CaughtUpAsync("orders");
    }

    [Theory]
    [InlineData("CreateTime")]
    [InlineData("LogAppendTime")]
    public async Task A_read_only_topic_acknowledges_only_the_retry_of_a_stored_batch(string timestampType)
    {
        await using var clusters = await LinkedClusters.StartAsync(
            target: o => o.Topic("orders").Config("log.message.timestamp.type", timestampType));
        Assert.Equal((ErrorCode.None, 0), await SendAsync(clusters.Target, sequence: 0, 'a'));
        var link = await clusters.LinkAsync("orders");
        var topic = clusters.Image.FindTopic("orders")!.Id;
        var replica = clusters.Target.Nodes[0].Parts!.Broker.Partitions.Find(new Model.TopicIdPartition(topic, 0))!;

        foreach (var (from, to) in new[] { (MirrorState.Stopped, MirrorState.Fenced), (MirrorState.Fenced, MirrorState.Mirroring) })
        {
            await clusters.CommandAsync(new AlterMirrors(link.Id, [new(topic, from, to)]));
            await Eventually.Holds(() => replica.LeaderEpoch == clusters.Image.FindTopic(topic)!.Partitions[0].LeaderEpoch);

            Assert.Equal((ErrorCode.None, 0), await SendAsync(clusters.Target, sequence: 0, 'a'));
            Assert.Equal((ErrorCode.PolicyViolation, -1), await SendAsync(clusters.Target, sequence: 2, 'a'));

            // A producer of another cluster can have the same id.
            Assert.Equal((ErrorCode.PolicyViolation, -1), await SendAsync(clusters.Target, sequence: 0, 'b'));
            Assert.Equal(2, replica.LogEndOffset.Value);
        }
    }

    /// <summary>Sends two records as an idempotent producer.</summary>
    private async Task<(ErrorCode Error, long Offset)> SendAsync(TestKafka cluster, int sequence, char value)
    {
        using var batch = new RecordBatchBuilder(new BatchProperties { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence });
        batch.Append(createdMs, default, new[] { (byte)value });
        batch.Append(createdMs + 1, default, new[] { (byte)value });
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        request.TopicData = [new() { Name = "orders", PartitionData = [new() { Records = new MemoryRecords(batch.BuildArray()) }] }];
        using var client = new ClusterClient(new() { BootstrapServers = cluster.BootstrapServers }, autoCreateTopics: false);
        var connection = await client.ConnectAsync(cluster.Nodes[0].Id, ConnectionPurpose.General, default);
        var response = (await connection.SendAsync<ProduceResponse>(request, default)).Responses[0].PartitionResponses[0];
        return (response.ErrorCode, response.BaseOffset);
    }
}
