using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>
/// Decides whether an elected replica with an unconfirmed log may lead. At most one node is assumed to have lost records without
/// knowing it. Of two candidates, one is therefore intact, and a log that contains another candidate's has every committed record.
/// </summary>
/// <param name="logs">The logs of the replicas that have responded.</param>
/// <param name="isOverdue">Whether the time to wait for the other replicas is over.</param>
internal sealed class ElectionRule(
    NodeId self, PartitionState state, LogOffsets own, LeaderEpoch ownEpoch, IReadOnlyList<ComparedLog> logs, bool isOverdue)
{
    private IEnumerable<ReplicaInfo> Missing =>
        state.Replicas.Where(replica => replica.Node != self && logs.All(log => log.Replica.Node != replica.Node));

    /// <summary>Returns whether there is a decision.</summary>
    /// <param name="withdrawal">Null if the elected replica may lead.</param>
    public bool TryDecide(out Withdrawal? withdrawal)
    {
        withdrawal = null;
        var candidates = logs.Where(log => state.IsCandidate(log.Replica.Node)).ToList();
        if (!(candidates.Count > 0 ? TryChooseCandidate(candidates, out var better) : TryChooseOther(out better)))
        {
            return false;
        }

        if (better is null)
        {
            return true;
        }

        // The controller can elect only an active broker. A proven loss ends the candidacy even without a successor.
        if (better.Replica.IsFenced && !(isOverdue && better.HasMoreCommitted))
        {
            return isOverdue;
        }

        withdrawal = new Withdrawal(state.LeaderEpoch, better.Replica, better.HasMoreCommitted || better.Relation == LogRelation.Diverged);
        return true;
    }

    private bool TryChooseCandidate(List<ComparedLog> candidates, out ComparedLog? better)
    {
        better = Best(candidates.Where(static log => log.Relation == LogRelation.Longer));
        if (better is not null || candidates.Any(log => log.Relation == LogRelation.Contained || own.HighWatermark > log.Divergence))
        {
            return true;
        }

        better = Best(candidates.Where(static log => log.HasMoreCommitted));
        if (better is not null)
        {
            return true;
        }

        // Two logs that end in the same epoch vouch for each other. Otherwise the newer history wins.
        var agreeing = candidates.Where(log => candidates.Count(other => other.LatestEpoch == log.LatestEpoch) > 1);
        better = Best(agreeing) ?? Best(candidates.Where(log => log.LatestEpoch > ownEpoch));
        return isOverdue || !Missing.Any(replica => state.IsCandidate(replica.Node) && !replica.IsFenced);
    }

    /// <summary>Without a second candidate, a replica outside the ISR can still show that records are missing.</summary>
    private bool TryChooseOther(out ComparedLog? better)
    {
        // A replica that missed a deletion would bring the deleted records back, so it needs proof.
        better = Best(logs.Where(log => log.Relation == LogRelation.Longer
            ? log.HasMoreCommitted || log.Start >= own.LogStartOffset
            : log.HasMoreCommitted && log.LatestEpoch > ownEpoch && own.HighWatermark <= log.Divergence));
        var awaitsFenced = !state.IsUnclean && (logs.Count == 0 || Missing.Any(replica => state.IsCandidate(replica.Node)));
        return isOverdue || !(awaitsFenced || Missing.Any(static replica => !replica.IsFenced));
    }

    private static ComparedLog? Best(IEnumerable<ComparedLog> logs) =>
        logs.MaxBy(static log => (!log.Replica.IsFenced, log.HasMoreCommitted, log.LatestEpoch.Value, log.End.Value));
}
