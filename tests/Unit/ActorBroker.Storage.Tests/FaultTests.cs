using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class FaultTests
{
    private readonly LogFixture log = new();

    [Fact]
    public void A_full_disk_refuses_the_append_and_leaves_no_trace()
    {
        log.Append(3);
        var before = log.Disk.Content(LogPath);
        log.Disk.FreeBytes = 10;

        var result = log.Append(Batches.Plain());

        Assert.Equal(AppendStatus.DiskFull, result.Status);
        Assert.Equal(before, log.Disk.Content(LogPath));
        Assert.False(log.State.IsOffline);
        log.Disk.FreeBytes = long.MaxValue;
        Assert.Equal(3, log.Append(Batches.Plain()).FirstOffset.Value);
    }

    [Fact]
    public void A_full_disk_refuses_all_appends_of_a_gathered_write()
    {
        var results = new AppendResult[2];
        log.Append(1);
        log.Disk.FreeBytes = 10;

        log.Log.Append([new AppendRequest(Batches.Plain()), new AppendRequest(Batches.Plain())], results, LogFixture.Epoch, 0);

        Assert.All(results, result => Assert.Equal(AppendStatus.DiskFull, result.Status));
        Assert.Equal(1, log.View.LogEndOffset.Value);
    }

    [Fact]
    public void A_write_error_takes_the_directory_offline_once()
    {
        var failures = 0;
        log.State.WentOffline += (_, _) => failures++;
        log.Append(1);
        log.Disk.Fault = (operation, _) => operation == "write" ? new IOException("broken") : null;

        Assert.Equal(AppendStatus.StorageError, log.Append(Batches.Plain()).Status);
        log.Disk.Fault = null;

        Assert.Equal(AppendStatus.StorageError, log.Append(Batches.Plain()).Status);
        Assert.True(log.State.IsOffline);
        Assert.Equal(1, failures);
        Assert.Throws<DirectoryOfflineException>(() => log.Log.Roll());
    }

    [Fact]
    public void A_failed_sync_is_not_tried_again()
    {
        log.Append(1);
        log.Disk.Fault = (operation, _) => operation == "fsync" ? new IOException("broken") : null;

        Assert.Throws<DirectoryOfflineException>(() => log.Log.Flush());
        log.Disk.Fault = null;

        Assert.Throws<DirectoryOfflineException>(() => log.Log.Flush());
        Assert.Equal(0, log.Log.RecoveryPoint.Value);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(-1)]
    public void A_flush_that_comes_during_a_truncation_does_not_call_flushed_what_is_written_next(long end)
    {
        log.Append(5);
        log.Log.AssignEpoch(new LeaderEpoch(2));
        for (var i = 0; i < 5; i++)
        {
            log.Log.Append(Batches.Plain(), new LeaderEpoch(2), log.NowMs);
        }

        // The epochs are cut between the segments and the view.
        var flush = new Thread(() => log.Log.Flush());
        log.Disk.Fault = (_, path) =>
        {
            if (path.Contains("leader-epoch-checkpoint", StringComparison.Ordinal) && flush.ThreadState == ThreadState.Unstarted)
            {
                flush.Start();
                SpinWait.SpinUntil(() => (flush.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0);
            }

            return null;
        };

        if (end < 0)
        {
            log.Log.TruncateFullyAndStartAt(Offset.Zero);
        }
        else
        {
            log.Log.TruncateTo(new Offset(end));
        }

        flush.Join();
        Assert.Equal(log.View.LogEndOffset, log.Log.RecoveryPoint);
    }

    [Fact]
    public void Old_records_are_still_read_from_an_offline_directory()
    {
        log.Append(1);
        log.State.MarkOffline(new IOException("broken"));

        Assert.NotEmpty(log.ReadAll(0));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    [InlineData(61)]
    [InlineData(70)]
    public void A_torn_tail_is_cut_and_reported(int keptBytes)
    {
        log.Append(2);
        var content = log.Disk.Content(LogPath);
        var batch = content.Length / 2;
        log.Disk.Overwrite(LogPath, content[..(batch + keptBytes)]);

        log.Reopen(default);

        Assert.Equal(1, log.View.LogEndOffset.Value);
        Assert.NotNull(log.Report);
        Assert.Equal(keptBytes, log.Report.CutBytes);
        Assert.Equal(1, log.Report.CutFrom.Value);
        Assert.NotNull(log.Report.Reason);
        Assert.Equal(batch, log.Disk.Content(LogPath).Length);
        Assert.Equal(1, log.Append(Batches.Plain()).FirstOffset.Value);
    }

    [Fact]
    public void A_flipped_bit_beyond_the_recovery_point_cuts_the_log_there()
    {
        log.Append(3);
        var content = log.Disk.Content(LogPath);
        content[content.Length / 3 + 65] ^= 1;
        log.Disk.Overwrite(LogPath, content);

        log.Reopen(default);

        Assert.Equal(1, log.View.LogEndOffset.Value);
        Assert.Contains("checksum", log.Report!.Reason);
    }

    [Fact]
    public void What_was_flushed_is_not_read_again()
    {
        log.Append(3);
        var point = log.Log.Flush();

        log.Reopen(new OpenState(false, point, default, default));

        Assert.Equal(3, log.View.LogEndOffset.Value);
        Assert.Equal(0, log.Report?.ScannedBytes ?? 0);
    }

    [Fact]
    public void A_torn_segment_takes_the_segments_behind_it_along()
    {
        log.Append(2);
        log.Log.Roll();
        log.Append(2);
        var content = log.Disk.Content(LogPath);
        log.Disk.Overwrite(LogPath, content[..^1]);

        log.Reopen(default);

        Assert.Equal(1, log.View.LogEndOffset.Value);
        Assert.Equal(1, log.View.SegmentCount);
        Assert.DoesNotContain(log.Disk.Paths, path => path.EndsWith("00000000000000000002.log"));
    }

    [Fact]
    public void Zeros_behind_the_last_batch_are_cut()
    {
        log.Append(1);
        var content = log.Disk.Content(LogPath);
        log.Disk.Overwrite(LogPath, [.. content, .. new byte[4096]]);

        log.Reopen(default);

        Assert.Equal(1, log.View.LogEndOffset.Value);
        Assert.Equal(4096, log.Report!.CutBytes);
    }

    [Theory]
    [InlineData(".index")]
    [InlineData(".timeindex")]
    public void A_corrupt_index_is_made_again(string suffix)
    {
        var log = new LogFixture(new LogConfig { IndexIntervalBytes = 100 });
        log.Append(20, valueSize: 50);
        log.Log.Close();
        var end = log.View.LogEndOffset;
        var path = log.Disk.Paths.Single(path => path.EndsWith(suffix));
        log.Disk.Overwrite(path, new byte[log.Disk.Content(path).Length]);

        log.Reopen(new OpenState(false, end, default, end));

        Assert.Equal(end, log.View.LogEndOffset);
        Assert.Equal(log.ReadAll(0), log.Disk.Content($"{log.Directory}/00000000000000000000.log"));
        Assert.Equal(new Offset(0), log.View.FindOffsetForTimestamp(1000)!.Value.Offset);
    }

    [Fact]
    public void Missing_indexes_are_made_again_after_a_clean_shutdown()
    {
        var log = new LogFixture(new LogConfig { IndexIntervalBytes = 100 });
        log.Append(20, valueSize: 50);
        log.Log.Roll();
        log.Append(1);
        log.Log.Close();
        foreach (var path in log.Disk.Paths.Where(path => path.EndsWith("index")).ToList())
        {
            log.Disk.DeleteFile(path);
        }

        log.Reopen(new OpenState(true, new Offset(21), default, default));

        Assert.Equal(2, log.Report!.RebuiltIndexes);
        Assert.Equal(21, log.View.LogEndOffset.Value);
        Assert.True(log.View.Content.OffsetIndexOf(0).Count > 0);
    }

    [Fact]
    public void A_lost_epoch_file_is_made_again_from_the_batches()
    {
        log.Append(2);
        log.Log.Append(Batches.Plain(), new LeaderEpoch(4), 0);
        log.Log.Close();
        log.Disk.DeleteFile($"{log.Directory}/leader-epoch-checkpoint");

        log.Reopen(new OpenState(true, new Offset(3), default, default));

        Assert.Equal(new LeaderEpoch(4), log.View.LatestEpoch);
        Assert.Equal(2, log.View.EndOffsetForEpoch(new LeaderEpoch(1)).EndOffset.Value);
    }

    [Fact]
    public void A_corrupt_batch_is_not_served()
    {
        log.Append(5);
        log.CloseAndReopen();
        var content = log.Disk.Content(LogPath);
        content.AsSpan(content.Length / 5, 61).Clear();
        log.Disk.Overwrite(LogPath, content);

        Assert.Equal(ReadStatus.Corrupt, log.View.Read(new Offset(2), 1000, new Offset(5), true).Status);
    }

    private string LogPath => $"{log.Directory}/00000000000000000000.log";
}
