using System.Text.Json;
using ActorBroker.Backup;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Tests.Cli;
using static ActorBroker.Tests.Backups.BackupClusters;

namespace ActorBroker.Tests.Backups;

/// <summary>A topic and a backup directory of its own for each test, on a shared source and target.</summary>
public abstract class BackupScenario(BackupClusters clusters) : IClassFixture<BackupClusters>, IDisposable
{
    private protected string BackupPath { get; } = clusters.NewDirectory();
    private protected string Topic { get; } = $"t{Guid.NewGuid():N}";
    private protected KafkaAdmin SourceAdmin { get; } = AdminOf(clusters.Source.Address);
    private protected KafkaAdmin TargetAdmin { get; } = AdminOf(clusters.Target.Address);

    private protected BackupClusters Clusters { get; } = clusters;

    private protected TopicPartition First => new(Topic, 0);

    public void Dispose()
    {
        SourceAdmin.Dispose();
        TargetAdmin.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected async Task<long> Offset(KafkaAdmin admin, OffsetSpec spec) =>
        (await admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [First] = spec }))[0].Offset;

    /// <summary>Returns the offset and checksum of each batch in a range.</summary>
    private protected async Task<List<(long, uint)>> Batches(RunningNode node, long from, long to)
    {
        using var client = new BatchClient(new() { BootstrapServers = node.Address });
        var (fetched, _) = await client.FetchAsync(First, (await client.Admin.DescribeTopicsAsync([Topic]))[0].TopicId, from, default);
        var batches = new List<(long, uint)>();
        while (Records.RecordBatchView.TryRead(fetched.Span, out var batch, out _) && batch.BaseOffset < to)
        {
            batches.Add((batch.BaseOffset, batch.Crc));
            fetched = fetched[batch.SizeInBytes..];
        }

        return batches;
    }

    private protected async Task<string> Committed(string name, long lastOffset) => string.Join(
        ' ', (await ReadCommitted(Clusters.Target.Address, name, lastOffset))
            .Select(static record => $"{record.Offset}:{record.ValueText}"));

    private protected static JsonElement Row(CommandRun run) => Succeeded(run).GetProperty("topics")[0];

    private protected static string Warnings(CommandRun run) => Succeeded(run).GetProperty("warnings").ToString();

    private protected string[] DataFiles() => Directory.GetFiles(Path.Combine(BackupPath, "data"));

    private protected Task<CommandRun> BackUp(params string[] options) =>
        Clusters.Source.Run("", ["backup", "--dir", BackupPath, "--topic", Topic, "--json", .. options]);

    private protected Task<CommandRun> Restore(params string[] options) =>
        Clusters.Target.Run("", ["restore", "--dir", BackupPath, "--json", .. options]);

    private protected async Task<string> Values(string suffix = "") =>
        string.Join(' ', (await ReadAll(Clusters.Target, Topic + suffix)).Select(static record => record.ValueText));

    private protected async Task<IEnumerable<string>> Overrides() =>
        (await TargetAdmin.DescribeConfigsAsync([ConfigResource.Topic(Topic)]))[0].Entries
        .Where(static entry => entry.Source == ConfigSource.TopicConfig).Select(static entry => $"{entry.Name}={entry.Value}").Order();

    private protected async Task Create(params string[] settings)
    {
        var configs = settings.Select(static one => one.Split('=')).ToDictionary(static pair => pair[0], static string? (pair) => pair[1]);
        (await SourceAdmin.CreateTopicsAsync([new(Topic, 1) { Configs = configs }]))[0].ThrowIfFailed();
    }

    private protected async Task Produce(params string[] values)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = Clusters.Source.Address });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new(Topic, value, value));
        }
    }

    private protected async Task Commit(long offset, string? metadata = null)
    {
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [First] = new(offset, -1, metadata) };
        (await SourceAdmin.AlterGroupOffsetsAsync(Topic, offsets))[0].ThrowIfFailed();
    }

    private protected async Task<KafkaProducer> Begin(string value)
    {
        var producer = new KafkaProducer(new() { BootstrapServers = Clusters.Source.Address, TransactionalId = value });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new(Topic, null, value));
        return producer;
    }
}
