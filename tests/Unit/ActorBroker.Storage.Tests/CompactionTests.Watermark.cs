using ActorBroker.Model;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed partial class CompactionTests
{
    private long Watermark => log.Log.Compaction.TombstoneWatermark.Value;

    [Fact]
    public void The_watermark_passes_only_expired_tombstones_and_survives_a_power_failure()
    {
        Append(("a", "1"), ("a", null));
        RunNextDay();
        Assert.Equal(0, Watermark);

        RunNextDay();
        log.Disk.LosePower();
        log.Reopen(new(false, log.Log.RecoveryPoint, default, default, LostPower: true));

        Assert.Equal(2, Watermark);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Expired_markers_and_tombstones_stay_while_a_copy_needs_them(bool commits)
    {
        Append(("a", null));
        Transactional(7, 0, ("filler", "1"));
        log.Append(Batches.Marker(7, 0, commits));
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        log.Log.ExpireProducers(10 * Day);
        for (var i = 0; i < 4; i++)
        {
            RunNextDay(new CompactionLimits { KeepTombstonesFrom = Offset.Zero });
        }

        Assert.Equal([2], ControlOffsets());
        Assert.Contains((0, "a", null), Records());

        RunNextDay();

        Assert.Empty(ControlOffsets());
        Assert.Equal(3, Watermark);
    }

    [Fact]
    public void A_log_that_is_copied_again_forgets_its_compactions_and_takes_the_gaps_of_its_source()
    {
        Append(("a", "1"), ("b", "1"), ("a", null));
        RunNextDay();
        RunNextDay();

        log.Log.TruncateFullyAndStartAt(Offset.Zero);
        Assert.Equal((0, 0), (Watermark, log.Log.FirstDirtyOffset.Value));
        log.Log.AppendAsFollower(Batches.At(2, 1), log.NowMs);
        log.Log.AppendAsFollower(Batches.At(3, 1), log.NowMs);

        Assert.Equal(2, Watermark);
    }

    [Fact]
    public void A_transaction_that_was_aborted_beyond_a_full_offset_map_stays_aborted()
    {
        for (var i = 0; i < 200; i++)
        {
            Append(($"k{i}", "1"));
        }

        Transactional(7, 0, ("aborted", "1"));
        log.Append(Batches.Marker(7, 0, commit: false));
        Roll();

        RunInRounds(new CompactionLimits { OffsetMapBytes = 2_400 });

        Assert.DoesNotContain((200, "aborted", "1"), Records());
    }

    private void RunNextDay(CompactionLimits? limits = null)
    {
        log.NowMs += Day;
        Append(("filler", "1"));
        Roll();
        Run(limits);
    }
}
