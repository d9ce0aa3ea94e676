using ActorBroker.Coordination.Transactions;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Transactions;

public sealed class TransactionCoreTests
{
    private static readonly TransactionVersion Classic = TransactionVersion.Classic;
    private static readonly TransactionVersion Bump = TransactionVersion.EpochBump;

    private readonly TransactionFixture tx = new();

    public static TheoryData<short> Versions => [0, 2];

    [Fact]
    public void A_producer_gets_an_id_and_then_the_next_epochs()
    {
        Assert.Equal(new TransactionReply.Init(CoordinatorError.None, Identity(1000, 0)), tx.Init());
        Assert.Equal(new TransactionReply.Init(CoordinatorError.None, Identity(1000, 1)), tx.Init());
        Assert.Equal(TransactionState.Empty, tx.Stored.State);
    }

    [Fact]
    public void Between_transactions_one_record_tells_everything()
    {
        var producer = tx.Init().Producer;
        Assert.Equal(tx.Stored, tx.Core.AtRest?.Snapshot);
        tx.Add(producer, Bump, 0);
        Assert.Null(tx.Core.AtRest);
        tx.End(producer, isCommit: true, Bump);
        Assert.Null(tx.Core.AtRest);
        tx.Mark(0);

        Assert.Equal((TransactionState.CompleteCommit, tx.Stored), (tx.Core.AtRest!.Snapshot!.State, tx.Core.AtRest.Snapshot));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(900_001)]
    public void A_timeout_outside_the_limits_is_refused(int timeoutMs) => Assert.Equal(CoordinatorError.InvalidTransactionTimeout, tx.Init(timeoutMs: timeoutMs).Error);

    [Fact]
    public void A_repeated_Init_gets_the_same_answer_and_an_older_epoch_is_fenced()
    {
        var first = tx.Init().Producer;
        var second = tx.Init(first).Producer;

        Assert.Equal(Identity(1000, 1), second);
        Assert.Equal(second, tx.Init(first).Producer);
        tx.Init(second);
        Assert.Equal(CoordinatorError.ProducerFenced, tx.Init(first).Error);
        Assert.Equal(CoordinatorError.ProducerFenced, tx.Init(Identity(7, 0)).Error);
    }

    [Fact]
    public void Without_producer_ids_at_hand_a_new_producer_comes_again()
    {
        tx.HasIds = false;
        Assert.Equal(CoordinatorError.CoordinatorLoadInProgress, tx.Init().Error);
        tx.HasIds = true;
        Assert.Equal(CoordinatorError.None, tx.Init().Error);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_transaction_is_complete_when_all_partitions_know(short level)
    {
        var version = new TransactionVersion(level);
        var producer = tx.Init().Producer;
        Assert.Equal(CoordinatorError.None, tx.Add(producer, version, 0, 1));
        Assert.Equal(CoordinatorError.None, tx.Add(producer, version, 1, 2));

        var end = tx.End(producer, isCommit: true, version);

        var raised = producer with { Epoch = new ProducerEpoch((short)(version.RaisesEpoch ? 1 : 0)) };
        Assert.Equal(new TransactionReply.End(CoordinatorError.None, version.RaisesEpoch ? raised : ProducerIdentity.None), end);
        var markers = Assert.Single(tx.Markers);
        Assert.Equal((raised, true, version), (markers.Producer, markers.IsCommit, markers.Version));
        Assert.Equal(TransactionFixture.Partitions(0, 1, 2), markers.Partitions.OrderBy(partition => partition.Partition));
        tx.Mark(0, 2);
        Assert.Equal(TransactionState.PrepareCommit, tx.Stored.State);
        tx.Mark(1);
        Assert.Equal((TransactionState.CompleteCommit, 0, raised), (tx.Stored.State, tx.Stored.Partitions.Count, tx.Producer));
        Assert.Equal(CoordinatorError.None, tx.Add(raised, version, 5));
    }

    [Fact]
    public void The_partitions_of_the_next_transaction_wait_until_the_last_one_has_ended()
    {
        tx.Add(tx.Init().Producer, Bump, 0);
        tx.End(tx.Producer, isCommit: true, Bump);

        Assert.Null(tx.AddLater(tx.Producer, 1, out var token));
        tx.Mark(0);

        Assert.Equal(CoordinatorError.None, tx.ReplyTo(token)!.Error);
        Assert.Equal(TransactionState.Ongoing, tx.Stored.State);
        Assert.Equal(TransactionFixture.Partitions(1), tx.Stored.Partitions);
    }

    [Fact]
    public void Partitions_that_wait_for_too_long_are_refused()
    {
        tx.Add(tx.Init().Producer, Bump, 0);
        tx.End(tx.Producer, isCommit: true, Bump);
        var askedAt = tx.NowMs;
        tx.AddLater(tx.Producer, 1, out var token);

        tx.Wake();

        Assert.Equal((askedAt + 100, CoordinatorError.ConcurrentTransactions), (tx.NowMs, tx.ReplyTo(token)!.Error));
        tx.Mark(0);
        Assert.Equal(TransactionState.CompleteCommit, tx.Stored.State);
    }

    [Fact]
    public void Partitions_of_several_leaders_that_wait_for_a_record_share_the_next_one()
    {
        var producer = tx.Init().Producer;
        tx.Commits = false;
        tx.AddLater(producer, 0, out var first);
        tx.AddLater(producer, 1, out var second);
        tx.AddLater(producer, 2, out var third);
        tx.EndWrites(WriteOutcome.Written);

        Assert.All([first, second, third], token => Assert.Equal(CoordinatorError.None, tx.ReplyTo(token)!.Error));
        Assert.Equal([0, 1, 3], tx.Log.Select(record => record.Snapshot!.Partitions.Count));
    }

    [Fact]
    public void Partitions_that_wait_when_the_coordinator_moves_are_refused()
    {
        tx.Add(tx.Init().Producer, Bump, 0);
        tx.End(tx.Producer, isCommit: true, Bump);
        tx.AddLater(tx.Producer, 1, out var token);

        tx.Step(new CoordinatorEvent.Unload());

        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, tx.ReplyTo(token)!.Error);
    }

    [Fact]
    public void An_added_partition_costs_no_second_record()
    {
        var producer = tx.Init().Producer;
        tx.Add(producer, Bump, 0, 1);
        var records = tx.Log.Count;

        Assert.Equal(CoordinatorError.None, tx.Add(producer, Bump, 1));

        Assert.Equal(records, tx.Log.Count);
    }

    [Fact]
    public void A_leader_hears_which_partitions_are_not_in_the_transaction()
    {
        var producer = tx.Init().Producer;
        Assert.Equal(TransactionFixture.Partitions(0), tx.Verify(producer, 0).Missing);
        tx.Add(producer, Classic, 0, 1);

        Assert.Equal(TransactionFixture.Partitions(2), tx.Verify(producer, 0, 1, 2).Missing);
        Assert.Equal(CoordinatorError.ProducerFenced, tx.Verify(producer with { Epoch = new ProducerEpoch(4) }, 0).Error);
        Assert.Equal(CoordinatorError.InvalidProducerIdMapping, tx.Verify(producer with { Id = new ProducerId(4) }, 0).Error);
    }

    /// <summary>Kafka's table for producers that keep their epoch: state, then what a commit and an abort get.</summary>
    [Theory]
    [InlineData(TransactionState.Empty, CoordinatorError.InvalidTransactionState, CoordinatorError.InvalidTransactionState)]
    [InlineData(TransactionState.Ongoing, CoordinatorError.None, CoordinatorError.None)]
    [InlineData(TransactionState.PrepareCommit, CoordinatorError.ConcurrentTransactions, CoordinatorError.InvalidTransactionState)]
    [InlineData(TransactionState.PrepareAbort, CoordinatorError.InvalidTransactionState, CoordinatorError.ConcurrentTransactions)]
    [InlineData(TransactionState.CompleteCommit, CoordinatorError.None, CoordinatorError.InvalidTransactionState)]
    [InlineData(TransactionState.CompleteAbort, CoordinatorError.InvalidTransactionState, CoordinatorError.None)]
    public void Classic_ends(TransactionState state, CoordinatorError commit, CoordinatorError abort)
    {
        foreach (var (isCommit, expected) in new[] { (true, commit), (false, abort) })
        {
            var tx = In(state, Classic);
            Assert.Equal(new TransactionReply.End(expected, ProducerIdentity.None), tx.End(tx.Producer, isCommit, Classic));
        }
    }

    /// <summary>The same for producers whose epoch rises; <paramref name="isRepeated"/>: with the epoch before the last end.</summary>
    [Theory]
    [InlineData(TransactionState.Empty, false, CoordinatorError.InvalidTransactionState, CoordinatorError.None)]
    [InlineData(TransactionState.Ongoing, false, CoordinatorError.None, CoordinatorError.None)]
    [InlineData(TransactionState.PrepareCommit, true, CoordinatorError.ConcurrentTransactions, CoordinatorError.InvalidTransactionState)]
    [InlineData(TransactionState.PrepareCommit, false, CoordinatorError.ConcurrentTransactions, CoordinatorError.ConcurrentTransactions)]
    [InlineData(TransactionState.PrepareAbort, true, CoordinatorError.InvalidTransactionState, CoordinatorError.ConcurrentTransactions)]
    [InlineData(TransactionState.CompleteCommit, true, CoordinatorError.None, CoordinatorError.InvalidTransactionState)]
    [InlineData(TransactionState.CompleteCommit, false, CoordinatorError.InvalidTransactionState, CoordinatorError.None)]
    [InlineData(TransactionState.CompleteAbort, true, CoordinatorError.InvalidTransactionState, CoordinatorError.None)]
    [InlineData(TransactionState.CompleteAbort, false, CoordinatorError.InvalidTransactionState, CoordinatorError.None)]
    public void Ends_that_raise_the_epoch(TransactionState state, bool isRepeated, CoordinatorError commit, CoordinatorError abort)
    {
        foreach (var (isCommit, expected) in new[] { (true, commit), (false, abort) })
        {
            var tx = In(state, Bump);
            var (before, records) = (tx.Producer, tx.Log.Count);
            var end = tx.End(isRepeated ? before with { Epoch = new ProducerEpoch((short)(before.Epoch.Value - 1)) } : before, isCommit, Bump);

            Assert.Equal(expected, end.Error);
            Assert.Equal(expected == CoordinatorError.None ? tx.Producer : ProducerIdentity.None, end.Next);
            Assert.Equal(expected == CoordinatorError.None && !isRepeated, tx.Log.Count > records);
        }
    }

    [Fact]
    public void A_late_commit_cannot_end_the_next_transaction()
    {
        var first = tx.Init().Producer;
        tx.Add(first, Bump, 0);
        var second = tx.End(first, isCommit: true, Bump).Next;
        tx.Mark(0);
        tx.Add(second, Bump, 0);

        Assert.Equal(CoordinatorError.ProducerFenced, tx.End(first, isCommit: true, Bump).Error);
        Assert.Equal(TransactionState.Ongoing, tx.Stored.State);
    }

    /// <summary>Kafka's own weakness, which KIP-890 mends: the coordinator cannot tell one transaction of an epoch from the next.</summary>
    [Fact]
    public void A_late_commit_ends_the_next_transaction_of_a_producer_that_keeps_its_epoch()
    {
        var producer = tx.Init().Producer;
        tx.Add(producer, Classic, 0);
        tx.End(producer, isCommit: true, Classic);
        tx.Mark(0);
        tx.Add(producer, Classic, 0);

        Assert.Equal(CoordinatorError.None, tx.End(producer, isCommit: true, Classic).Error);
        Assert.Equal(TransactionState.PrepareCommit, tx.Stored.State);
    }

    /// <summary>Kafka takes its End for a repeated one, and tells it to go on in the epoch of its successor.</summary>
    [Fact]
    public void Who_was_replaced_does_not_get_the_epoch_of_a_producer_that_keeps_its_own()
    {
        var zombie = tx.Init().Producer;
        var successor = tx.Init().Producer;
        tx.Add(successor, Classic, 0);
        tx.End(successor, isCommit: false, Classic);
        tx.Mark(0);

        Assert.Equal(new TransactionReply.End(CoordinatorError.ProducerFenced, ProducerIdentity.None), tx.End(zombie, isCommit: false, Bump));
    }

    [Fact]
    public void A_new_producer_aborts_what_the_last_one_left_open()
    {
        var zombie = tx.Init().Producer;
        tx.Add(zombie, Bump, 0);

        Assert.Equal(CoordinatorError.ConcurrentTransactions, tx.Init().Error);
        Assert.Equal(CoordinatorError.ConcurrentTransactions, tx.Init().Error);
        Assert.False(Assert.Single(tx.Markers).IsCommit);
        tx.Mark(0);
        Assert.Equal(Identity(1000, 2), tx.Init().Producer);
        Assert.Equal(CoordinatorError.ProducerFenced, tx.Add(zombie, Bump, 0));
        Assert.Equal(CoordinatorError.ProducerFenced, tx.End(zombie, isCommit: true, Bump).Error);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_transaction_that_is_open_for_too_long_is_aborted(short level)
    {
        tx.Version = new TransactionVersion(level);
        var producer = tx.Init().Producer;
        tx.Add(producer, tx.Version, 0);
        Assert.Equal(tx.NowMs + TransactionFixture.TimeoutMs, tx.WakeAtMs);

        tx.Wake();
        tx.Mark(0);

        Assert.Equal((TransactionState.CompleteAbort, Identity(1000, 1)), (tx.Stored.State, tx.Producer));
        Assert.Equal(CoordinatorError.ProducerFenced, tx.Add(producer, tx.Version, 0));
        // Who speaks the newer protocol and aborts itself hears that it is done.
        Assert.Equal(level == 2 ? CoordinatorError.None : CoordinatorError.ProducerFenced, tx.End(producer, isCommit: false, tx.Version).Error);
    }

    [Fact]
    public void A_producer_whose_epochs_run_out_gets_a_new_id_with_the_end_of_its_transaction()
    {
        var last = tx.Init().Producer;
        while (last.Epoch.Value < 32766)
        {
            last = tx.Init().Producer;
        }

        tx.Add(last, Bump, 0);
        var end = tx.End(last, isCommit: true, Bump);

        Assert.Equal(Identity(1001, 0), end.Next);
        Assert.Equal(Identity(1000, 32767), Assert.Single(tx.Markers).Producer);
        tx.Mark(0);
        Assert.Equal(end, tx.End(last, isCommit: true, Bump));
        Assert.Equal((Identity(1001, 0), new ProducerId(1000)), (tx.Producer, tx.Stored.PreviousProducerId));
        Assert.Equal(CoordinatorError.None, tx.Add(end.Next, Bump, 0));
    }

    /// <summary>It was told its new id when the end was decided, and need not wait for the markers.</summary>
    [Fact]
    public void A_producer_with_a_new_id_is_known_while_its_last_transaction_is_ending()
    {
        while (tx.Init().Producer.Epoch.Value < 32766)
        {
        }

        tx.Add(tx.Producer, Bump, 0);
        var next = tx.End(tx.Producer, isCommit: true, Bump).Next;

        Assert.Equal(CoordinatorError.ConcurrentTransactions, tx.End(next, isCommit: false, Bump).Error);
        Assert.Equal(CoordinatorError.ConcurrentTransactions, tx.Init(next).Error);
        Assert.Null(tx.AddLater(next, 1, out var token));
        tx.Mark(0);
        Assert.Equal((CoordinatorError.None, next), (tx.ReplyTo(token)!.Error, tx.Producer));
    }

    [Fact]
    public void An_idle_producer_whose_epochs_run_out_gets_a_new_id_when_it_begins_again()
    {
        while (tx.Init().Producer.Epoch.Value < 32766)
        {
        }

        Assert.Equal(Identity(1001, 0), tx.Init(tx.Producer).Producer);
        Assert.Equal(Identity(1001, 0), tx.Init(Identity(1000, 32766)).Producer);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_coordinator_that_moves_goes_on_where_the_log_ends(bool isCommit)
    {
        var producer = tx.Init().Producer;
        tx.Add(producer, Bump, 0, 1);
        tx.Move();
        var end = tx.End(producer, isCommit, Bump);
        tx.Mark(0);
        tx.Move();

        Assert.Equal((2, 2), (tx.Markers.Count, tx.Markers[^1].Partitions.Count));
        Assert.Equal(CoordinatorError.ConcurrentTransactions, tx.End(producer, isCommit, Bump).Error);
        tx.Mark(0, 1);
        Assert.Equal(end, tx.End(producer, isCommit, Bump));
        Assert.Equal(isCommit ? TransactionState.CompleteCommit : TransactionState.CompleteAbort, tx.Stored.State);
    }

    [Fact]
    public void Deleted_topics_need_no_markers()
    {
        tx.Add(tx.Init().Producer, Bump, 0, 1);
        tx.End(tx.Producer, isCommit: true, Bump);
        tx.Step(new CoordinatorEvent.TopicsDeleted(new HashSet<string> { "t" }));

        Assert.Equal(TransactionState.CompleteCommit, tx.Stored.State);
    }

    [Fact]
    public void Markers_of_an_earlier_transaction_complete_nothing()
    {
        tx.Add(tx.Init().Producer, Bump, 0);
        tx.End(tx.Producer, isCommit: true, Bump);
        tx.Mark(0);
        tx.Add(tx.Producer, Bump, 0);
        tx.End(tx.Producer, isCommit: false, Bump);

        tx.Step(new MarkerEvent.Written(tx.Markers[0].Producer, TransactionFixture.Partitions(0)));

        Assert.Equal(TransactionState.PrepareAbort, tx.Stored.State);
    }

    [Theory]
    [InlineData(WriteOutcome.Unavailable, CoordinatorError.CoordinatorNotAvailable)]
    [InlineData(WriteOutcome.NotLeader, CoordinatorError.NotCoordinator)]
    [InlineData(WriteOutcome.TooLarge, CoordinatorError.UnknownServerError)]
    public void What_was_not_written_did_not_happen(WriteOutcome outcome, CoordinatorError expected)
    {
        var producer = tx.Init().Producer;
        tx.Add(producer, Bump, 0);
        tx.Commits = false;
        Assert.Null(tx.Ask<TransactionReply.End>(token => new TransactionRequest.End(token, producer, IsCommit: true, Bump)));
        tx.EndWrites(outcome);

        Assert.Equal(expected, tx.ReplyTo(3)!.Error);
        Assert.Equal((TransactionState.Ongoing, producer), (tx.Stored.State, tx.Producer));
        tx.Commits = true;
        Assert.Equal(CoordinatorError.None, tx.End(producer, isCommit: true, Bump).Error);
    }

    [Fact]
    public void The_last_record_of_a_transaction_is_written_again_until_it_is_there()
    {
        tx.Add(tx.Init().Producer, Bump, 0);
        tx.End(tx.Producer, isCommit: true, Bump);
        tx.Commits = false;
        tx.Mark(0);
        tx.EndWrites(WriteOutcome.Unavailable);
        Assert.Equal(TransactionState.PrepareCommit, tx.Stored.State);

        tx.Commits = true;
        tx.Wake();

        Assert.Equal(TransactionState.CompleteCommit, tx.Stored.State);
    }

    [Fact]
    public void An_id_that_nobody_uses_is_forgotten()
    {
        tx.Init();
        tx.NowMs += 604_799_999;
        tx.Step(new CoordinatorEvent.Sweep());
        Assert.False(tx.IsRemoved);
        tx.NowMs++;
        tx.Step(new CoordinatorEvent.Sweep());

        Assert.True(tx.IsRemoved);
        Assert.Null(tx.Log[^1].Snapshot);
        Assert.Equal(CoordinatorError.CoordinatorNotAvailable, tx.Init().Error);
    }

    private static ProducerIdentity Identity(long id, short epoch) => new(new ProducerId(id), new ProducerEpoch(epoch));

    /// <summary>A transactional id whose last transaction is in this state.</summary>
    private static TransactionFixture In(TransactionState state, TransactionVersion version)
    {
        var tx = new TransactionFixture { Version = version };
        tx.Init();
        if (state == TransactionState.Empty)
        {
            return tx;
        }

        tx.Add(tx.Producer, version, 0);
        if (state != TransactionState.Ongoing)
        {
            tx.End(tx.Producer, state is TransactionState.PrepareCommit or TransactionState.CompleteCommit, version);
        }

        if (state.IsComplete())
        {
            tx.Mark(0);
        }

        Assert.Equal(state, tx.Stored.State);
        return tx;
    }
}
