using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Repairs damage that cannot be overwritten in place: the replica leaves the ISR, discards its log from the damage on, and
/// copies it from the leader. The controller lets it leave only while enough other replicas are in sync.
/// </summary>
internal sealed class LogRecopy(ReplicaContext replica)
{
    private MonotonicTime retryAt;

    /// <summary>Gets whether a copy is requested and the partition no longer depends on this replica.</summary>
    public bool MayDiscard => replica.Known is { CopyFrom: not null, State: var state }
        && !state.IsCandidate(replica.Partition.Self) && state.Leader != NodeId.None;

    /// <summary>Requests the removal from the ISR, and repeats the request at intervals.</summary>
    public void RequestRemoval()
    {
        if (replica.Now < retryAt)
        {
            return;
        }

        var interval = replica.Settings.RetryInterval;
        retryAt = replica.Now + (long)(interval.TotalMilliseconds / 2);
        replica.Send(new ReplicaWithdrawal(replica.LeaderEpoch, Successor: null, LeavesIsr: true));
        replica.Actor.RemindAfter(interval, ReplicaActor.RetakeRole.Instance);
    }

    /// <exception cref="IOException">The log cannot be truncated.</exception>
    public void Discard()
    {
        var (log, from) = (replica.Log, replica.Known.CopyFrom!.Value);
        ElectionTrace.CopiesAgain(replica.Logger, replica.Partition.Id, from);
        replica.Known.Leadership.IsLogConfirmed = false;
        if (from <= log.View.LocalStartOffset)
        {
            // The leader moves an empty log to its own start offset.
            log.TruncateFullyAndStartAt(Offset.Zero);
            _ = LogStartCheckpoint.TryWrite(replica);
        }
        else
        {
            log.TruncateTo(from);
        }

        replica.Known.CopyFrom = null;
        replica.Partition.Readable.WakeAll();
    }
}
