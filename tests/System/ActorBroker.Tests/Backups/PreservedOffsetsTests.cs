using ActorBroker.Backup;
using ActorBroker.Client;
using ActorBroker.Model;
using static ActorBroker.Tests.Backups.BackupClusters;

namespace ActorBroker.Tests.Backups;

public sealed class PreservedOffsetsTests(BackupClusters clusters) : BackupScenario(clusters)
{
    [Fact]
    public async Task Offsets_batches_and_markers_are_preserved_and_open_transactions_are_aborted()
    {
        await Create();
        await using (var batching = new KafkaProducer(new() { BootstrapServers = Clusters.Source.Address, TransactionalId = Topic }))
        {
            await batching.InitTransactionsAsync();
            batching.BeginTransaction();
            await Task.WhenAll("deleted kept".Split(' ').Select(value => batching.ProduceAsync(new(Topic, null, value))));
            await batching.CommitTransactionAsync();
        }

        await using var aborted = await Begin($"aborted-{Topic}");
        await aborted.AbortTransactionAsync();
        await Eventually.Holds(async () => await Offset(SourceAdmin, OffsetSpec.Latest) == 5);
        await using var open = await Begin($"open-{Topic}");
        await Produce("plain");
        await SourceAdmin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 });
        await Commit(6, "note");
        Succeeded(await BackUp());

        var row = Row(await Restore());

        Assert.Equal((2, 1), (row.GetProperty("records").GetInt32(), row.GetProperty("abortedTransactions").GetInt32()));
        Assert.Equal(7, row.GetProperty("endOffsets")[0].GetInt32());
        Assert.Equal((1, 8), (await Offset(TargetAdmin, OffsetSpec.Earliest), await Offset(TargetAdmin, OffsetSpec.Latest)));
        Assert.Equal(await Batches(Clusters.Source, 1, 7), await Batches(Clusters.Target, 1, 7));
        var offset = Assert.Single(await TargetAdmin.ListGroupOffsetsAsync(Topic));
        Assert.Equal((6, "note"), (offset.Offset, offset.Metadata));
        await Clusters.Target.Run("new\n", "produce", "--topic", Topic);
        Assert.Equal("1:kept 6:plain 8:new", await Committed(Topic, 8));
        await open.AbortTransactionAsync();
    }

    [Fact]
    public async Task An_empty_partition_keeps_its_end_offset()
    {
        await Create();
        await Produce("a", "b", "c");
        await SourceAdmin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 3 });
        Succeeded(await BackUp());
        Succeeded(await Restore());

        await Clusters.Target.Run("new\n", "produce", "--topic", Topic);
        Assert.Equal((3, "3:new"), (await Offset(TargetAdmin, OffsetSpec.Earliest), await Committed(Topic, 3)));
    }

    [Fact]
    public async Task A_transaction_whose_marker_is_in_a_gap_is_not_committed_by_the_next_marker()
    {
        await Create();
        await Produce("a");
        await using var producer = await Begin($"doubt-{Topic}");
        Succeeded(await BackUp());
        await producer.AbortTransactionAsync();
        await Eventually.Holds(async () => await Offset(SourceAdmin, OffsetSpec.Latest) == 3);
        await SourceAdmin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 3 });
        producer.BeginTransaction();
        await producer.ProduceAsync(new(Topic, null, "b"));
        await producer.CommitTransactionAsync();
        Succeeded(await BackUp());

        var gap = Succeeded(await Restore("--include-deleted")).GetProperty("missing")[0];

        Assert.Equal((2, 3), (gap.GetProperty("from").GetInt32(), gap.GetProperty("to").GetInt32()));
        Assert.Equal("0:a 3:b", await Committed(Topic, 3));
    }

    [Fact]
    public async Task Offsets_that_are_missing_at_the_end_are_not_reused()
    {
        await Create();
        await Produce("a");
        Succeeded(await BackUp());
        await Produce("missed", "missed");
        await SourceAdmin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 3 });
        Succeeded(await BackUp());
        Succeeded(await Restore("--include-deleted"));

        await Clusters.Target.Run("new\n", "produce", "--topic", Topic);
        Assert.Equal("0:a 3:new", await Committed(Topic, 3));
    }

    [Fact]
    public async Task An_interrupted_restore_rejects_producers_and_other_backups_until_it_resumes()
    {
        await Create();
        await Produce("a", "b");
        await Commit(1, "too long for the target");
        Succeeded(await BackUp());
        Failed(await Restore(), "The restore is incomplete");
        await using var producer = new KafkaProducer(new() { BootstrapServers = Clusters.Target.Address });
        var rejection = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(new(Topic, null, "x")));
        Assert.Equal(Protocol.ErrorCode.PolicyViolation, rejection.Error);
        Failed(await Restore("--include-deleted"), "--abandon");
        Failed(await Restore("--renumber"), "without --renumber");
        await Produce("c");
        await Commit(1);
        Succeeded(await BackUp());

        Assert.Equal(2, Row(await Restore()).GetProperty("alreadyRestored").GetInt32());
        Failed(await Restore(), "already exists");
        Assert.Equal("0:a 1:b 2:c", await Committed(Topic, 2));
        Assert.Equal(["retention.ms=-1"], await Overrides());
    }

    [Fact]
    public async Task A_resumed_restore_rejects_records_that_a_client_wrote_before_the_takeover()
    {
        await Create();
        await Produce("a", "b");
        Succeeded(await BackUp());
        (await TargetAdmin.CreateTopicsAsync([new(Topic, 1)]))[0].ThrowIfFailed();
        await Clusters.Target.Run("x\n", "produce", "--topic", Topic);
        await using (var backup = BackupDirectory.OpenForReading(BackupPath))
        {
            var saved = backup.Manifest.Topics[0];
            var source = new Backup.Restoring.TopicRestore(saved, Topic, [new(backup, saved.Partitions[0], 0)]).Fingerprint(false);
            using var client = new BatchClient(new() { BootstrapServers = Clusters.Target.Address });
            await new RestoreClient(client)
                .ChangeAsync(Protocol.BackupAction.Begin, new([new(Topic, source, saved.TopicId, 1, 1)]), default);
        }

        Failed(await Restore(), "has records that a client wrote");
        Succeeded(await Clusters.Target.Run("", "restore", "--abandon", "--topic", Topic, "--json"));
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
        Succeeded(await Restore(offsets, "--no-groups", "--as", $"{Topic}-done"));
        Failed(await Restore(offsets), "The restore is incomplete");

        var abandoned = Succeeded(await Clusters.Target.Run("", "restore", "--abandon", "--include", $"{Topic}.*", "--json"));

        Assert.Equal([Topic], abandoned.GetProperty("abandoned").EnumerateArray().Select(static name => name.GetString()));
        Succeeded(await Restore(offsets, "--no-groups"));
        Assert.Equal(("a", "a"), (await Values(), await Values("-done")));
    }

    [Fact]
    public async Task A_backup_has_each_transaction_in_all_of_its_partitions_and_its_group_or_in_none()
    {
        (await SourceAdmin.CreateTopicsAsync([new(Topic, 2)]))[0].ThrowIfFailed();
        await using var producer = new KafkaProducer(new() { BootstrapServers = Clusters.Source.Address, TransactionalId = Topic });
        await producer.InitTransactionsAsync();
        using var stop = new CancellationTokenSource();
        var commits = 0;
        var load = Task.Run(async () =>
        {
            for (; !stop.IsCancellationRequested; Interlocked.Increment(ref commits))
            {
                producer.BeginTransaction();
                await Task.WhenAll(
                    Enumerable.Range(0, 2).Select(index => producer.ProduceAsync(new(Topic, null, "v") { Partition = index })));
                await producer.SendOffsetsToTransactionAsync(
                    new Dictionary<TopicPartition, OffsetAndMetadata> { [First] = new(commits + 1) }, new(Topic));
                await producer.CommitTransactionAsync();
            }
        });
        for (var run = 0; run < 8; run++)
        {
            var before = Volatile.Read(ref commits);
            await Eventually.Holds(() => load.IsCompleted || Volatile.Read(ref commits) > before);
            Succeeded(await BackUp());
            await using var backup = BackupDirectory.OpenForReading(BackupPath);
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
                    return (await ReadAll(Clusters.Source, Topic))[0].Offset > 0;
                });
                await Commit(3);
            }
        });
        using (var client = new BatchClient(new() { BootstrapServers = Clusters.Source.Address }))
        using (var writer = BackupDirectory.OpenForWriting(BackupPath))
        {
            await new BackupRun(client, () => writer, progress).RunAsync(new(_ => [Topic]) { IsExplicit = true }, default);
        }

        Assert.True(Succeeded(await Restore()).GetProperty("consistent").GetBoolean());
        Assert.Matches("^b a( c)+$", await Values());
        Assert.Equal((2, 3), (rounds, Assert.Single(await TargetAdmin.ListGroupOffsetsAsync(Topic)).Offset));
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
                await SourceAdmin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 2 });
            }
        });
        using var client = new BatchClient(new() { BootstrapServers = Clusters.Source.Address });
        using var writer = BackupDirectory.OpenForWriting(BackupPath);

        var (manifest, _) = await new BackupRun(client, () => writer, progress).RunAsync(new(_ => [Topic]) { IsExplicit = true }, default);

        Assert.True(manifest.IsConsistent);
        Assert.Equal((2, 2), (rounds, Assert.Single(manifest.Topics[0].Partitions[0].Groups).Offset));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_topic_that_is_deleted_during_a_backup_is_left_out()
    {
        await Create();
        await Produce("a");
        var kept = $"{Topic}-kept";
        (await SourceAdmin.CreateTopicsAsync([new NewTopic(kept, 1, 1)]))[0].ThrowIfFailed();
        var progress = new QuietProgress(() => SourceAdmin.DeleteTopicsAsync([Topic]));
        using var client = new BatchClient(new() { BootstrapServers = Clusters.Source.Address });
        using var writer = BackupDirectory.OpenForWriting(BackupPath);

        var result = await new BackupRun(client, () => writer, progress).RunAsync(new(names => names.Intersect([Topic, kept])), default);

        Assert.Equal(kept, Assert.Single(result.Manifest.Topics).Name);
    }

    [Fact]
    public async Task A_share_group_keeps_its_settings_and_the_state_of_its_records()
    {
        await Create();
        await Produce("a", "b", "c");
        var group = new ConfigResource(ConfigResourceType.Group, $"share-{Topic}");
        var isolation = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [group] = [new("share.isolation.level", ConfigOperation.Set, "read_committed")],
        };
        (await SourceAdmin.AlterConfigsAsync(isolation))[0].ThrowIfFailed();
        (await SourceAdmin.ShareGroups.AlterOffsetsAsync(group.Name, new Dictionary<TopicPartition, long> { [First] = 0 }))[0]
            .ThrowIfFailed();
        DeliveredRecords[] states = [new(0, 0, DeliveryState: 0, DeliveryCount: 2), new(1, 1, DeliveryState: 2, DeliveryCount: 1)];
        await SourceAdmin.ShareGroups.WriteStateAsync(group.Name, await IdAt(SourceAdmin), states, default);
        Succeeded(await BackUp());

        Succeeded(await Restore("--topic", Topic));

        var restored = await TargetAdmin.ShareGroups.DescribeStatesAsync(group.Name, [await IdAt(TargetAdmin)]);
        Assert.Equal(states, Assert.Single(restored).Records);
        Assert.Equal("read_committed", (await TargetAdmin.DescribeConfigsAsync([group], ["share.isolation.level"]))[0].Entries[0].Value);

        async Task<TopicIdPartition> IdAt(KafkaAdmin admin) => new(new TopicId((await admin.DescribeTopicsAsync([Topic]))[0].TopicId), 0);
    }
}
