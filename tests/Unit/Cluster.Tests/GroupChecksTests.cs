using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.Faults.Tests;

public sealed class GroupChecksTests
{
    private readonly HandMade made = new();

    /// <summary>Two committed records in the left partition.</summary>
    public GroupChecksTests() => made.Store(made.Transaction(Outcome.Committed, 0, 0), Fate.Committed);

    [Fact]
    public void A_group_reads_everything_and_commits_it()
    {
        var group = Group(transforms: false, final: 2);
        group.Join(made.Reader(true, (0, 0)));
        group.Join(made.Reader(true, (0, 0), (0, 1)));

        made.ExpectNone();
    }

    [Fact]
    public void What_is_below_a_committed_offset_was_read()
    {
        var group = Group(transforms: false, final: 2);
        group.Join(made.Reader(true, (0, 0)));

        made.Expect(ViolationKind.SkippedRecord);
    }

    [Fact]
    public void A_group_comes_to_the_end()
    {
        var group = Group(transforms: false, final: 1);
        group.Join(made.Reader(true, (0, 0)));

        made.Expect(ViolationKind.UnseenRecord);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Committed_offsets_do_not_go_back(bool isCommit)
    {
        var group = Group(transforms: false, final: 0);
        group.Final.Clear();
        group.Commit(new GroupOffset(10, 20, 0, 2));
        var later = new GroupOffset(21, 22, 0, 1);
        if (isCommit)
        {
            group.Commit(later);
        }
        else
        {
            group.Answer(later);
        }

        made.Expect(ViolationKind.OffsetWentBack);
    }

    [Fact]
    public void An_answer_may_be_older_than_what_was_committed_meanwhile()
    {
        var group = Group(transforms: false, final: 0);
        group.Final.Clear();
        group.Commit(new GroupOffset(10, 20, 0, 2));
        group.Answer(new GroupOffset(19, 30, 0, 1));

        made.ExpectNone();
    }

    [Fact]
    public void Each_record_is_transformed_once()
    {
        Transform(Group(transforms: true, final: 2), 0, 1);

        made.ExpectNone();
    }

    [Fact]
    public void No_record_is_transformed_twice()
    {
        var group = Group(transforms: true, final: 2);
        Transform(group, 0, 1);
        Transform(group, 1);

        made.Expect(ViolationKind.TransformMismatch);
    }

    [Fact]
    public void What_is_below_the_committed_offset_was_transformed()
    {
        Transform(Group(transforms: true, final: 2), 1);

        made.Expect(ViolationKind.TransformMismatch);
    }

    [Fact]
    public void What_was_transformed_is_below_the_committed_offset()
    {
        Transform(Group(transforms: true, final: 1), 0, 1);

        Assert.Equal([ViolationKind.UnseenRecord, ViolationKind.TransformMismatch], made.Check().Select(static anomaly => anomaly.Kind));
    }

    private GroupHistory Group(bool transforms, long final)
    {
        var group = new GroupHistory("group", transforms);
        group.Final[0] = final;
        made.History.Groups.Add(group);
        return group;
    }

    /// <summary>A committed transaction that writes one record to the right for each of these offsets of the left.</summary>
    private void Transform(GroupHistory group, params long[] offsets)
    {
        var transaction = made.History.Begin(made.Producer("b"));
        transaction.Group = group;
        foreach (var offset in offsets)
        {
            transaction.Write(1, made.Now, new Source(0, offset));
        }

        transaction.CommitAskedUs = made.Now;
        made.Store(transaction, Fate.Committed);
    }
}
