namespace ActorBroker.Client.Hosting.Tests;

public sealed class OffsetTrackerTests
{
    /// <summary>Offsets 11, 12 and 15 are finished. Later releases must still read this.</summary>
    private static readonly OffsetAndMetadata Fixture = new(10, -1, "finished.v1:10:3:0:SUA");

    [Fact]
    public void The_checkpoint_is_the_lowest_unfinished_offset_with_the_finished_offsets_above_it()
    {
        var tracker = new OffsetTracker();
        var offsets = Enumerable.Range(10, 7).Select(offset => tracker.Add(offset, 3)).ToList();

        offsets.Where(static offset => offset.Offset is 11 or 12 or 15).ToList().ForEach(tracker.Finish);
        Assert.Equal(Fixture, tracker.Checkpoint());

        offsets.ForEach(tracker.Finish);
        Assert.Equal(new OffsetAndMetadata(17, 3), tracker.Checkpoint());
    }

    [Fact]
    public void The_next_owner_skips_finished_offsets_and_passes_on_those_that_it_has_not_read()
    {
        var tracker = new OffsetTracker(Fixture);
        Assert.Equal(Fixture, tracker.Checkpoint());

        tracker.Finish(tracker.Add(10, 3));

        Assert.Equal([11, 12, 15], Skipped(new OffsetTracker(tracker.Checkpoint()), from: 11, epoch: 3));
    }

    [Theory]
    [InlineData(10, "written by another application")]
    [InlineData(10, "finished.v1:10:3:0:%%%")]
    [InlineData(10, "finished.v1:10:3:0:AAAAAAAAAAAAAAAA____")]
    [InlineData(9, "finished.v1:10:3:0:SUA")]
    public void Foreign_damaged_or_translated_metadata_skips_nothing(long offset, string metadata) =>
        Assert.Empty(Skipped(new OffsetTracker(new(offset, -1, metadata)), offset, epoch: 3));

    [Fact]
    public void Records_that_replaced_the_finished_records_are_not_skipped()
    {
        Assert.Empty(Skipped(new OffsetTracker(Fixture), from: 10, epoch: 4));
        Assert.Empty(Skipped(new OffsetTracker(Fixture), from: 0, epoch: 0));
    }

    [Fact]
    public void Later_records_at_the_finished_offsets_of_a_mirror_are_not_skipped()
    {
        var source = new OffsetTracker();
        source.Add(10, 3, timestampMs: 900);
        source.Finish(source.Add(11, 3, timestampMs: 500));
        source.Finish(source.Add(12, 3, timestampMs: 400));
        source.Finish(source.Add(13, 3, timestampMs: 400));

        var mirror = new OffsetTracker(new OffsetTracker(source.Checkpoint()).Checkpoint());

        Assert.False(mirror.Add(10, 0, timestampMs: 900).IsFinished);
        Assert.True(mirror.Add(11, 0, timestampMs: 500).IsFinished);
        Assert.False(mirror.Add(12, 0, timestampMs: 501).IsFinished);
        Assert.False(mirror.Add(13, 0, timestampMs: 400).IsFinished);
    }

    [Fact]
    public void A_position_that_goes_back_keeps_the_unfinished_offsets_below_it()
    {
        var tracker = new OffsetTracker();
        var (kept, truncated) = (tracker.Add(5, 0), tracker.Add(8, 0));

        var replacement = tracker.Add(7, 1);
        tracker.Finish(truncated);
        Assert.Equal(new OffsetAndMetadata(5), tracker.Checkpoint());

        tracker.Finish(kept);
        Assert.Equal(new OffsetAndMetadata(7), tracker.Checkpoint());
        tracker.Finish(replacement);
        Assert.Equal(new OffsetAndMetadata(8, 1), tracker.Checkpoint());
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    [InlineData(1024, 1)]
    [InlineData(1L << 40, 2)]
    public void A_full_window_fits_in_the_metadata(long distance, int runLength)
    {
        var (tracker, offsets) = (new OffsetTracker(), new List<TrackedOffset>());
        while (!tracker.IsFull)
        {
            offsets.Add(tracker.Add(offsets.Count * distance, 0));
        }

        offsets.Where((_, index) => index / runLength % 2 == 1).ToList().ForEach(tracker.Finish);

        var next = new OffsetTracker(tracker.Checkpoint());
        Assert.InRange(tracker.Checkpoint()!.Value.Metadata!.Length, 1, FinishedOffsets.MaxLength);
        Assert.All(offsets, offset => Assert.Equal(offset.IsFinished, next.Add(offset.Offset, 0).IsFinished));
    }

    [Theory]
    [InlineData(FinishedOffsets.MaxLength)]
    [InlineData(30)]
    public void A_series_of_owners_loses_no_record_and_repeats_none_if_the_metadata_fits(int maxLength)
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var log = Enumerable.Range(0, 200).Where(_ => random.Next(4) > 0).ToList();
            var handled = new List<long>();
            for (OffsetAndMetadata commit = new(0); commit.Offset <= log[^1];)
            {
                var tracker = new OffsetTracker(commit);
                var read = log.Where(offset => offset >= commit.Offset).Take(random.Next(80)).Select(offset => tracker.Add(offset, 0));
                foreach (var offset in read.ToList().Where(offset => !offset.IsFinished && random.Next(2) == 0))
                {
                    handled.Add(offset.Offset);
                    tracker.Finish(offset);
                }

                commit = tracker.Checkpoint(maxLength)!.Value;
                Assert.InRange(commit.Metadata?.Length ?? 0, 0, maxLength);
            }

            var once = maxLength == FinishedOffsets.MaxLength ? handled : handled.Distinct();
            Assert.Equal(log, once.Order().Select(static offset => (int)offset));
        }
    }

    private static List<int> Skipped(OffsetTracker tracker, long from, int epoch) =>
        [.. Enumerable.Range((int)from, 20).Where(offset => tracker.Add(offset, epoch).IsFinished)];
}
