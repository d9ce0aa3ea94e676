using ActorBroker.Client;
using ActorBroker.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Mirroring.Tests;

public sealed class ReadOnlyMirrorTests
{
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
}
