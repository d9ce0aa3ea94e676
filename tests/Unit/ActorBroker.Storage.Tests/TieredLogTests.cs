using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>Logs whose oldest records are only in the remote store.</summary>
public sealed class TieredLogTests
{
    private const int Segments = 4;

    [Theory]
    [InlineData(-1, 0, 0, 0)]
    [InlineData(-1, 0, 5, 4)]
    [InlineData(-1, 0, 8, 8)]
    [InlineData(-1, 1, 8, 6)]
    [InlineData(-1, -1, 8, 0)]
    [InlineData(900, -1, 6, 6)]
    [InlineData(1000, -1, 6, 0)]
    public void Local_retention_deletes_copied_segments_and_keeps_the_log_start(long ms, long bytes, long copiedEnd, long localStart)
    {
        var log = Filled();

        log.Log.Tiers.ApplyLocalRetention(new(ms, bytes, new Offset(copiedEnd), MayRoll: true), nowMs: 2000);
        log.CloseAndReopen();

        Assert.Equal(localStart, log.View.LocalStartOffset.Value);
        Assert.Equal(ReadStatus.OffsetOutOfRange, log.View.Read(new Offset(localStart - 1), 1, log.View.LogEndOffset, true).Status);
        AssertHistory(log, Segments);
    }

    [Theory]
    [InlineData(2000, 0)]
    [InlineData(2001, 2)]
    public void A_timestamp_in_the_future_does_not_keep_copied_segments_on_the_disk(long nowMs, long localStart)
    {
        var log = new LogFixture();
        foreach (var timestamp in (long[])[3_600_000, 1000])
        {
            log.Append(Batches.Plain(timestamp: timestamp));
            log.Log.Roll();
        }

        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.Tiers.ApplyLocalRetention(new(Ms: 1000, Bytes: -1, new Offset(2), MayRoll: true), nowMs);

        Assert.Equal(localStart, log.View.LocalStartOffset.Value);
    }

    [Fact]
    public void An_expired_active_segment_is_closed_unless_older_segments_await_their_copies()
    {
        var log = new LogFixture();
        for (var i = 0; i < 3; i++)
        {
            log.Append(1);
            log.Log.SetHighWatermark(log.View.LogEndOffset);
            DeleteBelow(log, 0);
        }

        Assert.Equal([0L, 1], log.View.SegmentBaseOffsets.Select(static offset => offset.Value));
    }

    [Fact]
    public void A_power_failure_at_any_step_of_a_deletion_keeps_the_history() => AtEveryStep(Filled, log => DeleteBelow(log, 6), (log, _) =>
    {
        AssertHistory(log, Segments);
        Assert.Contains(log.View.LocalStartOffset.Value, (long[])[0, 6]);
        Assert.True(log.View.HighWatermark >= log.View.LocalStartOffset);
        Assert.NotEmpty(log.ReadAll(log.View.LocalStartOffset.Value));
    });

    [Fact]
    public void A_power_failure_at_any_step_of_a_restart_leaves_a_prefix_of_the_history()
    {
        var leader = Filled();
        DeleteBelow(leader, 8);
        var prefix = leader.Log.Tiers.ReadPrefix(leader.View);

        AtEveryStep(Behind, log => log.Log.Tiers.RestartAfter(prefix), (log, isComplete) =>
            AssertHistory(log, isComplete ? Segments : (int)log.View.LogEndOffset.Value / 2));

        static LogFixture Behind(int seed) => Filled(seed, segments: 3);
    }

    [Theory]
    [InlineData(".snapshot", true)]
    [InlineData(".snapshot", false)]
    [InlineData(LogFileNames.LeaderEpochCheckpoint, false)]
    [InlineData(RemotePrefixFile.Name, false)]
    public void A_damaged_file_loses_no_history(string suffix, bool beforeDeletion)
    {
        var log = Filled();
        DeleteBelow(log, beforeDeletion ? 2 : 6);
        foreach (var path in log.Disk.Paths.Where(path => path.EndsWith(suffix, StringComparison.Ordinal)).ToList())
        {
            log.Disk.Overwrite(path, [1, 2, 3]);
        }

        DeleteBelow(log, 6);
        log.Reopen(default);

        AssertHistory(log, Segments);
        log.Log.TruncateTo(new Offset(6));
        AssertHistory(log, 3);
    }

    [Fact]
    public void A_full_disk_does_not_prevent_deletion()
    {
        var log = Filled();
        DeleteBelow(log, 2);
        log.Disk.FreeBytes = 0;

        DeleteBelow(log, 6);
        log.Disk.FreeBytes = 1 << 20;
        log.Reopen(default);

        Assert.Equal(6, log.View.LocalStartOffset.Value);
        AssertHistory(log, Segments);
    }

    [Fact]
    public void Truncation_into_the_remote_part_does_not_raise_the_log_start()
    {
        var log = Filled();
        DeleteBelow(log, 6);

        Assert.Equal(Offset.Zero, log.Log.TruncateTo(new Offset(4)));
        log.Reopen(default);

        AssertHistory(log, 0);
    }

    [Fact]
    public void The_remote_part_does_not_return_once_the_log_start_has_passed_it()
    {
        var log = Filled();
        DeleteBelow(log, 6);

        log.Log.SetLogStartOffset(new Offset(6));
        log.Disk.LosePower();
        log.Reopen(default);

        Assert.Equal(6, log.View.LogStartOffset.Value);
    }

    // KAFKA-16780: read_committed searched the transaction index of every later segment.
    [Fact]
    public void A_closed_segment_lists_transactions_that_are_aborted_later()
    {
        var log = new LogFixture();
        log.Append(Batches.Of(7, 0, 0, transactional: true));
        log.Log.Roll();
        log.Append(Batches.Of(8, 0, 0, transactional: true));
        log.Append(Batches.Marker(8, 0, commit: false));
        log.Append(Batches.Marker(7, 0, commit: false));

        Assert.Equal(7, Assert.Single(Assert.Single(log.View.ClosedSegments).ReadAbortedTransactions()).ProducerId.Value);
    }

    [Fact]
    public void A_read_fails_if_its_aborted_transactions_were_deleted_meanwhile()
    {
        var log = new LogFixture();
        log.Append(Batches.Of(7, 0, 0, transactional: true));
        log.Append(Batches.Marker(7, 0, commit: false));
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        var view = log.View;
        var slice = view.Read(Offset.Zero, 1000, view.LogEndOffset, true).Slice;

        DeleteBelow(log, 2);
        log.State.Deletions.RunDue(long.MaxValue);

        Assert.ThrowsAny<IOException>(() => view.AbortedTransactions(Offset.Zero, view.LogEndOffset, slice));
        slice.Release();
    }

    [Fact]
    public void The_prefix_has_a_fixed_layout_and_detects_damage()
    {
        var bytes = new RemotePrefix(new(1), new(9), LeaderEpochCache.From([new(new(2), new(1))]), [0xAB]).Encode();

        Assert.Equal("0000" + "0000000000000001" + "0000000000000009" + "00000001" + "000000020000000000000001" + "AB",
            Convert.ToHexString(bytes.AsSpan(4)));
        Assert.Equal(bytes, RemotePrefix.TryDecode(bytes)!.Encode());
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(RemotePrefix.TryDecode(bytes.AsSpan(0, length))));
    }

    private static LogFixture Filled(int seed = 0) => Filled(seed, Segments);

    /// <summary>Closed segment i has two records of producer i in leader epoch i.</summary>
    private static LogFixture Filled(int seed, int segments)
    {
        var log = new LogFixture(seed: seed);
        for (var i = 0; i < segments; i++)
        {
            Assert.Equal(AppendStatus.Appended, log.Log.Append(Batches.Of(i, 0, 0, records: 2), new LeaderEpoch(i), log.NowMs).Status);
            log.Log.Roll();
        }

        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.Flush();
        return log;
    }

    private static void DeleteBelow(LogFixture log, long end) =>
        log.Log.Tiers.ApplyLocalRetention(new(Ms: -1, Bytes: 0, new Offset(end), MayRoll: true), log.NowMs);

    private static void AssertHistory(LogFixture log, int segments)
    {
        Assert.Equal((0, 2 * segments), (log.View.LogStartOffset.Value, log.View.LogEndOffset.Value));
        Assert.Equal(
            Enumerable.Range(0, segments).Select(i => new EpochStart(new(i), new(2 * i))), log.View.LeaderEpochs.Entries.ToArray());
        Assert.Equal(Enumerable.Range(0, segments), log.Log.DescribeProducers().Select(static producer => (int)producer.Id.Value).Order());
    }

    /// <summary>Stops an operation at each of its file system calls, with and without losing the unsynced changes.</summary>
    private static void AtEveryStep(Func<int, LogFixture> create, Action<LogFixture> operation, Action<LogFixture, bool> check)
    {
        const int seedsPerStep = 4;
        for (var (seed, completed) = (0, 0); completed < seedsPerStep; seed++)
        {
            var log = create(seed);
            var steps = seed / seedsPerStep;
            log.Disk.Fault = (_, _) => steps-- <= 0 ? new IOException("stopped") : null;
            var error = Record.Exception(() => operation(log));
            Assert.True(error is null or IOException, error?.ToString());
            log.Disk.Fault = null;
            if (seed % seedsPerStep > 0)
            {
                log.Disk.LosePower();
            }

            log.Reopen(default(OpenState) with { LostPower = seed % seedsPerStep > 0 });
            check(log, error is null);
            completed += error is null ? 1 : 0;
        }
    }
}
