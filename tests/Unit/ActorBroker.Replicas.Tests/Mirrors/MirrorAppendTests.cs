using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using static ActorBroker.Replicas.Tests.Mirrors.MirrorCluster;

namespace ActorBroker.Replicas.Tests.Mirrors;

public sealed class MirrorAppendTests
{
    [Theory]
    [InlineData(1, "flush.messages", "1")]
    [InlineData(3, "flush.messages", "1")]
    [InlineData(3, "segment.ms", "1")]
    public async Task Every_replica_stores_the_source_bytes_with_the_local_epoch(int nodes, string setting, string value)
    {
        await using var mirror = await Start(nodes, (setting, value));
        byte[][] batches =
        [
            Batch(3, "a", "b"),
            Batch(new BatchProperties { BaseOffset = 10, Codec = CompressionCodec.Gzip, LastOffsetDelta = 5 }, "c"),
            Batch(new BatchProperties { BaseOffset = 20, LastOffsetDelta = 2 }),
            Produced(30, producer: 7, epoch: 4),
            Produced(31, producer: 7, epoch: 1),
            Batch(10_000_000_000, "d"),
        ];

        await mirror.Append(batches);

        Array.ForEach(batches, batch => BatchPatch.SetLeaderEpoch(batch, mirror.Epoch.Value));
        await mirror.RestartAndElect(nodes);
        Assert.All(Enumerable.Range(1, nodes), node => Assert.Equal(
            batches.SelectMany(batch => batch), mirror.Nodes[node].Partition.Log!.ReadWhole(Offset.Zero, new(10_000_000_001), 1 << 20)));
    }

    [Fact]
    public async Task A_response_larger_than_a_segment_is_split()
    {
        await using var mirror = await Start(2, ("segment.bytes", "1048576"));
        var values = "abcde".Select(letter => new string(letter, letter == 'c' ? 1_500_000 : 400_000)).ToArray();

        await mirror.Append([.. values.Select((value, offset) => Batch(offset, value))]);

        await mirror.Nodes.HasOnAll(values);
        Assert.Equal(3, mirror.Leader.SegmentCount);
    }

    [Fact]
    public async Task Messages_of_the_old_format_are_replicated_across_leader_changes()
    {
        await using var mirror = await Start(3);
        var messages = new byte[3][];
        for (var offset = 0; offset < messages.Length; offset++)
        {
            using var bytes = new PooledBytes();
            MessageSetWriter.Append(bytes, 1, offset, CompressionCodec.None, TimestampType.CreateTime, 1000, default, "old"u8);
            messages[offset] = bytes.Span.ToArray();
            await mirror.Elect(offset + 1);
            await mirror.Append(messages[offset]);
        }

        await mirror.Elect(1);
        await mirror.Promote();

        Assert.Equal(3, (await TestAppend.Send(mirror.Leader, "new")).BaseOffset.Value);

        // Without epochs a follower truncates to its own high watermark, and is out of the ISR until it has caught up.
        await Eventually.Holds(() => Enumerable.Range(1, 3).All(node => mirror.Nodes[node].Partition.LogEndOffset.Value == 4));
        Assert.All(Enumerable.Range(1, 3), node => Assert.Equal(
            messages.SelectMany(message => message), mirror.Nodes[node].Partition.Log!.ReadWhole(Offset.Zero, new(3), 1 << 20)));
    }

    [Fact]
    public async Task Known_batches_and_a_partial_last_batch_are_skipped()
    {
        await using var mirror = await Start(1);
        await mirror.Append(Batch(0, "a", "b"));

        await mirror.Append(Batch(0, "a", "b"), Batch(2, "c"), Batch(3, "d")[..^1]);
        await mirror.Append(Batch(2, "c"));

        await mirror.Nodes.HasOnAll("a", "b", "c");
    }

    [Fact]
    public async Task Batches_that_are_corrupt_or_do_not_continue_the_log_are_rejected()
    {
        await using var mirror = await Start(1);
        var corrupt = Batch(1, "b");
        corrupt[^2] ^= 1;

        var outcomes = await Task.WhenAll(
            mirror.TryAppend(0, Batch(0, "a")),
            mirror.TryAppend(1, corrupt),
            mirror.TryAppend(2, Batch(2, "pipelined after the failure")),
            mirror.TryAppend(1, Batch(0, "spans", "the end")),
            mirror.TryAppend(1, Batch(2, "out of"), Batch(1, "order")),
            mirror.Leader.AppendMirroredAsync(Batch(1, "stale"), new(1), new(mirror.Epoch.Value - 1)));

        Assert.Equal(
            [
                ReplicaError.None, ReplicaError.InvalidBatches, ReplicaError.OffsetOutOfRange, ReplicaError.OffsetOutOfRange,
                ReplicaError.InvalidBatches, ReplicaError.NotLeader,
            ],
            outcomes.Select(outcome => outcome.Error));
        await mirror.Nodes.HasOnAll("a");
    }

    [Fact]
    public async Task An_append_needs_the_minimum_of_in_sync_replicas()
    {
        await using var mirror = await Start(2, ("min.insync.replicas", "2"));
        await mirror.Nodes.Kill(2);

        var waiting = mirror.TryAppend(0, Batch(0, "a"));
        await Eventually.Holds(() => mirror.Leader.LogEndOffset.Value == 1);
        mirror.Nodes.Fence(2);

        Assert.Equal(ReplicaError.NotEnoughReplicasAfterAppend, (await waiting).Error);
        Assert.Equal(ReplicaError.NotEnoughReplicas, (await mirror.TryAppend(1, Batch(1, "b"))).Error);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_log_start_moves_within_the_log_and_beyond_its_end(int nodes)
    {
        await using var mirror = await Start(nodes, ("cleanup.policy", "compact"));
        await mirror.Append(Produced(0, producer: 7, transactional: true), Batch(1, "b"));

        foreach (var start in new Offset[] { new(1), new(101) })
        {
            Assert.Equal(new MirrorOutcome(ReplicaError.None, start), await mirror.Leader.AdvanceMirrorStartAsync(start, mirror.Epoch));
            Assert.All(Enumerable.Range(1, nodes), node => Assert.Equal(start, mirror.Nodes[node].Partition.LogStartOffset));
        }

        await mirror.Append(Batch(100, "below the start", "c"));
        await mirror.RestartAndElect(nodes);
        await mirror.Append(Batch(102, "d"));

        await mirror.Nodes.HasOnAll("below the start", "c", "d");
        Assert.Equal((101, 103), (mirror.Leader.LogStartOffset.Value, mirror.Leader.Log!.View.LastStableOffset.Value));
    }

    [Fact]
    public async Task Retention_follows_the_source_until_the_switch()
    {
        await using var mirror = await Start(1, ("retention.ms", "1"), ("retention.bytes", "1"), ("segment.ms", "1"));
        await mirror.Append(Batch(0, "a"));
        await mirror.Append(Batch(1, "b"));
        await mirror.Leader.AdvanceMirrorStartAsync(new(1), mirror.Epoch);

        mirror.Leader.Replica.Tell(ReplicaActor.Maintain.Instance, null);
        await Eventually.Holds(() => mirror.Leader.Log!.View.FirstSegmentBaseOffset.Value > 0);
        Assert.Equal(["b"], TestAppend.ReadAll(mirror.Leader));

        await mirror.Promote();
        mirror.Leader.Replica.Tell(ReplicaActor.Maintain.Instance, null);
        await Eventually.Holds(() => mirror.Leader.LogStartOffset.Value == 2);
    }

    [Theory]
    [InlineData(nameof(MirrorState.Mirroring), ReplicaError.ReadOnlyMirror, ReplicaError.ReadOnlyMirror, ReplicaError.None)]
    [InlineData(nameof(MirrorState.Sealing), ReplicaError.NotLeader, ReplicaError.NotLeader, ReplicaError.NotLeader)]
    [InlineData(nameof(MirrorState.Fenced), ReplicaError.ReadOnlyMirror, ReplicaError.None, ReplicaError.NotLeader)]
    [InlineData(nameof(MirrorState.Stopped), ReplicaError.None, ReplicaError.None, ReplicaError.NotLeader)]
    public async Task The_state_decides_who_may_write(string state, ReplicaError client, ReplicaError coordinator, ReplicaError link)
    {
        await using var mirror = await Start(1);
        await mirror.Enter(Enum.Parse<MirrorState>(state));

        var produced = await TestAppend.Send(mirror.Leader, "a");
        var marker = await TestAppend.Send(mirror.Leader, new TransactionMarker(false, 0).ToBatch(7, 0, 1000), fromClient: false);

        Assert.Equal((client, coordinator), (produced.Error, marker.Error));
        Assert.Equal(client != ReplicaError.None, $"{produced.Message}".Contains("cluster link 'east'", StringComparison.Ordinal));
        Assert.Equal(client, (await mirror.Leader.DeleteRecordsAsync(Offset.Zero)).Error);
        Assert.Equal(client, (await mirror.Leader.AnnounceTransactionAsync(new(8), new(0), 0, raisesEpochs: true)).Error);
        Assert.Equal(link, (await mirror.TryAppend(0, Batch(5, "b"))).Error);
        Assert.Equal(link, (await mirror.Leader.AdvanceMirrorStartAsync(new(50), mirror.Epoch)).Error);
    }
}
