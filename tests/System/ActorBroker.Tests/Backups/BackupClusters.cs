using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Tests.Cli;

namespace ActorBroker.Tests.Backups;

/// <summary>A source cluster and a target cluster with different defaults.</summary>
public sealed class BackupClusters : IAsyncLifetime
{
    private readonly DirectoryInfo scratch = Scratch.Create("backups");

    public RunningNode Source { get; } = new()
    {
        Settings =
        [
            "log.retention.ms=-1", "log.cleaner.backoff.ms=20", "log.flush.offset.checkpoint.interval.ms=200",
            "share.coordinator.state.topic.num.partitions=1",
        ],
    };

    public RunningNode Target { get; } = new()
    {
        Settings =
        [
            "offset.metadata.max.bytes=10", "log.message.timestamp.before.max.ms=60000", "share.coordinator.state.topic.num.partitions=1",
        ],
    };

    public string NewDirectory() => Path.Combine(scratch.FullName, $"{Guid.NewGuid()}");

    public Task InitializeAsync() => Task.WhenAll(Source.InitializeAsync(), Target.InitializeAsync());

    public async Task DisposeAsync()
    {
        await Task.WhenAll(Source.DisposeAsync(), Target.DisposeAsync());
        scratch.Delete(recursive: true);
    }

    internal static KafkaAdmin AdminOf(string address) => new(new ClientOptions { BootstrapServers = address });

    internal static JsonElement Succeeded(CommandRun run)
    {
        Assert.True(run.ExitCode == 0, run.Error);
        return JsonElement.Parse(run.Out);
    }

    internal static void Failed(CommandRun run, string message)
    {
        Assert.True(run.Error.Contains(message, StringComparison.Ordinal), run.Error);
        Assert.Equal(1, run.ExitCode);
    }

    /// <summary>Reads the committed records of a topic's first partition up to the record at an offset.</summary>
    internal static async Task<List<ConsumeResult>> ReadCommitted(string address, string topic, long lastOffset)
    {
        await using var consumer = new KafkaConsumer(ConsumerOptions.FromProperties(new Dictionary<string, string>
        {
            ["bootstrap.servers"] = address, ["auto.offset.reset"] = "earliest", ["isolation.level"] = "read_committed",
        }));
        consumer.Assign([new TopicPartition(topic, 0)]);
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var records = new List<ConsumeResult>();
        while ((records.LastOrDefault()?.Offset ?? -1) < lastOffset)
        {
            records.Add(await consumer.ConsumeAsync(deadline.Token));
        }

        return records;
    }

    /// <summary>Reads a partition whose last offset is a record.</summary>
    internal static async Task<List<ConsumeResult>> ReadAll(RunningNode node, string topic, int index = 0)
    {
        var partition = new TopicPartition(topic, index);
        await using var admin = AdminOf(node.Address);
        var end = (await admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest }))[0].Offset;
        await using var consumer = new KafkaConsumer(new() { BootstrapServers = node.Address, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([partition]);
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var records = new List<ConsumeResult>();
        while ((records.LastOrDefault()?.Offset ?? -1) < end - 1)
        {
            records.Add(await consumer.ConsumeAsync(deadline.Token));
        }

        return records;
    }
}
