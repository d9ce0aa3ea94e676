using ActorBroker.Harness;
using ActorBroker.Protocol;
using ActorBroker.Testing;

namespace ActorBroker.Client.Tests;

/// <summary>A leader that has lost all records of a producer accepts any sequence from it.</summary>
public sealed class ProducerTruncationTests : RecoveryTest
{
    private readonly DirectoryInfo directory = Scratch.Create("truncation-");

    [Fact]
    public async Task A_batch_does_not_overtake_its_predecessor_after_the_leader_restarts()
    {
        await using var producer = Producer("batch.size=1");
        await producer.ProduceAsync(RecordOf("lost"));
        await Kafka.Nodes[0].KillAsync();
        foreach (var file in directory.GetDirectories("t-0", SearchOption.AllDirectories).Single().GetFiles("0*"))
        {
            file.Delete();
        }

        // Both batches wait for the new connection, on which the first request fails.
        Kafka.Faults.Answer(ApiKey.Produce, ErrorCode.NotEnoughReplicas);
        Task[] deliveries = [producer.ProduceAsync(RecordOf("a")), producer.ProduceAsync(RecordOf("b"))];
        await Kafka.Nodes[0].StartAsync();
        await Task.WhenAll(deliveries);

        Assert.Equal(["a", "b"], await ValuesAsync());
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        directory.Delete(recursive: true);
    }

    protected override void Configure(TestKafkaOptions options) => options.DataDirectory = directory.FullName;
}
