using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replication;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Replicas.Tests.Partitions;

/// <summary>Who is answered when.</summary>
public sealed class AppendQueueTests
{
    private static readonly LogSafety Nothing = new(Offset.Zero, Offset.Zero, Offset.Zero, AnswersAfterFlush: false);

    private readonly AppendQueue queue = new();
    private long end;

    [Fact]
    public void Who_wants_the_leader_alone_is_answered_after_the_write()
    {
        var append = Write(RequiredAcks.Leader, Nothing);

        Assert.Equal(new AppendOutcome(ReplicaError.None, new Offset(0), -1, new Offset(0)), append.Outcome);
        Assert.False(queue.IsWaiting);
    }

    [Fact]
    public void Who_wants_all_replicas_is_answered_when_the_high_watermark_has_passed()
    {
        var (first, second) = (Write(RequiredAcks.All, Nothing), Write(RequiredAcks.All, Nothing));
        Assert.Null(first.Outcome);

        queue.AnswerSafe(Nothing with { HighWatermark = new Offset(1), LogStartOffset = new Offset(1) });

        Assert.Equal(new AppendOutcome(ReplicaError.None, new Offset(0), -1, new Offset(1)), first.Outcome);
        Assert.Null(second.Outcome);
    }

    [Fact]
    public void With_group_commit_nobody_is_answered_before_the_flush()
    {
        var log = Nothing with { AnswersAfterFlush = true };
        var append = Write(RequiredAcks.Leader, log);
        Assert.True(queue.AwaitsFlush);

        queue.AnswerSafe(log with { HighWatermark = new Offset(1) });
        Assert.Null(append.Outcome);
        queue.AnswerSafe(log with { FlushedOffset = new Offset(1) });

        Assert.Equal(ReplicaError.None, append.Outcome!.Value.Error);
    }

    [Fact]
    public void What_was_not_written_is_refused_with_the_reason()
    {
        var append = new QueuedAppend(RequiredAcks.All);
        queue.Gather(append);
        queue.Results[0] = new AppendResult(AppendStatus.DiskFull, Offset.Unknown, Offset.Unknown, -1);
        queue.Settle(Nothing, static status => AppendOutcome.Failed(status.ToReplicaError(), "full"));

        Assert.Equal(AppendOutcome.Failed(ReplicaError.DiskFull, "full"), append.Outcome);
    }

    [Fact]
    public void Whatever_an_append_waits_for_it_is_failed_once()
    {
        var log = Nothing with { AnswersAfterFlush = true };
        QueuedAppend[] appends = [Write(RequiredAcks.All, log), Write(RequiredAcks.Leader, log), new(RequiredAcks.All)];
        queue.Gather(appends[2]);

        queue.FailAll(AppendOutcome.Failed(ReplicaError.NotLeader));
        queue.FailAll(AppendOutcome.Failed(ReplicaError.NotLeader));

        Assert.All(appends, append => Assert.Equal(ReplicaError.NotLeader, append.Outcome!.Value.Error));
    }

    [Fact]
    public void An_append_that_throws_when_it_is_answered_is_not_answered_again()
    {
        QueuedAppend[] appends = [new(RequiredAcks.Leader) { Throws = true }, new(RequiredAcks.Leader)];
        foreach (var append in appends)
        {
            queue.Gather(append);
            queue.Results[^1] = NextResult();
        }

        Assert.Throws<InvalidOperationException>(() => queue.Settle(Nothing, static _ => default));
        queue.FailAll(AppendOutcome.Failed(ReplicaError.NotLeader));

        Assert.Equal([ReplicaError.None, ReplicaError.NotLeader], appends.Select(append => append.Outcome!.Value.Error));
    }

    private QueuedAppend Write(RequiredAcks acks, LogSafety log)
    {
        var append = new QueuedAppend(acks);
        queue.Gather(append);
        queue.Results[0] = NextResult();
        queue.Settle(log, static _ => throw new InvalidOperationException("it was written"));
        return append;
    }

    private AppendResult NextResult() => new(AppendStatus.Appended, new Offset(end), new Offset(end++), 0);

    private sealed class QueuedAppend : Append
    {
        public QueuedAppend(RequiredAcks acks) => Acks = acks;

        public bool Throws { get; init; }

        public AppendOutcome? Outcome { get; private set; }

        public override void Complete(in AppendOutcome outcome)
        {
            Assert.Null(Outcome);
            Outcome = outcome;
            if (Throws)
            {
                throw new InvalidOperationException("a bug");
            }
        }
    }
}
