using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Client.Tests;

/// <summary>A log loses its second record and grows past the consumer's position again (KIP-320).</summary>
public sealed class ConsumerTruncationTests : RecoveryTest
{
    private static readonly TopicPartition Partition = new("t", 0);
    private readonly DirectoryInfo directory = Scratch.Create("truncation-");
    private long keptBytes;

    private FileInfo Segment => directory.GetDirectories("t-0", SearchOption.AllDirectories).Single().GetFiles("*.log").Single();

    [Fact]
    public async Task A_running_consumer_rewinds_to_the_divergence()
    {
        await using var consumer = await ReadBothAsync();
        await TruncateAsync();

        consumer.Resume([Partition]);

        Assert.Equal(("new 1", "new 2"), (await NextAsync(consumer), await NextAsync(consumer)));
    }

    [Fact]
    public async Task A_committed_offset_is_validated_by_the_next_consumer()
    {
        await (await ReadBothAsync("group.id=g")).DisposeAsync();
        await TruncateAsync();

        await using var next = Consumer("group.id=g");
        next.Assign([Partition]);

        Assert.Equal("new 1", await NextAsync(next));
    }

    [Fact]
    public async Task Without_a_reset_policy_the_application_decides()
    {
        await using var consumer = await ReadBothAsync("auto.offset.reset=none");
        await TruncateAsync();
        consumer.Resume([Partition]);

        var error = await Assert.ThrowsAsync<LogTruncationException>(() => NextAsync(consumer));
        consumer.Seek(error.Partition, error.DivergentOffset);

        Assert.Equal("new 1", await NextAsync(consumer));
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        directory.Delete(recursive: true);
    }

    protected override void Configure(TestKafkaOptions options) => options.DataDirectory = directory.FullName;

    private async Task<KafkaConsumer> ReadBothAsync(params string[] settings)
    {
        await ProduceAsync(0, "kept");
        keptBytes = Segment.Length;
        await ProduceAsync(0, "lost");
        var consumer = Consumer(settings);
        consumer.Assign([KeyValuePair.Create(Partition, 0L)]);
        Assert.Equal(("kept", "lost"), (await NextAsync(consumer), await NextAsync(consumer)));
        consumer.Pause([Partition]);
        return consumer;
    }

    private async Task TruncateAsync()
    {
        await Kafka.Nodes[0].KillAsync();
        await using (var file = Segment.Open(FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            file.SetLength(keptBytes);
        }

        await Kafka.Nodes[0].StartAsync();
        await ProduceAsync(0, "new 1", "new 2");
        Assert.Equal(["kept", "new 1", "new 2"], await ValuesAsync());
    }
}
