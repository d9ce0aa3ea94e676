using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Runtime;

/// <summary>A source's journal in a topic with one partition, unlimited retention and no keys.</summary>
internal sealed class TopicJournal(TaskRun run, ConnectorClients clients, string topic) : SourceJournal
{
    public const int MaxEntryBytes = 16 << 20;

    /// <summary>The settings that name a journal's topic, for the inventory.</summary>
    public static readonly string[] Settings = ["schema.history.internal.kafka.topic", "database.history.kafka.topic"];

    private const int BatchRecords = 100;
    private const int WaitMs = 100;

    private static readonly Dictionary<string, string?> KeepsEverything =
        new() { ["cleanup.policy"] = "delete", ["retention.ms"] = "-1", ["retention.bytes"] = "-1" };

    private readonly TopicPartition partition = new(topic, 0);
    private KafkaProducer? producer;

    public override async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await PrepareAsync(cancellation);
        var end = await FindAsync(OffsetSpec.Latest, cancellation);
        if (await FindAsync(OffsetSpec.Earliest, cancellation) > 0)
        {
            throw new PermanentConnectException(
                $"The oldest records of {topic} were deleted. Delete the topic, and set snapshot.mode=recovery.");
        }

        await using var consumer = clients.CreateOutputConsumer();
        consumer.Assign(new Dictionary<TopicPartition, long> { [partition] = 0 });
        var records = new List<ConsumeResult>();
        while ((consumer.PositionOf(partition) ?? 0) < end)
        {
            cancellation.ThrowIfCancellationRequested();
            if (records.Count < BatchRecords)
            {
                await consumer.WaitForRecordsAsync(WaitMs, cancellation);
            }

            records.Clear();
            consumer.Drain(records, BatchRecords);
            foreach (var record in records.Where(static record => record.Value is not null))
            {
                yield return record.Value!.Value;
            }
        }
    }

    public override async Task AppendAsync(IReadOnlyList<byte[]> entries, CancellationToken cancellation)
    {
        if (producer is null)
        {
            await PrepareAsync(cancellation);
            producer = clients.CreateJournalProducer();
        }

        foreach (var chunk in entries.Chunk(BatchRecords))
        {
            await run.WriteAsync(() =>
                new(Task.WhenAll(chunk.Select(entry => producer.ProduceAsync(new(topic, null, entry), cancellation)))));
        }
    }

    public override ValueTask DisposeAsync() => producer?.CloseAsync(new CancellationToken(canceled: true)) ?? default;

    private async Task<long> FindAsync(OffsetSpec spec, CancellationToken cancellation)
    {
        var found = (await clients.Admin.ListOffsetsAsync(
            new Dictionary<TopicPartition, OffsetSpec> { [partition] = spec }, false, cancellation))[0];
        KafkaException.ThrowIf(found.Error, $"failed to read the offsets of {topic}");
        return found.Offset;
    }

    private async Task PrepareAsync(CancellationToken cancellation)
    {
        if (run.Runtime.CheckOutputTopic(topic) is { } problem)
        {
            throw new PluginSettingsException(Settings[0], problem);
        }

        var replicas = await clients.LimitReplicasAsync(run.Runtime.Options.ReplicationFactor, cancellation);
        if (await clients.TryCreateAsync(new(topic, 1, replicas) { Configs = KeepsEverything }, cancellation))
        {
            return;
        }

        // The check of the settings passes if the principal may not describe them.
        var configs =
            await clients.Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)], [.. KeepsEverything.Keys], cancellation: cancellation);
        if (configs[0].Entries.FirstOrDefault(static entry => entry.Value != KeepsEverything.GetValueOrDefault(entry.Name, entry.Value)
            && !(long.TryParse(entry.Value, out var limit) && limit > TimeSpan.FromDays(5 * 365).TotalMilliseconds)) is { Name: { } name })
        {
            throw new PluginSettingsException(
                Settings[0], $"The topic {topic} would lose records. Set {name}={KeepsEverything[name]} on it.");
        }

        if ((await clients.Admin.DescribeTopicsAsync([topic], cancellation))[0] is { Error: ErrorCode.None, Partitions.Count: > 1 })
        {
            throw new PluginSettingsException(
                Settings[0], $"The topic {topic} must have one partition, so that its records stay in order.");
        }
    }
}
