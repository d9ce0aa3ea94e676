using ActorBroker.Client;
using ActorBroker.Testing.Xunit;

namespace ActorBroker.Testing.Tests;

public sealed class SharingTests(KafkaFixture fixture) : IClassFixture<KafkaFixture>
{
    private TestKafka Kafka => fixture.Kafka;

    [Fact]
    public async Task Tests_have_topics_of_their_own()
    {
        var (first, second) = (await Kafka.NewTopicAsync(), await Kafka.NewTopicAsync(partitions: 2));

        Assert.StartsWith(nameof(Tests_have_topics_of_their_own), first);
        Assert.NotEqual(first, second);
        Assert.Equal(2, (await Kafka.Admin.DescribeTopicsAsync([second]))[0].Partitions.Count);
    }

    [Fact]
    public async Task A_snapshot_brings_back_what_there_was()
    {
        await using var kafka = await TestKafka.StartAsync(static o => o.Topic("orders"));
        await Produce(kafka, "kept");
        var snapshot = await kafka.SnapshotAsync();
        await Produce(kafka, "undone");
        await kafka.NewTopicAsync();

        for (var time = 0; time < 2; time++)
        {
            await kafka.RestoreAsync(snapshot);

            Assert.Equal("kept", Assert.Single(await kafka.RecordsAsync("orders")).ValueText);
            Assert.Equal("orders", Assert.Single(await kafka.Admin.ListTopicsAsync()).Name);
            await Produce(kafka, "undone too");
        }

        await Assert.ThrowsAsync<ArgumentException>(() => Kafka.RestoreAsync(snapshot));
    }

    private static async Task Produce(TestKafka kafka, string value)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("orders", null, value));
    }
}
