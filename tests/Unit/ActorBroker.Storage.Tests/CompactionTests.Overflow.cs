using ActorBroker.Model.Configs;
using ActorBroker.Records;

namespace ActorBroker.Storage.Tests;

public sealed partial class CompactionTests
{
    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(long.MaxValue - 1_000)]
    [InlineData(long.MaxValue - (10 * Day))]
    public void Tombstones_stay_with_a_very_long_delete_retention(long retentionMs)
    {
        log.Log.UpdateConfig(Compact with { DeleteRetentionMs = retentionMs });
        Append(("a", null));

        RunNextDay();
        RunNextDay();

        Assert.Contains((0, "a", null), Records());
    }

    [Fact]
    public void A_stored_horizon_that_overflowed_does_not_expire()
    {
        log.Append(Keyed(BatchProperties.Default with { DeleteHorizon = long.MinValue + Day }, log.NowMs, [("a", null)]));

        RunNextDay();

        Assert.Contains((0, "a", null), Records());
    }

    [Fact]
    public void Files_stay_with_the_longest_delete_delay()
    {
        log.Log.UpdateConfig(Compact with { FileDeleteDelayMs = long.MaxValue });
        RunNextDay();
        log.Log.Delete();
        var files = log.Disk.Paths.Order().ToList();

        log.State.Deletions.RunDue(log.NowMs + Day);

        Assert.Equal(files, log.Disk.Paths.Order());
    }

    [Fact]
    public void Nothing_becomes_due_with_the_largest_durations_and_sizes()
    {
        const long max = long.MaxValue;
        log.Log.UpdateConfig(Compact with
        {
            CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete,
            SegmentBytes = int.MaxValue, SegmentIndexBytes = int.MaxValue, IndexIntervalBytes = int.MaxValue,
            SegmentMs = max, SegmentJitterMs = max, RetentionMs = max, RetentionBytes = max,
            MinCompactionLagMs = max, FlushMs = max - 1, FlushMessages = max - 1,
        });
        Append(("a", "1"));
        Roll();
        Append(("a", "2"));
        Append(("a", "3"));

        log.Log.ApplyRetention(1_000 * Day);

        Assert.Equal((2, 3), (log.View.SegmentCount, Records().Count));
        Assert.False(log.Log.WantsCompaction(1_000 * Day, out _));
        Assert.False(log.Log.IsFlushDue(1_000 * Day));
    }
}
