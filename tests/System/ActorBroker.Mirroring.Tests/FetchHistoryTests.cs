using ActorBroker.Mirroring.Fetching;
using ActorBroker.Records;

namespace ActorBroker.Mirroring.Tests;

public sealed class FetchHistoryTests
{
    private readonly FetchHistory history = new();

    [Fact]
    public void A_thinned_history_still_knows_the_ends_at_the_start_of_the_retention()
    {
        for (var nowMs = 0; nowMs <= 10_000; nowMs++)
        {
            history.Add(new(nowMs, RetentionMs: 1_600, MirrorEnd: nowMs, SourceEnd: nowMs + 5));
        }

        Assert.InRange(history.OldestWithin(1_600, 10_000)!.Value.MirrorEnd, 8_400, 8_502);
        Assert.Null(history.OldestWithin(1_600, 11_600));
    }

    [Theory]
    [InlineData(100, 5_000, false)]
    [InlineData(5_000, 100, false)]
    [InlineData(long.MaxValue, long.MaxValue, true)]
    public void The_shorter_of_the_earlier_and_the_current_retention_applies(long earlierMs, long currentMs, bool isKnown)
    {
        history.Add(FetchCheckpoint.Intact(0, earlierMs));

        Assert.Equal(isKnown, history.OldestWithin(currentMs, nowMs: 1_000) is not null);
    }

    [Fact]
    public void A_first_copy_is_intact_as_of_its_start_until_it_catches_up()
    {
        history.Add(new(10, 1_000, MirrorEnd: 0, SourceEnd: 100));
        history.Add(new(500, 1_000, MirrorEnd: 40, SourceEnd: 100));

        Assert.Equal((10, 500), (history.LatestIntact(0, 80)!.Value.AtMs, history.LatestIntact(0, 100)!.Value.AtMs));
    }

    [Fact]
    public void Only_a_gap_before_its_marker_leaves_a_transaction_undecided()
    {
        byte[] markerFirst = [.. Marker(5), .. Marker(9)];

        Assert.Equal(6, CompactionGaps.FindFirst(markerFirst, 5));
        Assert.Null(CompactionGaps.FindFirst(Marker(5), 5));
        Assert.Null(CompactionGaps.FindMissingMarker(markerFirst, 5, [7]));
        Assert.Equal(6, CompactionGaps.FindMissingMarker(markerFirst, 5, [7, 8]));
        Assert.Equal(4, CompactionGaps.FindMissingMarker(markerFirst, 4, [7]));

        static byte[] Marker(long offset) => new TransactionMarker(IsCommit: true, 0).ToBatch(7, 0, 0, offset, 0);
    }
}
