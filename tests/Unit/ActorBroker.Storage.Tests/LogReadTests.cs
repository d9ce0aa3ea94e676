using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class LogReadTests
{
    private readonly LogFixture log = new(new LogConfig { SegmentBytes = 10_000, IndexIntervalBytes = 500, FileDeleteDelayMs = 1000 });

    [Fact]
    public void Offsets_outside_the_log_are_out_of_range()
    {
        log.Append(5);
        log.Log.SetHighWatermark(new Offset(5));
        Assert.True(log.Log.SetLogStartOffset(new Offset(2)));

        Assert.Equal(ReadStatus.OffsetOutOfRange, log.View.Read(new Offset(1), 100, new Offset(5), true).Status);
        Assert.Equal(ReadStatus.OffsetOutOfRange, log.View.Read(new Offset(6), 100, new Offset(9), true).Status);
        Assert.Equal(ReadStatus.Ok, log.View.Read(new Offset(5), 100, new Offset(5), true).Status);
    }

    [Fact]
    public void A_large_first_batch_comes_only_when_asked_for()
    {
        log.Append(1, valueSize: 1000);

        Assert.True(log.View.Read(new Offset(0), 10, new Offset(1), atLeastOneBatch: false).Slice.IsEmpty);
        Assert.Equal(log.ReadAll(0).Length, log.View.Read(new Offset(0), 10, new Offset(1), atLeastOneBatch: true).Slice.Length);
    }

    [Fact]
    public void A_read_at_the_end_of_the_log_touches_no_file()
    {
        log.Append(50);
        var opens = log.Disk.Opens;
        log.Disk.Fault = (operation, path) => operation == "read" ? new IOException("a file was read") : null;

        var result = log.View.Read(new Offset(45), 150, new Offset(50), true);

        Assert.Equal(ReadStatus.Ok, result.Status);
        Assert.False(result.Slice.IsEmpty);
        Assert.Equal(opens, log.Disk.Opens);
    }

    [Fact]
    public void Who_reads_on_in_a_closed_segment_looks_the_place_up_no_more()
    {
        var log = new LogFixture(new LogConfig { SegmentBytes = 1 << 20, IndexIntervalBytes = 500 });
        log.Append(5000, valueSize: 100);
        log.Log.Roll();
        var reads = 0;
        log.Disk.Fault = (operation, path) =>
        {
            reads += operation == "read" && path.EndsWith(".index", StringComparison.Ordinal) ? 1 : 0;
            return null;
        };

        var first = LogFixture.LastOffset(Read(0)) + 1;
        var second = LogFixture.LastOffset(Read(first)) + 1;
        reads = 0;
        var third = LogFixture.LastOffset(Read(second)) + 1;
        var forReadingOn = reads;
        reads = 0;
        Read(third - 7);

        Assert.InRange(forReadingOn, 0, reads - 1);

        byte[] Read(long from)
        {
            var slice = log.View.Read(new Offset(from), 100_000, new Offset(5000), atLeastOneBatch: true).Slice;
            var bytes = slice.ToArray();
            slice.Release();
            return bytes;
        }
    }

    [Fact]
    public void Who_reads_on_after_a_truncation_gets_what_is_there_now()
    {
        var log = new LogFixture(new LogConfig { SegmentBytes = 1 << 20, IndexIntervalBytes = 500 });
        log.Append(1000, valueSize: 100);
        _ = log.ReadAll(0, maxBytes: 10_000);
        log.Log.TruncateTo(new Offset(10));
        log.Append(500, records: 2, valueSize: 70);

        Assert.Equal(log.ReadEntries(), log.ReadAll(0, maxBytes: 10_000));
    }

    /// <summary>In the base offset, the length, the magic and the last offset's delta.</summary>
    [Theory]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(11)]
    [InlineData(16)]
    [InlineData(26)]
    public void A_just_written_batch_with_a_broken_header_is_not_handed_on(int field)
    {
        log.Append(5);
        var size = (int)log.View.SizeInBytes / 5;
        Corrupt(content => content[(2 * size) + field] ^= 1);

        Assert.Equal(ReadStatus.Corrupt, Checked(2).Status);
        Assert.Equal(2 * size, Checked(0).Slice.Length);
        Assert.Equal(2 * size, Checked(3).Slice.Length);
    }

    [Fact]
    public void A_just_written_batch_that_the_file_has_lost_is_not_handed_on()
    {
        log.Append(5);
        Corrupt(content => content.AsSpan().Clear());

        Assert.Equal(ReadStatus.Corrupt, Checked(0).Status);

        // Nor is the file held open for it.
        log.Log.Close();
        Assert.Equal(0, log.Disk.OpenFiles);
    }

    [Fact]
    public void A_view_from_before_a_truncation_hands_on_what_is_there_now()
    {
        log.Append(5);
        var old = log.View;
        log.Log.TruncateTo(new Offset(2));
        log.Append(Batches.Plain(3, valueSize: 70));

        var read = old.ReadChecked(new Offset(2), 1 << 20, new Offset(5), atLeastOneBatch: true);

        Assert.Equal((ReadStatus.Ok, 4L), (read.Status, LogFixture.LastOffset(read.Slice.ToArray())));
    }

    [Fact]
    public void A_slice_stays_readable_after_its_segment_was_deleted()
    {
        log.Append(1);
        var slice = log.View.Read(new Offset(0), 1000, new Offset(1), true).Slice;
        log.Log.Roll();
        log.Log.SetHighWatermark(new Offset(1));
        log.Log.SetLogStartOffset(new Offset(1));
        Assert.Equal(1, log.Log.ApplyRetention(log.NowMs).Segments);
        log.State.Deletions.RunDue(long.MaxValue);

        Assert.Equal(slice.Length, slice.ToArray().Length);
        var open = log.Disk.OpenFiles;
        slice.Release();
        Assert.Equal(open - 1, log.Disk.OpenFiles);
    }

    [Fact]
    public void An_old_view_says_that_a_deleted_segment_is_gone()
    {
        log.Append(1);
        log.Log.Roll();
        log.Append(1);
        var old = log.View;
        log.Log.SetHighWatermark(new Offset(2));
        log.Log.SetLogStartOffset(new Offset(1));
        log.Log.ApplyRetention(log.NowMs);
        log.State.Deletions.RunDue(long.MaxValue);

        Assert.Equal(ReadStatus.OffsetOutOfRange, old.Read(new Offset(0), 1000, new Offset(1), true).Status);
    }

    [Fact]
    public void Idle_logs_hold_few_files_open()
    {
        var log = new LogFixture(new LogConfig { SegmentBytes = 500, IndexIntervalBytes = 100 }, maxOpenFiles: 3);
        log.Append(60, valueSize: 50);

        Assert.NotEmpty(log.ReadAll(0, maxBytes: 200));

        Assert.InRange(log.Disk.OpenFiles, 0, 3);
    }

    [Fact]
    public void The_largest_timestamp_is_found()
    {
        log.Append(Batches.Plain(3, timestamp: 1000));
        log.Append(Batches.Plain(3, timestamp: 5000));
        log.Append(Batches.Plain(3, timestamp: 2000));

        Assert.Equal(new OffsetAtTime(new Offset(5), 5002, LogFixture.Epoch), log.View.FindMaxTimestamp());
    }

    [Fact]
    public void An_empty_log_has_no_timestamps()
    {
        Assert.Null(log.View.FindMaxTimestamp());
        Assert.Null(log.View.FindOffsetForTimestamp(0));
    }

    [Fact]
    public void Epochs_end_where_the_next_one_starts()
    {
        log.Log.Append(Batches.Plain(2), new LeaderEpoch(3), 0);
        log.Log.Append(Batches.Plain(2), new LeaderEpoch(5), 0);

        Assert.Equal(new Offset(2), log.View.EndOffsetForEpoch(new LeaderEpoch(3)).EndOffset);
        Assert.Equal(new EpochEnd(new LeaderEpoch(3), new Offset(2)), log.View.EndOffsetForEpoch(new LeaderEpoch(4)));
        Assert.Equal(new Offset(4), log.View.EndOffsetForEpoch(new LeaderEpoch(5)).EndOffset);
        Assert.Equal(EpochEnd.Unknown, log.View.EndOffsetForEpoch(new LeaderEpoch(6)));
        Assert.Equal(new EpochEnd(new LeaderEpoch(1), new Offset(0)), log.View.EndOffsetForEpoch(new LeaderEpoch(1)));
    }

    private ReadResult Checked(long from) => log.View.ReadChecked(new Offset(from), 1 << 20, log.View.LogEndOffset, atLeastOneBatch: true);

    private void Corrupt(Action<byte[]> change)
    {
        var path = $"{log.Directory}/00000000000000000000.log";
        var content = log.Disk.Content(path);
        change(content);
        log.Disk.Overwrite(path, content);
    }
}

public sealed class FollowerTests
{
    private readonly LogFixture log = new();

    [Fact]
    public void Offsets_and_epochs_are_kept()
    {
        var batch = Batches.At(5, leaderEpoch: 3, records: 2);

        var result = log.Log.AppendAsFollower(batch, 0);

        Assert.Equal((AppendStatus.Appended, 5L, 6L), (result.Status, result.FirstOffset.Value, result.LastOffset.Value));
        Assert.Equal(batch, log.ReadAll(0));
        Assert.Equal(new LeaderEpoch(3), log.View.LatestEpoch);
    }

    [Fact]
    public void Offsets_below_the_log_end_are_refused()
    {
        log.Append(3);

        Assert.Equal(AppendStatus.InvalidBatches, log.Log.AppendAsFollower(Batches.At(2, 3), 0).Status);
        Assert.Equal(3, log.View.LogEndOffset.Value);
    }

    [Fact]
    public void An_empty_log_takes_the_batch_that_holds_the_offset_at_which_it_starts()
    {
        log.Log.TruncateFullyAndStartAt(new Offset(7));

        Assert.Equal(AppendStatus.InvalidBatches, log.Log.AppendAsFollower(Batches.At(0, leaderEpoch: 1, records: 7), 0).Status);
        Assert.Equal(AppendStatus.Appended, log.Log.AppendAsFollower([Batches.At(0, leaderEpoch: 1, records: 20), Batches.At(20, leaderEpoch: 1, records: 2)], 0).Status);
        Assert.Equal(AppendStatus.InvalidBatches, log.Log.AppendAsFollower(Batches.At(0, leaderEpoch: 1, records: 30), 0).Status);

        Assert.Equal((7L, 22L, 7L), (log.View.LogStartOffset.Value, log.View.LogEndOffset.Value, log.View.HighWatermark.Value));
        Assert.Equal([.. Batches.At(0, leaderEpoch: 1, records: 20), .. Batches.At(20, leaderEpoch: 1, records: 2)], log.ReadAll(7));
        log.Reopen(new OpenState(false, log.Log.RecoveryPoint, log.View.LogStartOffset, log.View.HighWatermark));
        Assert.Equal((7L, 22L), (log.View.LogStartOffset.Value, log.View.LogEndOffset.Value));
    }

    [Fact]
    public void An_offset_that_the_segment_cannot_hold_starts_a_new_one()
    {
        log.Append(1);

        Assert.Equal(AppendStatus.Appended, log.Log.AppendAsFollower(Batches.At(5_000_000_000, 3), 0).Status);

        Assert.Equal(2, log.View.SegmentCount);
        Assert.Equal(5_000_000_001, log.View.LogEndOffset.Value);
    }

    [Fact]
    public void Several_pieces_are_written_together()
    {
        byte[] first = Batches.At(0, leaderEpoch: 1, records: 2);
        byte[] second = Batches.At(2, leaderEpoch: 4, records: 3);

        var result = log.Log.AppendAsFollower([first, second], 0);

        Assert.Equal((AppendStatus.Appended, 0L, 4L), (result.Status, result.FirstOffset.Value, result.LastOffset.Value));
        Assert.Equal([.. first, .. second], log.ReadAll(0));
        Assert.Equal(new Offset(2), log.View.EndOffsetForEpoch(new LeaderEpoch(1)).EndOffset);
    }

    [Fact]
    public void Pieces_before_a_refused_one_are_in_the_log()
    {
        byte[] first = Batches.At(0, leaderEpoch: 1, records: 2);

        var result = log.Log.AppendAsFollower([first, first], 0);

        Assert.Equal(AppendStatus.InvalidBatches, result.Status);
        Assert.Equal(2, log.View.LogEndOffset.Value);
        Assert.Equal(first, log.ReadAll(0));
    }

    [Fact]
    public void An_epoch_that_wrote_nothing_goes_with_a_truncation_at_the_log_end()
    {
        log.Log.AppendAsFollower(Batches.At(0, leaderEpoch: 1, records: 2), 0);
        log.Log.AssignEpoch(new LeaderEpoch(3));

        log.Log.TruncateTo(new Offset(2));
        log.Log.AppendAsFollower(Batches.At(2, leaderEpoch: 1, records: 1), 0);

        Assert.Equal(new LeaderEpoch(1), log.View.LatestEpoch);
        Assert.Equal(new LeaderEpoch(1), log.View.LeaderEpochs.EpochOf(new Offset(0)));
    }

    [Fact]
    public void A_log_can_be_emptied_and_start_elsewhere()
    {
        log.Append(3);

        log.Log.TruncateFullyAndStartAt(new Offset(100));

        Assert.Equal(new Offset(100), log.View.LogStartOffset);
        Assert.Equal(AppendStatus.Appended, log.Log.AppendAsFollower(Batches.At(100, 9), 0).Status);
        log.CloseAndReopen();
        Assert.Equal(101, log.View.LogEndOffset.Value);
        Assert.Equal(new LeaderEpoch(9), log.View.LatestEpoch);
    }
}
