using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.Faults.Tests;

public sealed class TransactionChecksTests
{
    private readonly HandMade made = new();

    [Fact]
    public void What_was_committed_counts_and_what_was_aborted_does_not()
    {
        made.Store(made.Transaction(Outcome.Committed, 0, 1), Fate.Committed).StoreMarker(0).StoreMarker(1);
        made.Store(made.Transaction(Outcome.Aborted, 0, 1), Fate.Aborted).StoreMarker(0).StoreMarker(1);

        made.ExpectNone();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unknown_outcome_may_go_either_way(bool isCommitted)
    {
        made.Store(made.Transaction(Outcome.Unknown, 0, 1), isCommitted ? Fate.Committed : Fate.Aborted);

        made.ExpectNone();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_that_counts_in_part_is_torn(bool isOutcomeKnown)
    {
        var transaction = made.Transaction(isOutcomeKnown ? Outcome.Committed : Outcome.Unknown, 0, 1);
        made.Store(Fate.Committed, transaction.Writes[0]).Store(Fate.Aborted, transaction.Writes[1]);

        made.Expect(ViolationKind.TornTransaction);
    }

    [Fact]
    public void A_transaction_is_torn_where_a_record_of_it_is_nowhere()
    {
        made.Store(Fate.Committed, made.Transaction(Outcome.Committed, 0, 1).Writes[0]);

        made.Expect(ViolationKind.TornTransaction);
    }

    [Fact]
    public void An_aborted_transaction_must_not_count()
    {
        made.Store(made.Transaction(Outcome.Aborted, 0), Fate.Committed);

        made.Expect(ViolationKind.AbortedRead);
    }

    [Fact]
    public void A_transaction_that_nobody_committed_must_not_count()
    {
        var transaction = made.Transaction(Outcome.Unknown, 0);
        transaction.CommitAskedUs = long.MaxValue;
        made.Store(transaction, Fate.Committed);

        made.Expect(ViolationKind.AbortedRead);
    }

    [Fact]
    public void A_committed_transaction_that_was_aborted_is_lost()
    {
        made.Store(made.Transaction(Outcome.Committed, 0, 1), Fate.Aborted);

        made.Expect(ViolationKind.LostWrite);
    }

    [Fact]
    public void An_acknowledged_record_stays_even_if_its_transaction_is_aborted()
    {
        made.Transaction(Outcome.Aborted, 0).Writes[0].Acknowledge(0);

        made.Expect(ViolationKind.LostWrite);
    }

    [Fact]
    public void A_record_is_where_it_was_acknowledged()
    {
        var transaction = made.Transaction(Outcome.Committed, 0);
        transaction.Writes[0].Acknowledge(7);
        made.Store(transaction, Fate.Committed);

        made.Expect(ViolationKind.DivergentRecord);
    }

    [Fact]
    public void A_record_is_there_once()
    {
        var transaction = made.Transaction(Outcome.Committed, 0);
        made.Store(transaction, Fate.Committed).Store(transaction, Fate.Committed);

        made.Expect(ViolationKind.DoubledWrite);
    }

    [Fact]
    public void What_nobody_wrote_is_found()
    {
        made.Store(Fate.Committed, new WriteHistory(new WriteId(3, 0), 0, 0, null));

        made.Expect(ViolationKind.DivergentRecord);
    }

    [Fact]
    public void Records_of_one_producer_are_in_its_order()
    {
        var transaction = made.Transaction(Outcome.Committed, 0, 0);
        made.Store(Fate.Committed, transaction.Writes[1], transaction.Writes[0]);

        made.Expect(ViolationKind.Disorder);
    }

    [Fact]
    public void Records_of_several_producers_may_be_mixed()
    {
        var one = made.Transaction(made.Producer("a"), Outcome.Committed, 0, 0);
        var other = made.Transaction(made.Producer("b"), Outcome.Committed, 0, 0);
        made.Store(Fate.Committed, other.Writes[0], one.Writes[0], other.Writes[1], one.Writes[1]);

        made.ExpectNone();
    }

    [Fact]
    public void A_transaction_has_an_end()
    {
        made.Store(made.Transaction(Outcome.Aborted, 0), Fate.Open);

        made.Expect(ViolationKind.OpenTransaction);
    }

    [Fact]
    public void A_producer_that_was_replaced_commits_nothing()
    {
        var producer = made.Producer("a");
        producer.Fence(made.Now);
        made.Store(made.Transaction(producer, Outcome.Unknown, 0), Fate.Committed);

        made.Expect(ViolationKind.ZombieWrite);
    }

    [Fact]
    public void A_producer_that_was_replaced_writes_nothing()
    {
        var producer = made.Producer("a");
        producer.Fence(made.Now);
        var transaction = made.Transaction(producer, Outcome.Aborted, 0);
        transaction.Writes[0].Acknowledge(0);
        made.Store(transaction, Fate.Aborted);

        made.Expect(ViolationKind.ZombieWrite);
    }

    [Fact]
    public void Transactions_do_not_read_from_each_other_in_a_circle()
    {
        var one = made.History.Begin(made.Producer("a"));
        var other = made.History.Begin(made.Producer("b"));
        one.Write(0, made.Now, new Source(1, 0));
        other.Write(1, made.Now, new Source(0, 0));
        one.CommitAskedUs = other.CommitAskedUs = made.Now;
        made.Store(one, Fate.Committed).Store(other, Fate.Committed);

        made.Expect(ViolationKind.CircularFlow);
    }

    [Fact]
    public void Transactions_may_read_from_several_that_read_from_the_same()
    {
        var first = made.Transaction(Outcome.Committed, 0, 0);
        made.Store(first, Fate.Committed);
        foreach (var source in new[] { new Source(0, 0), new Source(0, 1), new Source(0, 2), new Source(0, 3) })
        {
            var next = made.History.Begin(made.Producer("b"));
            next.Write(0, made.Now, source);
            next.Write(0, made.Now, new Source(0, 0));
            next.CommitAskedUs = made.Now;
            made.Store(next, Fate.Committed);
        }

        made.ExpectNone();
    }
}
