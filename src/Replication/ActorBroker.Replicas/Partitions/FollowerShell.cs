using ActorBroker.Links;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Replicating;
using ActorBroker.Replication;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Around the follower's core: checks and writes what the leader pushes, and truncates as the leader says. Pushes that came together are written together.</summary>
internal sealed class FollowerShell(ReplicaContext replica, AppendWriter writer) : FollowerRole
{
    private readonly List<PushMessage> accepted = [];
    private readonly List<ReadOnlyMemory<byte>> bytes = [];

    /// <summary>Streams in a row that did not continue this log, and the last of them.</summary>
    private int diverged;
    private long divergedSession;

    /// <summary>The remote part of the leader's log, while a restart is being carried out.</summary>
    private RemotePrefix? prefix;

    protected override MonotonicTime Now => replica.Now;

    protected override Offset LogEndOffset => replica.Log.View.LogEndOffset;

    protected override Offset RestartedLogStart => replica.Log.View.LogStartOffset;

    public void Follow() =>
        Follow(new BecomeFollower(replica.Partition.Self, replica.Known.State, replica.Offsets, replica, replica.Log.Config.AcknowledgeAfterFlush));

    /// <summary>Takes the push, whose buffer is this shell's from now on. It is written with <see cref="Write"/>.</summary>
    public void OnPush(PushMessage message)
    {
        if (TryAccept(message.Push))
        {
            accepted.Add(message);
        }
        else
        {
            message.Payload?.Dispose();
        }

        CarryOut();
    }

    public void OnTruncate(TruncateMessage message)
    {
        prefix = RemotePrefix.TryDecode(message.RemotePrefix.Span);
        if (message.RemotePrefix.IsEmpty || prefix?.LocalStart == message.Truncate.To)
        {
            OnTruncate(message.Truncate);
        }
        else
        {
            ReplicaTrace.PushRefused(
                replica.Logger, replica.Partition.Id, message.Stream.Leader, message.Truncate.To, "the remote prefix is damaged");
        }

        prefix = null;
    }

    public override void Write()
    {
        if (accepted.Count == 0)
        {
            return;
        }

        var log = replica.Log;
        foreach (var message in accepted)
        {
            var push = message.Push;
            var mayHoldStart = push.From == log.View.LogStartOffset && push.From == log.View.LogEndOffset;
            if (PushedBatches.Problem(push, message.Payload!.Bytes.Span, mayHoldStart) is { } problem)
            {
                ReplicaTrace.PushRefused(replica.Logger, replica.Partition.Id, push.Stream.Leader, push.From, problem);
                Drop();
                OnWriteFailed();
                return;
            }

            bytes.Add(message.Payload.Bytes);
            CountThrottled(push.Bytes);
            ReportCatchUpLimit(push);
            replica.Replication.Counts.BytesIn.Add(push.Bytes);
        }

        var result = log.AppendAsFollower(bytes, replica.Settings.WallClockMs());
        Drop();
        if (result.IsSuccess)
        {
            if (LogStartCheckpoint.TryKeepAfterAppend(replica, result.FirstOffset))
            {
                OnWritten();
                writer.RequestFlush();
            }

            return;
        }

        ReplicaTrace.PushNotWritten(replica.Logger, replica.Partition.Id, StorageErrors.Explain(result.Status, log) ?? result.Status.ToString());
        OnWriteFailed();
        if (result.Status == AppendStatus.StorageError)
        {
            replica.Fail(StorageErrors.WhyClosed(log));
        }
    }

    /// <summary>Gives back the buffers of what was accepted and is not written.</summary>
    public void Drop()
    {
        bytes.Clear();
        foreach (var message in accepted)
        {
            message.Payload!.Dispose();
        }

        accepted.Clear();
    }

    protected override void CarryOut()
    {
        try
        {
            base.CarryOut();
        }
        catch (IOException e)
        {
            replica.Fail(e);
        }

        replica.Known.Leadership.IsLogConfirmed |= Core.HasCaughtUp;
    }

    protected override void Send(in PushAck ack)
    {
        NoteVerdict(ack);
        replica.Send(ack.Stream.Leader, new PushAckMessage(replica.WirePartition, ack));
    }

    protected override void Send(in FollowerState state) => replica.Send(state.Stream.Leader, new FollowerStateMessage(replica.WirePartition, state));

    protected override void Send(in Refusal refusal) => replica.Send(refusal.Stream.Leader, new RefusalMessage(replica.WirePartition, refusal));

    protected override void AdvanceHighWatermark(Offset highWatermark) => replica.AdvanceHighWatermark(highWatermark);

    protected override void SetLogStart(Offset logStart)
    {
        replica.Log.SetLogStartOffset(logStart);
        if (LogStartCheckpoint.TryWrite(replica))
        {
            DeletedSegments.Free(replica);
        }
    }

    protected override void ReportDivergence(Offset at)
    {
        var view = replica.Log.View;
        ReplicaTrace.CommittedLost(replica.Logger, replica.Partition.Id, at, view.HighWatermark);
        if (!replica.Partition.Config.UncleanLeaderElectionEnable && Offset.Max(at, view.LocalStartOffset) is var from
            && from < view.HighWatermark)
        {
            ElectionTrace.Saved(replica.Logger, replica.Partition.Id, from, view.HighWatermark - 1,
                ReplacedRecords.Save(replica.Log, from));
        }
    }

    protected override void TruncateTo(Offset end)
    {
        var before = replica.Log.View.LogEndOffset;
        replica.Log.TruncateTo(end);
        if (LogEndOffset < before)
        {
            ReplicaTrace.Truncated(replica.Logger, replica.Partition.Id, before, LogEndOffset);
        }

        replica.Partition.Readable.WakeAll();
    }

    protected override void RestartAt(Offset start)
    {
        var before = replica.Log.View;
        try
        {
            replica.Log.Tiers.RestartAfter(prefix ?? new RemotePrefix(start, start, LeaderEpochCache.Empty, []));
        }
        catch (DiskFullException e) when (LogEndOffset != before.LogEndOffset)
        {
            // The core must still learn that the log was emptied.
            replica.Fail(e);
        }

        // The next state response confirms this log start offset to the leader.
        _ = LogStartCheckpoint.TryWrite(replica);
        if (before.LogStartOffset < before.LogEndOffset)
        {
            ReplicaTrace.BegunAnew(replica.Logger, replica.Partition.Id, before.LogStartOffset, before.LogEndOffset, start);
        }

        replica.Partition.Readable.WakeAll();
    }

    /// <summary>Sends the leader the catch-up rate that this node's own producers tolerate.</summary>
    private void ReportCatchUpLimit(in Push push)
    {
        // Releases without tiered storage do not know the message, and would close the link.
        if (push.From < push.HighWatermark
            && replica.Replication.Pacer?.OnReceived(push.Stream.Leader, push.Bytes) is { } rate
            && replica.Partition.Cluster?.Image.LevelOf(Feature.TieringVersion) > 0)
        {
            replica.Send(push.Stream.Leader, new CatchUpLimitMessage(replica.WirePartition, push.Stream, rate));
        }
    }

    private void CountThrottled(int count)
    {
        var partition = replica.Partition;
        if (partition.Config.FollowerThrottledReplicas.Contains(partition.Id.Partition, partition.Self) && !replica.Known.Image.Isr.Contains(partition.Self))
        {
            ReplicationThrottles.CountReceived(count);
        }
    }

    /// <summary>One stream that does not fit is a connection that broke; many in a row are a leader and a follower that do not understand each other. Said at the second, fourth, eighth … .</summary>
    private void NoteVerdict(in PushAck ack)
    {
        if (ack.Verdict != PushVerdict.Diverged)
        {
            diverged = ack.Verdict == PushVerdict.Written ? 0 : diverged;
        }
        else if (ack.Stream.Session != divergedSession)
        {
            divergedSession = ack.Stream.Session;
            diverged++;
            if (diverged > 1 && int.IsPow2(diverged))
            {
                ReplicaTrace.StreamsDiverge(replica.Logger, replica.Partition.Id, diverged, ack.Stream.Leader, replica.LeaderEpoch, replica.Log.View.LogEndOffset);
            }
        }
    }
}
