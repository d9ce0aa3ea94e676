using System.IO.Compression;
using ActorBroker.Backup;
using ActorBroker.Backup.Remote.Points;
using ActorBroker.Backup.Remote.Storage;
using ActorBroker.Cli.Backups;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.ObjectStorage;
using ActorBroker.Testing;
using ActorBroker.Tiering.Stores;
using static ActorBroker.Tiering.Tests.Backups.BackupCommands;

namespace ActorBroker.Tiering.Tests.Backups;

/// <summary>Overlapping runs, damage and references to tiered segments.</summary>
public sealed class BackupSafetyTests : IAsyncLifetime
{
    private readonly FaultyStore store = new(Scratch.Create("backups-").FullName);
    private readonly TransferProgress progress = new(new(static () => Stream.Null, TextWriter.Null, TextWriter.Null, false, false));
    private TieredCluster cluster = null!;

    private BackupCommands Backups => new(store.Root);

    private TestKafka Source => cluster.Kafka;

    private string[] DataFiles => Array.FindAll(store.Keys, static key => key.EndsWith(".batches", StringComparison.Ordinal));

    public async Task InitializeAsync() => cluster = await TieredCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await cluster.DisposeAsync();
        Directory.Delete(store.Root, recursive: true);
    }

    [Fact]
    public async Task A_stalled_run_keeps_its_files_while_another_run_expires_its_base()
    {
        await ProduceAsync(Source, "orders", "a");
        await Backups.BackUpAsync(Source);
        await ProduceAsync(Source, "orders", "b");
        var (stalled, resume) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        store.Before = (access, key, _) =>
            access == StoreAccess.Write && key.Contains("/points/") && stalled.TrySetResult() ? resume.Task : Task.CompletedTask;
        var slow = RunThroughFaultsAsync();
        await stalled.Task.WaitAsync(Eventually.Deadline);

        await ReplaceRecordsAsync(2, "c");
        await Backups.BackUpAsync(Source, "--keep-points 1");
        resume.SetResult();

        await Backups.SucceedAsync($"restore --point {await slow} --topic orders --as copy", Source);
        Assert.Equal(["a", "b"], await ValuesAsync(Source, "copy"));
        await Backups.BackUpAsync(Source, "--topic orders --keep-points 1");
        Assert.Single(DataFiles);
        await Backups.SucceedAsync("backup --verify");
    }

    [Fact]
    public async Task A_point_is_kept_while_it_is_read_but_not_for_a_reader_that_died()
    {
        await ProduceAsync(Source, "orders", "a");
        var first = await Backups.BackUpAsync(Source);
        await using var reader = await PointReader.OpenAsync(
            new(store, store.Root, TimeProvider.System), null, static _ => throw new InvalidOperationException(), progress, default);
        await ReplaceRecordsAsync(1, "b");

        await Backups.BackUpAsync(Source, "--keep-points 1");
        await Backups.SucceedAsync($"backup --verify --point {first}");

        var lease = Path.Join(store.Root, store.Keys.Single(static key => key.Contains("/leases/")));
        await File.WriteAllBytesAsync(lease, BackupDocument.Encode(new(DateTimeOffset.UnixEpoch, first), SeriesJson.Default.LeaseDocument));
        await Backups.BackUpAsync(Source, "--keep-points 1");
        Assert.Equal((1, 1, false), ((await Backups.ListAsync()).Count, DataFiles.Length, File.Exists(lease)));
    }

    [Fact]
    public async Task A_reader_whose_point_expires_before_its_lease_takes_the_newer_point()
    {
        await ProduceAsync(Source, "orders", "a");
        await Backups.BackUpAsync(Source);
        string? newer = null;
        store.Before = async (access, _, _) =>
            newer ??= access == StoreAccess.Write ? await Backups.BackUpAsync(Source, "--keep-points 1") : null;

        await using var reader = await PointReader.OpenAsync(
            new(store, store.Root, TimeProvider.System), null, static _ => throw new InvalidOperationException(), progress, default);

        Assert.Equal(newer, reader.Point.Id);
    }

    [Fact]
    public async Task A_failed_run_leaves_the_last_point_and_no_orphans()
    {
        await ProduceAsync(Source, "orders", "a");
        var first = await Backups.BackUpAsync(Source);
        await ProduceAsync(Source, "orders", "b");
        store.Before = static (access, key, _) =>
            access == StoreAccess.Write && key.Contains("/points/") ? throw new ObjectStoreException("Full.") : Task.CompletedTask;

        await Assert.ThrowsAsync<BackupException>(RunThroughFaultsAsync);

        Assert.Equal(first, (await Backups.SucceedAsync("backup --verify")).GetProperty("point").GetString());
        await Backups.BackUpAsync(Source, "--keep-points 1");
        Assert.Equal(2, DataFiles.Length);
    }

    [Fact]
    public async Task Damage_is_named_and_does_not_stop_later_backups()
    {
        await ProduceAsync(Source, "orders", "a");
        await Backups.BackUpAsync(Source);
        var file = Assert.Single(DataFiles);
        store.Corrupt(file);
        Assert.Contains($"{file} does not match its checksum", await Backups.FailAsync("backup --verify"));
        File.Delete(Path.Join(store.Root, file));
        Assert.Contains($"{file} is missing", await Backups.FailAsync("backup --verify"));

        var repaired = await Backups.SucceedAsync("backup", Source);
        Assert.Contains("copies its records again", $"{repaired.GetProperty("warnings")}");
        await Backups.SucceedAsync("backup --verify");

        store.Corrupt(store.Keys.Single(key => key.Contains(repaired.GetProperty("point").GetString()!)));
        Assert.Contains("The backup is damaged", await Backups.FailAsync("backup --verify"));
        Assert.Equal(3, (await Backups.SucceedAsync("backup", Source)).GetProperty("run").GetInt32());
        await Backups.SucceedAsync("backup --verify");
    }

    [Fact]
    public async Task A_second_cluster_needs_consent_and_never_expires_the_points_of_the_first()
    {
        await using var other = await TestKafka.StartAsync();
        await ProduceAsync(Source, "orders", "a");
        await ProduceAsync(other, "orders", "foreign");
        var first = await Backups.BackUpAsync(Source);

        Assert.Contains("has the backups of another cluster", await Backups.FailAsync("backup", other));
        await Backups.BackUpAsync(other, "--new-series --keep-points 1");
        await Backups.BackUpAsync(other, "--keep-points 1");
        await Backups.BackUpAsync(Source);

        Assert.Contains("Several clusters", await Backups.FailAsync("restore", other));
        await Backups.SucceedAsync($"restore --point {first} --topic orders --as copy", other);
        Assert.Equal(["a"], await ValuesAsync(other, "copy"));
    }

    [Fact]
    public async Task A_run_for_one_topic_keeps_the_others_in_the_latest_point()
    {
        await ProduceAsync(Source, "orders", "a");
        await ProduceAsync(Source, "users", "b");
        await Backups.BackUpAsync(Source);

        await Backups.BackUpAsync(Source, "--topic orders --keep-points 1");

        Assert.Equal(2, (await Backups.SucceedAsync("backup --verify")).GetProperty("topics").GetArrayLength());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Tiered_segments_are_referred_to_only_on_request_and_a_lost_one_is_named()
    {
        var refer = $"backup --refer-to-tiered-segments --tiered-store {cluster.Store.Root} --keep-points 1";
        await cluster.CreateTopicAsync("orders");
        await cluster.ProduceAsync("orders", 35);
        await cluster.WhenStoredAsync("orders", 30);
        Assert.Equal(0, (await Backups.SucceedAsync("backup", Source)).GetProperty("topics")[0].GetProperty("tieredBytes").GetInt64());
        var mistaken = await Backups.SucceedAsync($"backup --refer-to-tiered-segments --tiered-store {store.Root}", Source);
        Assert.Contains("has no segments of the tiered topic orders", $"{mistaken.GetProperty("warnings")}");

        // The copy of offsets 0 to 34 is replaced once the tiered store has all of them.
        await cluster.ProduceAsync("orders", 10, first: 35);
        await cluster.WhenStoredAsync("orders", 40);
        var row = (await Backups.SucceedAsync(refer, Source)).GetProperty("topics")[0];
        Assert.InRange(row.GetProperty("tieredBytes").GetInt64(), 40 * TieredCluster.ValueBytes, 41 * TieredCluster.ValueBytes);
        Assert.InRange(new FileInfo(Path.Join(store.Root, Assert.Single(DataFiles))).Length, 1, 6 * TieredCluster.ValueBytes);
        Assert.Equal(0, (await Backups.SucceedAsync(refer, Source)).GetProperty("topics")[0].GetProperty("newBytes").GetInt64());
        await using var target = await TieredCluster.StartAsync();
        await Backups.SucceedAsync("restore", target.Kafka);
        Assert.Equal(Enumerable.Range(0, 45).Select(TieredCluster.ValueOf), await ValuesAsync(target.Kafka, "orders"));

        var segments = Array.FindAll(cluster.Store.Keys, static key => key.EndsWith(".log", StringComparison.Ordinal));
        cluster.Store.Corrupt(segments[1]);
        Assert.Contains($"{segments[1]} does not match its checksum", await Backups.FailAsync("backup --verify"));
        Array.ForEach(segments[1..3], key => File.Delete(Path.Join(cluster.Store.Root, key)));
        const string Gone = "Offsets 10 to 29 of orders-0 are no longer in the tiered store";
        Assert.Contains(Gone, await Backups.FailAsync("backup --verify"));
        Assert.Contains("10 to 29", $"{await Backups.SucceedAsync("restore --topic orders --as rest", target.Kafka)}");
        var remaining = Enumerable.Range(0, 10).Concat(Enumerable.Range(30, 15));
        Assert.Equal(remaining.Select(TieredCluster.ValueOf), await ValuesAsync(target.Kafka, "rest"));
    }

    [Fact]
    public async Task The_first_format_is_restored()
    {
        var fixture = Path.Join(Checkout.Root, "tests", "System", "ActorBroker.Tiering.Tests", "Fixtures", "backup-store-1.zip");
        await ZipFile.ExtractToDirectoryAsync(fixture, store.Root);

        Assert.Equal(2, (await Backups.ListAsync()).Count);
        var tiered = Path.Join(store.Root, "tiered");
        await Backups.SucceedAsync($"restore --tiered-store {tiered} --config remote.storage.enable=false", Source);

        Assert.Equal(["tiered", "copied"], await ValuesAsync(Source, "kept"));
    }

    [Theory]
    [InlineData("backup --dir x", "--store cannot be combined with --dir")]
    [InlineData("backup --point x", "--point needs --verify")]
    [InlineData("backup --list --keep-points 1", "--keep-points cannot be combined with --list")]
    [InlineData("backup --keep-points 0", "at least 1")]
    [InlineData("backup --refer-to-tiered-segments", "--tiered-store")]
    [InlineData("backup --list --s3 endpont=x", "backup.s3.endpoint")]
    public async Task Options_that_would_be_ignored_are_rejected(string line, string expected) =>
        Assert.Contains(expected, await Backups.FailAsync(line, Source, exitCode: 2));

    /// <summary>Deletes the records below an offset and adds one, so that the next point needs none of the earlier files.</summary>
    private async Task ReplaceRecordsAsync(long end, string value)
    {
        await Source.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("orders", 0)] = end });
        await ProduceAsync(Source, "orders", value);
    }

    private async Task<string> RunThroughFaultsAsync()
    {
        using var client = new BatchClient(new ClientOptions { BootstrapServers = Source.BootstrapServers });
        await using var writer = new PointWriter(new BackupStore(store, store.Root, TimeProvider.System), client, progress)
        {
            Retention = new(1, TimeSpan.Zero),
        };
        await new BackupRun(client, () => writer, progress).RunAsync(new(static names => names), default);
        return writer.Point!.Id;
    }
}
