using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.Faults.Tests;

public sealed class ReaderChecksTests
{
    private readonly HandMade made = new();
    private readonly TransactionHistory committed;

    /// <summary>In the left partition: committed, aborted, a marker, committed, committed.</summary>
    public ReaderChecksTests()
    {
        committed = made.Transaction(made.Producer("a"), Outcome.Committed, 0, 0, 0);
        var aborted = made.Transaction(made.Producer("b"), Outcome.Aborted, 0);
        made.Store(Fate.Committed, committed.Writes[0]).Store(aborted, Fate.Aborted).StoreMarker(0).Store(Fate.Committed, committed.Writes[1], committed.Writes[2]);
    }

    [Fact]
    public void A_reader_of_committed_records_passes_the_others()
    {
        made.Reader(true, (0, 0), (0, 3), (0, 4)).ReadToEnd = true;

        made.ExpectNone();
    }

    [Fact]
    public void A_reader_of_everything_is_handed_everything()
    {
        made.Reader(false, (0, 0), (0, 1), (0, 3), (0, 4)).ReadToEnd = true;

        made.ExpectNone();
    }

    [Fact]
    public void A_reader_of_committed_records_is_handed_no_aborted_one()
    {
        made.Reader(true, (0, 0), (0, 1));

        made.Expect(ViolationKind.AbortedRead);
    }

    [Fact]
    public void A_reader_of_committed_records_is_handed_none_that_is_not_committed_yet()
    {
        made.Reader(true, (0, 0));
        committed.CommitAskedUs = made.Now;

        made.Expect(ViolationKind.EarlyRead);
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    public void A_reader_skips_nothing(bool readsCommitted, long skipped)
    {
        made.Reader(readsCommitted, (0, 0), (0, 4));

        made.Expect(ViolationKind.SkippedRecord);
        Assert.Contains($"at offset {skipped}", made.Check()[0].What, StringComparison.Ordinal);
    }

    [Fact]
    public void A_reader_does_not_go_back()
    {
        made.Reader(true, (0, 0), (0, 3), (0, 3));

        made.Expect(ViolationKind.ReaderWentBack);
    }

    [Fact]
    public void A_reader_may_be_sent_back_and_on()
    {
        var reader = made.Reader(true, (0, 0), (0, 3));
        reader.MoveTo(made.Now, 0, 0);
        reader.Record(made.Now, 0, 0, committed.Writes[0].Id);
        reader.MoveTo(made.Now, 0, 4);
        reader.Record(made.Now, 0, 4, committed.Writes[2].Id);

        made.ExpectNone();
    }

    [Fact]
    public void A_reader_of_which_only_its_group_knows_the_position_begins_anywhere()
    {
        var reader = made.Reader(true, (0, 0), (0, 3));
        reader.MoveTo(made.Now, 0, -1);
        reader.Record(made.Now, 0, 0, committed.Writes[0].Id);

        made.ExpectNone();
    }

    [Fact]
    public void All_see_the_same_at_one_offset()
    {
        made.Reader(true).Record(made.Now, 0, 0, committed.Writes[1].Id);

        made.Expect(ViolationKind.DivergentRecord);
    }

    [Fact]
    public void What_was_seen_stays()
    {
        made.Reader(false, (0, 0), (0, 1), (0, 3), (0, 4)).Record(made.Now, 0, 5, committed.Writes[1].Id);

        made.Expect(ViolationKind.DivergentRecord);
    }

    [Fact]
    public void Who_has_the_time_reads_everything()
    {
        made.Reader(true, (0, 0), (0, 3)).ReadToEnd = true;

        made.Expect(ViolationKind.UnseenRecord);
    }
}
