using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Commits;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>A power failure that takes all unsynced bytes of the segments, together with damage in the commit log.</summary>
public sealed class CommitLogDamageTests : IDisposable
{
    private const int Blocks = 6;
    private const string CommitFile = $"{CommitFixture.Root}/{LogFileNames.CommitLog}0";

    private readonly CommitFixture node = new();
    private readonly byte[] synced;
    private readonly byte[] acknowledged;

    public CommitLogDamageTests()
    {
        synced = node.Begin(1)[0];
        for (var i = 0; i < Blocks; i++)
        {
            node.Append(0);
            node.Commit(0);
        }

        acknowledged = node.Content(0);
    }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 60)];

    private bool ReportsLoss => new DurabilityLedger(node.Logs, Guid.NewGuid()).Report.TruncatedPartitions.Length > 0;

    public void Dispose() => node.Dispose();

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_flipped_bit_in_any_block_is_corrected(int seed)
    {
        var random = new Random(seed);

        // The length of a block, at bytes 24 to 27, is needed to locate the bit.
        var at = random.Next(3) == 0 ? random.Next(24) : random.Next(28, 28 + synced.Length);
        LosePower(content => content[(random.Next(Blocks) * CommitBlock.Alignment) + at] ^= (byte)(1 << random.Next(8)));

        Assert.Equal(acknowledged, node.Content(0));
        Assert.False(ReportsLoss);
    }

    [Theory]
    [InlineData(0, 0, 4096)]
    [InlineData(0, 26, 2)]
    [InlineData(0, 60, 40)]
    [InlineData(2, 0, 4096)]
    [InlineData(4, 60, 40)]
    public void A_destroyed_block_before_valid_ones_is_reported_as_a_loss(int block, int at, int length)
    {
        LosePower(content => content.AsSpan((block * CommitBlock.Alignment) + at, length).Clear());

        Assert.True(ReportsLoss);
        Assert.Equal(acknowledged[..((block + 1) * synced.Length)], node.Content(0));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(60)]
    public void A_torn_last_block_is_not_damage(int written)
    {
        LosePower(content => content.AsSpan(((Blocks - 1) * CommitBlock.Alignment) + written).Clear());

        Assert.False(ReportsLoss);
        Assert.Equal(acknowledged[..^synced.Length], node.Content(0));
    }

    [Fact]
    public void A_missing_commit_file_is_reported_as_a_loss()
    {
        LosePower(static _ => { }, () => node.Disk.DeleteFile(CommitFile));

        Assert.True(ReportsLoss);
    }

    [Fact]
    public void A_truncated_commit_file_is_reported_as_a_loss()
    {
        LosePower(static _ => { }, () => node.Disk.Overwrite(CommitFile, node.Disk.Content(CommitFile)[..(2 * CommitBlock.Alignment)]));

        Assert.True(ReportsLoss);
    }

    [Fact]
    public void A_missing_guard_is_reported_as_a_loss()
    {
        LosePower(static _ => { }, () => node.Disk.DeleteDirectory($"{CommitFixture.Root}/{CommitGuard.Name}"));

        Assert.True(ReportsLoss);
    }

    [Fact]
    public void Damage_without_a_power_failure_loses_nothing()
    {
        node.Restart(() =>
        {
            node.Disk.KillProcess();
            node.Disk.DeleteFile(CommitFile);
        });

        Assert.Equal(acknowledged, node.Content(0));
        Assert.False(ReportsLoss);
    }

    [Fact]
    public void Entries_whose_cancellation_was_lost_are_not_appended_to_a_compacted_segment()
    {
        var config = new LogConfig { CleanupPolicy = CleanupPolicy.Compact, RetentionMs = -1, MinCleanableDirtyRatio = 0 };
        using var compacted = new CommitFixture(config: config);
        for (var i = 0; i < 6; i++)
        {
            // The first commit syncs its three batches in the segment, so the entries start after them.
            compacted[0].Append(Batches.Keyed(0, ("key", $"{i}")), new LeaderEpoch(1), 0);
            compacted.Commit(i < 2 ? [] : [0]);
        }

        compacted[0].Roll();
        compacted[0].SetHighWatermark(new Offset(6));
        var job = compacted[0].TryBeginCompaction(new CompactionLimits(), 0)!;
        job.Run(default);
        Assert.Equal(5, compacted[0].CompleteCompaction(job)?.RecordsDropped);
        compacted[0].Append(Batches.Keyed(0, ("next", "segment")), new LeaderEpoch(1), 0);
        compacted.Commit(0);
        var expected = compacted.Content(0);

        compacted.Restart(() =>
        {
            compacted.Disk.KillProcess();
            compacted.Disk.Overwrite(CommitFile, compacted.Disk.Content(CommitFile)[..(2 * CommitBlock.Alignment)]);
        });

        Assert.Equal(expected, compacted.Content(0));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_power_failure_during_any_sync_is_not_damage(int seed)
    {
        using var small = new CommitFixture(seed, commitLogBytes: 16 * CommitBlock.Alignment);
        var (random, syncs) = (new Random(seed), 0);
        var last = random.Next(1, 40);
        small.Begin(2);
        small.Disk.Fault = (operation, _) =>
            (operation == "fsync" ? Interlocked.Increment(ref syncs) : Volatile.Read(ref syncs)) >= last
                ? new IOException("no power") : null;
        while (small[0].Append(Batches.Plain(1, random.Next(6000)), LogFixture.Epoch, 0).Status == Contracts.AppendStatus.Appended
            && small.Request(0)() is null)
        {
            Assert.False(small[0].Directory.IsOffline && Volatile.Read(ref syncs) < last);
        }

        small.LosePower();

        Assert.Empty(new DurabilityLedger(small.Logs, Guid.NewGuid()).Report.TruncatedPartitions);
    }

    private void LosePower(Action<byte[]> damage, Action? then = null)
    {
        var segment = Path.Combine(node[0].DirectoryPath, LogFileNames.Segment(default, LogFileNames.LogSuffix));
        node.Restart(() =>
        {
            node.Disk.KillProcess();
            node.Disk.Overwrite($"{CommitFixture.Root}/{LogFileNames.BootId}", "earlier"u8.ToArray());
            node.Disk.Overwrite(segment, synced);
            var content = node.Disk.Content(CommitFile);
            damage(content);
            node.Disk.Overwrite(CommitFile, content);
            then?.Invoke();
        });
    }
}
