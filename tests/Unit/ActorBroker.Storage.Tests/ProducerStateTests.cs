using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class ProducerStateTests
{
    private const long Producer = 7;

    private readonly LogFixture log = new();

    [Fact]
    public void A_batch_that_is_sent_again_gets_the_offsets_of_the_first_time()
    {
        var first = log.Append(Batches.Of(Producer, 0, 0, records: 3, timestamp: 5));
        log.Append(Batches.Of(Producer, 0, 3));

        var again = log.Append(Batches.Of(Producer, 0, 0, records: 3, timestamp: 5));

        Assert.Equal(first with { Status = AppendStatus.Duplicate }, again);
        Assert.Equal(4, log.View.LogEndOffset.Value);
    }

    [Fact]
    public void The_last_five_batches_are_recognised()
    {
        for (var i = 0; i < 6; i++)
        {
            log.Append(Batches.Of(Producer, 0, i));
        }

        Assert.Equal(AppendStatus.OutOfOrderSequence, log.Append(Batches.Of(Producer, 0, 0)).Status);
        for (var i = 1; i < 6; i++)
        {
            Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(Producer, 0, i)).Status);
        }
    }

    [Fact]
    public void A_gap_in_the_sequence_is_refused()
    {
        log.Append(Batches.Of(Producer, 0, 0));

        Assert.Equal(AppendStatus.OutOfOrderSequence, log.Append(Batches.Of(Producer, 0, 2)).Status);
        Assert.Equal(1, log.View.LogEndOffset.Value);
    }

    [Fact]
    public void An_unknown_producer_may_start_anywhere() =>
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 3, 100)).Status);

    [Fact]
    public void A_new_epoch_starts_at_zero_and_fences_the_old_one()
    {
        log.Append(Batches.Of(Producer, 0, 0));

        Assert.Equal(AppendStatus.OutOfOrderSequence, log.Append(Batches.Of(Producer, 1, 1)).Status);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 1, 0)).Status);
        Assert.Equal(AppendStatus.InvalidProducerEpoch, log.Append(Batches.Of(Producer, 0, 1)).Status);
    }

    [Fact]
    public void Sequences_wrap_after_the_largest_integer()
    {
        log.Append(Batches.Of(Producer, 0, int.MaxValue - 1, records: 2));

        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 0, 0)).Status);
    }

    [Fact]
    public void Appends_of_one_call_see_each_other()
    {
        var results = new AppendResult[4];

        log.Log.Append(
            [
                new AppendRequest(Batches.Of(Producer, 0, 0)),
                new AppendRequest(Batches.Of(Producer, 0, 1)),
                new AppendRequest(Batches.Of(Producer, 0, 0)),
                new AppendRequest(Batches.Of(Producer, 0, 5)),
            ],
            results,
            LogFixture.Epoch,
            log.NowMs);

        Assert.Equal(
            [AppendStatus.Appended, AppendStatus.Appended, AppendStatus.Duplicate, AppendStatus.OutOfOrderSequence],
            results.Select(result => result.Status));
        Assert.Equal(2, log.View.LogEndOffset.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_window_survives_a_restart(bool clean)
    {
        for (var i = 0; i < 5; i++)
        {
            log.Append(Batches.Of(Producer, 0, i));
        }

        if (clean)
        {
            log.CloseAndReopen();
        }
        else
        {
            log.Reopen(default);
        }

        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(Producer, 0, i)).Status);
        }

        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 0, 5)).Status);
    }

    [Fact]
    public void The_window_survives_a_roll_and_a_crash()
    {
        log.Append(Batches.Of(Producer, 0, 0));
        log.Append(Batches.Of(Producer, 0, 1));
        log.Log.Roll();
        log.Append(Batches.Of(Producer, 0, 2));
        log.Reopen(default);

        Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(Producer, 0, 0)).Status);
        Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(Producer, 0, 2)).Status);
    }

    [Fact]
    public void A_corrupt_snapshot_is_replaced_by_the_log()
    {
        log.Append(Batches.Of(Producer, 0, 0));
        log.Log.Close();
        var path = log.Disk.Paths.Single(path => path.EndsWith(".snapshot"));
        log.Disk.Overwrite(path, [1, 2, 3]);
        log.Reopen(new OpenState(true, new Offset(1), default, default));

        Assert.Equal(AppendStatus.Duplicate, log.Append(Batches.Of(Producer, 0, 0)).Status);
    }

    [Fact]
    public void A_truncation_forgets_what_it_removed()
    {
        log.Append(Batches.Of(Producer, 0, 0));
        log.Append(Batches.Of(Producer, 0, 1));

        log.Log.TruncateTo(new Offset(1));

        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 0, 1)).Status);
    }

    [Fact]
    public void A_silent_producer_is_forgotten()
    {
        log.Append(Batches.Of(Producer, 0, 0, timestamp: 1000));

        log.Log.ApplyRetention(1000 + LogConfig.Default.ProducerIdExpirationMs);

        Assert.Equal(0, log.Log.ProducerCount);
    }

    [Fact]
    public void A_full_disk_leaves_the_sequence_where_it_was()
    {
        log.Append(Batches.Of(Producer, 0, 0));
        log.Disk.FreeBytes = 20;

        var refused = log.Append(Batches.Of(Producer, 0, 1));
        log.Disk.FreeBytes = long.MaxValue;

        Assert.Equal(AppendStatus.DiskFull, refused.Status);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Of(Producer, 0, 1)).Status);
        Assert.Equal(2, log.View.LogEndOffset.Value);
    }
}

public sealed class TransactionTests
{
    private const long First = 7;
    private const long Second = 8;

    private readonly LogFixture log = new();

    [Fact]
    public void An_open_transaction_holds_the_last_stable_offset()
    {
        log.Append(Batches.Plain());
        log.Append(Batches.Of(First, 0, 0, transactional: true));
        log.Append(Batches.Plain());
        Pass();

        Assert.Equal(1, log.View.LastStableOffset.Value);
    }

    [Fact]
    public void The_stable_offset_moves_when_the_marker_is_replicated()
    {
        log.Append(Batches.Of(First, 0, 0, transactional: true));
        Pass();
        log.Append(Batches.Marker(First, 0, commit: true));

        Assert.Equal(0, log.View.LastStableOffset.Value);
        Pass();
        Assert.Equal(2, log.View.LastStableOffset.Value);
    }

    [Theory]
    [InlineData("no restart")]
    [InlineData("clean")]
    [InlineData("crash")]
    [InlineData("power")]
    public void Aborted_transactions_are_found_in_their_range(string restart)
    {
        log.Append(Batches.Of(First, 0, 0, transactional: true));
        log.Append(Batches.Of(Second, 0, 0, transactional: true));
        log.Append(Batches.Marker(First, 0, commit: false));
        log.Append(Batches.Marker(Second, 0, commit: true));
        log.Append(Batches.Plain());
        Pass();
        if (restart == "clean")
        {
            log.CloseAndReopen();
        }
        else if (restart != "no restart")
        {
            log.Reopen(new OpenState(false, default, default, new Offset(5), LostPower: restart == "power"));
        }

        var aborted = Assert.Single(log.View.AbortedTransactions(new Offset(0), new Offset(5)));

        Assert.Equal(First, aborted.ProducerId.Value);
        Assert.Equal(0, aborted.FirstOffset.Value);
        Assert.Equal(2, aborted.LastOffset.Value);
        Assert.Equal(1, aborted.LastStableOffset.Value);
        Assert.Empty(log.View.AbortedTransactions(new Offset(3), new Offset(5)));
        Assert.Equal(5, log.View.LastStableOffset.Value);
    }

    /// <summary>The newest snapshot of the producers is behind the marker, but the index of its segment was not flushed.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_aborted_transaction_in_a_closed_segment_is_found_after_a_crash(bool lostPower)
    {
        log.Append(Batches.Of(First, 0, 0, transactional: true));
        log.Append(Batches.Marker(First, 0, commit: false));
        log.Log.Roll();
        log.Append(Batches.Plain());
        Pass();

        log.Reopen(new OpenState(false, new Offset(1), default, new Offset(3), LostPower: lostPower));

        Assert.Equal(1, Assert.Single(log.View.AbortedTransactions(new Offset(0), new Offset(3))).LastOffset.Value);
        Assert.Equal(3, log.View.LastStableOffset.Value);
    }

    [Fact]
    public void An_open_transaction_survives_a_restart()
    {
        log.Append(Batches.Plain());
        log.Append(Batches.Of(First, 0, 0, transactional: true));
        Pass();
        log.CloseAndReopen();

        Assert.Equal(1, log.View.LastStableOffset.Value);
        log.Append(Batches.Marker(First, 0, commit: true));
        Pass();
        Assert.Equal(3, log.View.LastStableOffset.Value);
    }

    [Fact]
    public void A_marker_of_a_replaced_coordinator_is_refused()
    {
        log.Append(Batches.Of(First, 0, 0, transactional: true));
        log.Append(Batches.Marker(First, 0, commit: true, coordinatorEpoch: 5));

        Assert.Equal(AppendStatus.TransactionCoordinatorFenced, log.Append(Batches.Marker(First, 0, commit: true, coordinatorEpoch: 4)).Status);
    }

    [Fact]
    public void A_marker_of_an_old_producer_epoch_is_refused()
    {
        log.Append(Batches.Of(First, 2, 0, transactional: true));

        Assert.Equal(AppendStatus.InvalidProducerEpoch, log.Append(Batches.Marker(First, 1, commit: true)).Status);
    }

    [Fact]
    public void A_plain_batch_in_an_open_transaction_is_refused()
    {
        log.Append(Batches.Of(First, 0, 0, transactional: true));

        Assert.Equal(AppendStatus.InvalidTransactionState, log.Append(Batches.Of(First, 0, 1)).Status);
    }

    [Fact]
    public void A_truncated_marker_opens_the_transaction_again()
    {
        log.Append(Batches.Of(First, 0, 0, transactional: true));
        log.Append(Batches.Marker(First, 0, commit: false));

        log.Log.TruncateTo(new Offset(1));
        Pass();

        Assert.Equal(0, log.View.LastStableOffset.Value);
        Assert.Empty(log.View.AbortedTransactions(new Offset(0), new Offset(10)));
    }

    private void Pass() => log.Log.SetHighWatermark(log.View.LogEndOffset);
}
