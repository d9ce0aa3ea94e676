using ActorBroker.Client;

namespace ActorBroker.Streams.Runtime.Tests;

[Trait("Category", "Slow")]
public sealed class TruncationTests(RuntimeCluster cluster) : RuntimeScenario(cluster)
{
    [Fact]
    public async Task A_task_continues_where_its_input_diverges()
    {
        await RunFirstAsync();
        await ReplaceAsync(Input, "b");

        await StartAsync(Appending(), Configure);

        await ExpectAsync("k=a", "k=ab");
        Assert.DoesNotContain(Log, static line => line.Id == 8004);
    }

    [Fact]
    public async Task A_store_is_rebuilt_from_a_changelog_that_was_refilled_to_its_checkpoint()
    {
        await RunFirstAsync();
        await ReplaceAsync(Changelog, "x");
        await SendAsync("k", "b");

        await StartAsync(Appending(), Configure);

        await ExpectAsync("k=a", "k=xb");
    }

    [Fact]
    public async Task A_global_table_is_rebuilt_from_a_topic_that_was_refilled_to_its_checkpoint()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        Assert.Equal("a", await LoadAsync());

        await ReplaceAsync(Input, "x");

        Assert.Equal("x", await LoadAsync());

        async Task<string?> LoadAsync()
        {
            await using var instance = await StartAsync(builder => builder.GlobalTable<string, string>(Input, "rows"), Configure);
            await UntilAsync(() => instance.State == StreamsState.Running);
            var store = (IReadOnlyKeyValueStore<string, string>)instance.FindState("rows", 0)!.State.CreateReader("rows");
            return store.TryGet("k", out var value) ? value : null;
        }
    }

    private static void Configure(StreamsOptions options)
    {
        OnDisk(options);
        options.Guarantee = ProcessingGuarantee.AtLeastOnce;
    }

    private async Task RunFirstAsync()
    {
        await CreateAsync(Input);
        await SendAsync("k", "a");
        await using var instance = await StartAsync(Appending(), Configure);
        await ExpectAsync("k=a");
    }

    /// <summary>Loses a topic's only record, and writes another at its offset.</summary>
    private async Task ReplaceAsync(string topic, string value)
    {
        await Kafka.Nodes[0].KillAsync();
        Assert.True(Kafka.Nodes[0].LoseUnsyncedTail(topic) > 0);
        await Kafka.Nodes[0].StartAsync();
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord(topic, "k", value));
    }
}
