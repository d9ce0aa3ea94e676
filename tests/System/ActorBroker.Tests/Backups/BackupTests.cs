using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorBroker.Backup;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Cluster;
using static ActorBroker.Tests.Backups.BackupClusters;

namespace ActorBroker.Tests.Backups;

public sealed class BackupTests(BackupClusters clusters) : IClassFixture<BackupClusters>, IDisposable
{
    private readonly string directory = clusters.NewDirectory();
    private readonly string topic = $"t{Guid.NewGuid():N}";
    private readonly KafkaAdmin source = AdminOf(clusters.Source.Address);
    private readonly KafkaAdmin target = AdminOf(clusters.Target.Address);

    private TopicPartition First => new(topic, 0);

    public void Dispose()
    {
        source.Dispose();
        target.Dispose();
    }

    [Fact]
    public async Task Errors_explain_how_to_correct_the_options()
    {
        await Create();
        Failed(await clusters.Source.Run("", ["backup", "--dir", directory, "--acls"]), "without --acls");
        Succeeded(await clusters.Source.Run("", ["backup", "--dir", directory, "--topic", topic, "--json"]));

        Failed(await clusters.Source.Run("", ["backup", "--dir", Path.Combine(directory, "backup.json")]), "is a file");
        Failed(await Restore("--as", "a b"), "is not a valid topic name");
        Assert.Contains("requires a regular expression", (await Restore("--include", "*")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_under_load_restores_every_record_committed_before_it_into_a_smaller_cluster()
    {
        await using var three = new ThreeNodes();
        await three.InitializeAsync();
        await using var admin = AdminOf(three.Bootstrap);
        var configs = new Dictionary<string, string?> { ["min.insync.replicas"] = "2" };
        await Eventually.Holds(async () => (await admin.CreateTopicsAsync([new(topic, 3, 3) { Configs = configs }]))[0].Succeeded);
        await using var producer = new KafkaProducer(new() { BootstrapServers = three.Bootstrap });
        using var stop = new CancellationTokenSource();
        var rounds = 0;
        var load = Task.Run(async () =>
        {
            for (; !stop.IsCancellationRequested; Interlocked.Increment(ref rounds))
            {
                await Task.WhenAll(Enumerable.Range(0, 3)
                    .Select(index => producer.ProduceAsync(new(topic, null, $"{rounds}") { Partition = index })));
            }
        });
        var committed = 0;
        for (var run = 0; run < 2; run++)
        {
            await Eventually.Holds(() => load.IsCompleted || Volatile.Read(ref rounds) > committed + 30);
            committed = Volatile.Read(ref rounds);
            Succeeded(await CommandRun.Of("backup", "--dir", directory, "--json", "--bootstrap-server", three.Bootstrap));
        }

        await stop.CancelAsync();
        await load;

        Assert.Contains("replication factor 1 instead of 3", Warnings(await Restore()));
        Assert.Contains("min.insync.replicas=1", await Overrides());
        for (var index = 0; index < 3; index++)
        {
            var records = await ReadAll(clusters.Target, topic, index);
            Assert.InRange(records.Count, committed, rounds);
            Assert.All(records, static record => Assert.Equal($"{record.Offset}", record.ValueText));
        }
    }

    [Fact]
    public async Task Renumbering_restores_only_committed_records_even_behind_an_open_transaction()
    {
        await Create();
        await using var open = await Begin("open");
        await using var other = await Begin("aborted");
        await other.AbortTransactionAsync();
        await Produce("plain");
        other.BeginTransaction();
        await Commit((await other.ProduceAsync(new(topic, null, "committed"))).Offset, "note");
        await other.CommitTransactionAsync();
        Succeeded(await BackUp());

        Assert.Equal(2, Row(await Restore("--renumber")).GetProperty("records").GetInt32());
        Assert.Equal("plain committed", await Values());
        var offset = Assert.Single(await target.ListGroupOffsetsAsync(topic));
        Assert.Equal((1, "note"), (offset.Offset, offset.Metadata));

        await open.CommitTransactionAsync();
        Succeeded(await BackUp());
        Succeeded(await Restore("--renumber", "--as", $"{topic}-2"));
        Assert.Equal("open plain committed", await Values("-2"));
    }

    [Theory]
    [InlineData("CreateTime", "none", "--renumber")]
    [InlineData("LogAppendTime", "zstd", "--renumber")]
    [InlineData("LogAppendTime", "zstd", "--keep-offsets")]
    public async Task Records_and_settings_are_preserved(string timestamps, string codec, string offsets)
    {
        await Create($"message.timestamp.type={timestamps}", "max.message.bytes=4000000");
        await using var producer = new KafkaProducer(ProducerOptions.FromProperties(new Dictionary<string, string>
        {
            ["bootstrap.servers"] = clusters.Source.Address, ["max.request.size"] = "4000000", ["compression.type"] = codec,
        }));
        await producer.ProduceAsync(
            new(topic, "key", null) { TimestampMs = 1000, Headers = [new("h", null), new("h", new byte[] { 255 })] });
        await producer.ProduceAsync(new(topic, Key: null, Value: RandomNumberGenerator.GetBytes(3_000_000)));
        await producer.ProduceAsync(new(topic, "", "") { TimestampMs = 9_000_000_000_000 });
        Succeeded(await BackUp());
        Succeeded(await Restore(offsets));

        Assert.Equal((await ReadAll(clusters.Source, topic)).Select(Content), (await ReadAll(clusters.Target, topic)).Select(Content));
        Assert.Equal(["max.message.bytes=4000000", $"message.timestamp.type={timestamps}", "retention.ms=-1"], await Overrides());

        static string Content(ConsumeResult record) =>
            JsonSerializer.Serialize(new { record.TimestampMs, record.Key, record.Value, record.Headers });
    }

    [Theory]
    [InlineData("--renumber", 2)]
    [InlineData("--keep-offsets", 3)]
    public async Task A_key_deleted_between_runs_stays_deleted_and_groups_skip_the_gap(string offsets, long committed)
    {
        await Create("cleanup.policy=compact", "segment.bytes=100", "delete.retention.ms=0", "min.cleanable.dirty.ratio=0");
        await Produce("a", "gone", "b");
        Succeeded(await BackUp());
        await using var producer = new KafkaProducer(new() { BootstrapServers = clusters.Source.Address });
        await producer.ProduceAsync(new(topic, "gone", null));
        await Produce("c", "d");
        await Commit(3);
        await Eventually.Holds(async () =>
        {
            await producer.ProduceAsync(new(topic, "d", "d")); // The cleaner only revisits a log with new records.
            return (await ReadAll(clusters.Source, topic)).TrueForAll(static record => record.KeyText != "gone");
        });
        Succeeded(await BackUp());
        Succeeded(await Restore(offsets));

        Assert.Matches("^a b c( d)+$", await Values());
        Assert.Equal(committed, Assert.Single(await target.ListGroupOffsetsAsync(topic)).Offset);
        Assert.Single(DataFiles());
    }

    [Theory]
    [InlineData("--renumber", 0)]
    [InlineData("--keep-offsets", 2)]
    public async Task Increments_follow_deleted_records_and_added_partitions(string offsets, long start)
    {
        await Create();
        await Produce("a");
        Succeeded(await BackUp());
        Assert.Equal(0, Row(await BackUp()).GetProperty("newBytes").GetInt32());
        await Produce("missed", "b", "c");
        await source.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 2 });
        await source.CreatePartitionsAsync([new(topic, 2)]);
        await Commit(4);
        (await source.ShareGroups.AlterOffsetsAsync($"share-{topic}", new Dictionary<TopicPartition, long> { [First] = 3 }))[0]
            .ThrowIfFailed();

        Assert.Contains("Offsets 1 to 1", Warnings(await BackUp()));
        Assert.Equal(2, Row(await Restore(offsets)).GetProperty("partitions").GetInt32());
        Assert.Equal("b c", await Values());
        Assert.Equal(start + 2, Assert.Single(await target.ListGroupOffsetsAsync(topic)).Offset);
        Assert.Equal(
            start + 1, (await target.ListShareGroupOffsetsAsync($"share-{topic}")).Single(one => one.Partition == First).StartOffset);
        Succeeded(await Restore(offsets, "--include-deleted", "--as", $"{topic}-2"));
        Assert.Equal("a b c", await Values("-2"));
    }

    [Fact]
    public async Task A_recreated_topic_does_not_replace_its_earlier_records()
    {
        await Create();
        await Produce("old");
        Succeeded(await BackUp());
        await source.DeleteTopicsAsync([topic]);
        await Create();
        await Produce("a", "b");

        Assert.Contains("recreated", Warnings(await BackUp()));
        Succeeded(await Restore());
        Succeeded(await Restore("--generation", "1", "--as", $"{topic}-2"));
        Assert.Equal(("a b", "old"), (await Values(), await Values("-2")));
    }

    [Fact]
    public async Task Damage_anywhere_is_found_before_anything_is_written()
    {
        await Create();
        await Produce("a");
        Succeeded(await BackUp());
        foreach (var path in DataFiles().Append(Path.Combine(directory, "backup.json")))
        {
            var intact = File.ReadAllBytes(path);
            var flipped = Enumerable.Range(0, intact.Length / 7)
                .Select(at => intact.Select((one, i) => (byte)(i == at * 7 ? ~one : one)).ToArray());
            foreach (var damaged in flipped.Concat([intact[..^3], [.. intact, 1], []]))
            {
                File.WriteAllBytes(path, damaged);
                Failed(await Restore(), $"damaged: {path}");
            }

            File.WriteAllBytes(path, intact);
        }

        Succeeded(await BackUp("--verify"));
        Succeeded(await Restore("--dry-run"));
        Failed(await Restore("--config", "retention.ms=soon"), "retention.ms");
        File.Delete(DataFiles()[0]);
        Failed(await BackUp("--verify"), "is missing");
        Failed(await BackUp(), "is missing");
        Assert.DoesNotContain(await target.ListTopicsAsync(), found => found.Name == topic);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_interrupted_renumbering_resumes_unless_another_client_wrote(bool otherClientWrites)
    {
        await Create();
        await Produce("a", "b");
        await Commit(1, "too long for the target");
        Succeeded(await BackUp());
        Failed(await Restore("--renumber"), "The restore is incomplete");
        await Produce("c");
        await Commit(1);
        Succeeded(await BackUp());
        if (otherClientWrites)
        {
            await clusters.Target.Run("x\n", "produce", "--topic", topic);
            Failed(await Restore(), "do not match this backup");
            return;
        }

        Assert.Equal(2, Row(await Restore()).GetProperty("alreadyRestored").GetInt32());
        Failed(await Restore(), "already exists");
        Assert.Equal("a b c", await Values());
        Assert.Equal(1, Assert.Single(await target.ListGroupOffsetsAsync(topic)).Offset);
        Assert.Equal(["retention.ms=-1"], await Overrides());
    }

    [Fact]
    public async Task An_interrupted_backup_reuses_its_checkpointed_files()
    {
        await Create();
        await Produce("a");
        Succeeded(await BackUp());
        var (finished, torn) = (DataFiles()[0], Path.Combine(directory, "data", $"{Guid.NewGuid()}.batches"));
        File.Move(Path.Combine(directory, "backup.json"), Path.Combine(directory, "checkpoint.json"));
        File.WriteAllText(torn, "torn");
        Failed(await Restore(), "interrupted");
        await Produce("b");
        Succeeded(await BackUp());
        Succeeded(await Restore());

        Assert.Equal(("a b", true, false), (await Values(), File.Exists(finished), File.Exists(torn)));
    }

    [Fact]
    public async Task A_directory_that_is_locked_or_has_other_contents_is_rejected()
    {
        await Create();
        Succeeded(await BackUp());
        using (BackupDirectory.OpenForWriting(directory))
        {
            Failed(await BackUp(), "another backup or restore");
            Failed(await Restore(), "another backup or restore");
        }

        Failed(await clusters.Target.Run("", "backup", "--dir", directory), "is a backup of cluster");
        Failed(await clusters.Source.Run("", "backup", "--dir", Path.GetDirectoryName(directory)!), "is not empty");
    }

    [Fact]
    public async Task An_empty_topic_is_filled_once_its_group_has_stopped()
    {
        await Create();
        await Produce("a");
        await Commit(0);
        Succeeded(await BackUp());
        await target.CreateTopicsAsync([new(topic, 1)]);
        await using (var consumer = new KafkaConsumer(new() { BootstrapServers = clusters.Target.Address, GroupId = topic }))
        {
            using var stop = new CancellationTokenSource();
            await consumer.SubscribeAsync(topic);
            var polling = Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await consumer.ConsumeAsync(stop.Token));
            await Eventually.Holds(() => consumer.Assignment.Count > 0);
            Failed(await Restore(), "has active members");
            await stop.CancelAsync();
            await polling;
        }

        var manifest = Path.Combine(directory, "backup.json");
        File.WriteAllText(manifest, File.ReadAllText(manifest).ReplaceLineEndings("\r\n"), Encoding.Unicode);
        Assert.Contains("older than its retention", Warnings(await Restore("--dry-run", "--config", "retention.ms=1")));
        Succeeded(await Restore());
        Assert.Equal("a", await Values());
    }

    [Theory]
    [InlineData("--renumber")]
    [InlineData("--keep-offsets")]
    public async Task Schema_validation_applies_only_after_the_records_are_restored(string offsets)
    {
        await Create();
        await Produce("plain");
        Succeeded(await BackUp());

        Succeeded(await Restore(offsets, "--config", "confluent.value.schema.validation=true"));

        Assert.Equal("plain", await Values());
        await Eventually.Holds(async () => (await Overrides()).Contains("confluent.value.schema.validation=true"));
    }

    [Fact]
    public async Task Offsets_batches_and_markers_are_preserved_and_open_transactions_are_aborted()
    {
        await Create();
        await using (var batching = new KafkaProducer(new() { BootstrapServers = clusters.Source.Address, TransactionalId = topic }))
        {
            await batching.InitTransactionsAsync();
            batching.BeginTransaction();
            await Task.WhenAll("deleted kept".Split(' ').Select(value => batching.ProduceAsync(new(topic, null, value))));
            await batching.CommitTransactionAsync();
        }

        await using var aborted = await Begin($"aborted-{topic}");
        await aborted.AbortTransactionAsync();
        await Eventually.Holds(async () => await Offset(source, OffsetSpec.Latest) == 5);
        await using var open = await Begin($"open-{topic}");
        await Produce("plain");
        await source.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 });
        await Commit(6, "note");
        Succeeded(await BackUp());

        var row = Row(await Restore());

        Assert.Equal((2, 1), (row.GetProperty("records").GetInt32(), row.GetProperty("abortedTransactions").GetInt32()));
        Assert.Equal(7, row.GetProperty("endOffsets")[0].GetInt32());
        Assert.Equal((1, 8), (await Offset(target, OffsetSpec.Earliest), await Offset(target, OffsetSpec.Latest)));
        Assert.Equal(await Batches(clusters.Source, 1, 7), await Batches(clusters.Target, 1, 7));
        var offset = Assert.Single(await target.ListGroupOffsetsAsync(topic));
        Assert.Equal((6, "note"), (offset.Offset, offset.Metadata));
        await clusters.Target.Run("new\n", "produce", "--topic", topic);
        Assert.Equal("1:kept 6:plain 8:new", await Committed(topic, 8));
        await open.AbortTransactionAsync();
    }

    [Fact]
    public async Task An_empty_partition_keeps_its_end_offset()
    {
        await Create();
        await Produce("a", "b", "c");
        await source.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 3 });
        Succeeded(await BackUp());
        Succeeded(await Restore());

        await clusters.Target.Run("new\n", "produce", "--topic", topic);
        Assert.Equal((3, "3:new"), (await Offset(target, OffsetSpec.Earliest), await Committed(topic, 3)));
    }

    [Fact]
    public async Task A_transaction_whose_marker_is_in_a_gap_is_not_committed_by_the_next_marker()
    {
        await Create();
        await Produce("a");
        await using var producer = await Begin($"doubt-{topic}");
        Succeeded(await BackUp());
        await producer.AbortTransactionAsync();
        await Eventually.Holds(async () => await Offset(source, OffsetSpec.Latest) == 3);
        await source.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 3 });
        producer.BeginTransaction();
        await producer.ProduceAsync(new(topic, null, "b"));
        await producer.CommitTransactionAsync();
        Succeeded(await BackUp());

        var gap = Succeeded(await Restore("--include-deleted")).GetProperty("missing")[0];

        Assert.Equal((2, 3), (gap.GetProperty("from").GetInt32(), gap.GetProperty("to").GetInt32()));
        Assert.Equal("0:a 3:b", await Committed(topic, 3));
    }

    [Fact]
    public async Task Offsets_that_are_missing_at_the_end_are_not_reused()
    {
        await Create();
        await Produce("a");
        Succeeded(await BackUp());
        await Produce("missed", "missed");
        await source.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 3 });
        Succeeded(await BackUp());
        Succeeded(await Restore("--include-deleted"));

        await clusters.Target.Run("new\n", "produce", "--topic", topic);
        Assert.Equal("0:a 3:new", await Committed(topic, 3));
    }

    [Fact]
    public async Task An_interrupted_restore_rejects_producers_and_other_backups_until_it_resumes()
    {
        await Create();
        await Produce("a", "b");
        await Commit(1, "too long for the target");
        Succeeded(await BackUp());
        Failed(await Restore(), "The restore is incomplete");
        await using var producer = new KafkaProducer(new() { BootstrapServers = clusters.Target.Address });
        var rejection = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new(topic, null, "x")));
        Assert.Equal(Protocol.ErrorCode.PolicyViolation, rejection.Error);
        Failed(await Restore("--include-deleted"), "--abandon");
        Failed(await Restore("--renumber"), "without --renumber");
        await Produce("c");
        await Commit(1);
        Succeeded(await BackUp());

        Assert.Equal(2, Row(await Restore()).GetProperty("alreadyRestored").GetInt32());
        Failed(await Restore(), "already exists");
        Assert.Equal("0:a 1:b 2:c", await Committed(topic, 2));
        Assert.Equal(["retention.ms=-1"], await Overrides());
    }

    [Theory]
    [InlineData("--renumber")]
    [InlineData("--keep-offsets")]
    public async Task Abandoning_deletes_only_unfinished_topics(string offsets)
    {
        await Create();
        await Produce("a");
        await Commit(1, "too long for the target");
        Succeeded(await BackUp());
        Succeeded(await Restore(offsets, "--no-groups", "--as", $"{topic}-done"));
        Failed(await Restore(offsets), "The restore is incomplete");

        var abandoned = Succeeded(await clusters.Target.Run("", "restore", "--abandon", "--include", $"{topic}.*", "--json"));

        Assert.Equal([topic], abandoned.GetProperty("abandoned").EnumerateArray().Select(static name => name.GetString()));
        Succeeded(await Restore(offsets, "--no-groups"));
        Assert.Equal(("a", "a"), (await Values(), await Values("-done")));
    }

    [Fact]
    public async Task A_backup_has_each_transaction_in_all_of_its_partitions_and_its_group_or_in_none()
    {
        (await source.CreateTopicsAsync([new(topic, 2)]))[0].ThrowIfFailed();
        await using var producer = new KafkaProducer(new() { BootstrapServers = clusters.Source.Address, TransactionalId = topic });
        await producer.InitTransactionsAsync();
        using var stop = new CancellationTokenSource();
        var commits = 0;
        var load = Task.Run(async () =>
        {
            for (; !stop.IsCancellationRequested; Interlocked.Increment(ref commits))
            {
                producer.BeginTransaction();
                await Task.WhenAll(
                    Enumerable.Range(0, 2).Select(index => producer.ProduceAsync(new(topic, null, "v") { Partition = index })));
                await producer.SendOffsetsToTransactionAsync(
                    new Dictionary<TopicPartition, OffsetAndMetadata> { [First] = new(commits + 1) }, new(topic));
                await producer.CommitTransactionAsync();
            }
        });
        for (var run = 0; run < 8; run++)
        {
            var before = Volatile.Read(ref commits);
            await Eventually.Holds(() => load.IsCompleted || Volatile.Read(ref commits) > before);
            Succeeded(await BackUp());
            await using var backup = BackupDirectory.OpenForReading(directory);
            var logs = backup.Manifest.Topics[0].Partitions.Select(saved => new SavedLog(backup, saved, 0)).ToList();
            await Task.WhenAll(logs.Select(static log => log.ScanAsync(decode: false, static _ => { }, default).AsTask()));

            Assert.True(backup.Manifest.IsConsistent);
            Assert.All(logs, log => Assert.Equal(Assert.Single(logs[0].Saved.Groups).Offset, log.Tally.Records));
        }

        await stop.CancelAsync();
        await load;
    }

    [Fact]
    public async Task A_backup_takes_a_later_cut_if_compaction_overtakes_it()
    {
        await Create("cleanup.policy=compact", "segment.bytes=100", "min.cleanable.dirty.ratio=0");
        await Produce("a", "b");
        await Commit(2);
        var rounds = 0;
        var progress = new QuietProgress(async () =>
        {
            if (++rounds == 1)
            {
                await Produce("a");
                await Eventually.Holds(async () =>
                {
                    await Produce("c");
                    return (await ReadAll(clusters.Source, topic))[0].Offset > 0;
                });
                await Commit(3);
            }
        });
        using (var client = new BatchClient(new() { BootstrapServers = clusters.Source.Address }))
        using (var writer = BackupDirectory.OpenForWriting(directory))
        {
            await new BackupRun(client, () => writer, progress).RunAsync(new(_ => [topic]) { IsExplicit = true }, default);
        }

        Assert.True(Succeeded(await Restore()).GetProperty("consistent").GetBoolean());
        Assert.Matches("^b a( c)+$", await Values());
        Assert.Equal((2, 3), (rounds, Assert.Single(await target.ListGroupOffsetsAsync(topic)).Offset));
    }

    [Fact]
    public async Task A_backup_takes_a_later_cut_if_records_are_deleted_that_a_group_had_yet_to_process()
    {
        await Create();
        await Produce("a", "b", "c");
        await Commit(1);
        var rounds = 0;
        var progress = new QuietProgress(async () =>
        {
            if (++rounds == 1)
            {
                await Commit(2);
                await source.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 2 });
            }
        });
        using var client = new BatchClient(new() { BootstrapServers = clusters.Source.Address });
        using var writer = BackupDirectory.OpenForWriting(directory);

        var (manifest, _) = await new BackupRun(client, () => writer, progress).RunAsync(new(_ => [topic]) { IsExplicit = true }, default);

        Assert.True(manifest.IsConsistent);
        Assert.Equal((2, 2), (rounds, Assert.Single(manifest.Topics[0].Partitions[0].Groups).Offset));
    }

    [Fact]
    public async Task A_share_group_keeps_its_settings_and_the_state_of_its_records()
    {
        await Create();
        await Produce("a", "b", "c");
        var group = new ConfigResource(ConfigResourceType.Group, $"share-{topic}");
        var isolation = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [group] = [new("share.isolation.level", ConfigOperation.Set, "read_committed")],
        };
        (await source.AlterConfigsAsync(isolation))[0].ThrowIfFailed();
        (await source.ShareGroups.AlterOffsetsAsync(group.Name, new Dictionary<TopicPartition, long> { [First] = 0 }))[0].ThrowIfFailed();
        DeliveredRecords[] states = [new(0, 0, DeliveryState: 0, DeliveryCount: 2), new(1, 1, DeliveryState: 2, DeliveryCount: 1)];
        await source.ShareGroups.WriteStateAsync(group.Name, await IdAt(source), states, default);
        Succeeded(await BackUp());

        Succeeded(await Restore("--topic", topic));

        Assert.Equal(states, Assert.Single(await target.ShareGroups.DescribeStatesAsync(group.Name, [await IdAt(target)])).Records);
        Assert.Equal("read_committed", (await target.DescribeConfigsAsync([group], ["share.isolation.level"]))[0].Entries[0].Value);

        async Task<TopicIdPartition> IdAt(KafkaAdmin admin) => new(new TopicId((await admin.DescribeTopicsAsync([topic]))[0].TopicId), 0);
    }

    private async Task<long> Offset(KafkaAdmin admin, OffsetSpec spec) =>
        (await admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [First] = spec }))[0].Offset;

    /// <summary>Returns the offset and checksum of each batch in a range.</summary>
    private async Task<List<(long, uint)>> Batches(RunningNode node, long from, long to)
    {
        using var client = new BatchClient(new() { BootstrapServers = node.Address });
        var (fetched, _) = await client.FetchAsync(First, (await client.Admin.DescribeTopicsAsync([topic]))[0].TopicId, from, default);
        var batches = new List<(long, uint)>();
        while (Records.RecordBatchView.TryRead(fetched.Span, out var batch, out _) && batch.BaseOffset < to)
        {
            batches.Add((batch.BaseOffset, batch.Crc));
            fetched = fetched[batch.SizeInBytes..];
        }

        return batches;
    }

    private async Task<string> Committed(string name, long lastOffset) => string.Join(
        ' ', (await ReadCommitted(clusters.Target.Address, name, lastOffset))
            .Select(static record => $"{record.Offset}:{record.ValueText}"));

    private static JsonElement Row(CommandRun run) => Succeeded(run).GetProperty("topics")[0];

    private static string Warnings(CommandRun run) => Succeeded(run).GetProperty("warnings").ToString();

    private string[] DataFiles() => Directory.GetFiles(Path.Combine(directory, "data"));

    private Task<CommandRun> BackUp(params string[] options) =>
        clusters.Source.Run("", ["backup", "--dir", directory, "--topic", topic, "--json", .. options]);

    private Task<CommandRun> Restore(params string[] options) =>
        clusters.Target.Run("", ["restore", "--dir", directory, "--json", .. options]);

    private async Task<string> Values(string suffix = "") =>
        string.Join(' ', (await ReadAll(clusters.Target, topic + suffix)).Select(static record => record.ValueText));

    private async Task<IEnumerable<string>> Overrides() => (await target.DescribeConfigsAsync([ConfigResource.Topic(topic)]))[0].Entries
        .Where(static entry => entry.Source == ConfigSource.TopicConfig).Select(static entry => $"{entry.Name}={entry.Value}").Order();

    private async Task Create(params string[] settings)
    {
        var configs = settings.Select(static one => one.Split('=')).ToDictionary(static pair => pair[0], static string? (pair) => pair[1]);
        (await source.CreateTopicsAsync([new(topic, 1) { Configs = configs }]))[0].ThrowIfFailed();
    }

    private async Task Produce(params string[] values)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = clusters.Source.Address });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new(topic, value, value));
        }
    }

    private async Task Commit(long offset, string? metadata = null)
    {
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [First] = new(offset, -1, metadata) };
        (await source.AlterGroupOffsetsAsync(topic, offsets))[0].ThrowIfFailed();
    }

    private async Task<KafkaProducer> Begin(string value)
    {
        var producer = new KafkaProducer(new() { BootstrapServers = clusters.Source.Address, TransactionalId = value });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new(topic, null, value));
        return producer;
    }
}
