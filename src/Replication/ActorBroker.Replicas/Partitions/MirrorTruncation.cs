using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Applies the truncation in a mirror's metadata. Every replica does so before it takes its role in a new leader epoch, so
/// no election can bring the records back.
/// </summary>
internal static class MirrorTruncation
{
    public static bool IsDue(ReplicaContext replica, MirrorAssignment mirror)
    {
        var view = replica.Log.View;
        var (end, epoch) = (mirror.Partition.TruncateTo, mirror.Partition.TruncateEpoch);
        if (end < 0 || view.LogEndOffset.Value <= end)
        {
            return false;
        }

        // A log without epochs, such as an empty one, may have passed the offset long after the truncation.
        // An out-of-sync replica may instead have missed the truncation, and the leader restores what it removes.
        var isOutOfSync = !replica.Known.Image.Isr.Contains(replica.Partition.Self);
        return view.LatestEpoch == LeaderEpoch.Unknown
            ? replica.LeaderEpoch.Value == epoch || (mirror.Topic.AcceptsMirrorAppends && isOutOfSync)
            : view.LatestEpoch.Value < epoch;
    }

    /// <exception cref="IOException">The log cannot be truncated.</exception>
    public static void Apply(ReplicaContext replica, Offset end)
    {
        var log = replica.Log;
        var before = log.View;
        // Compaction may have dropped a key's older value for a record that is now removed. Only a new copy restores it.
        // Even the active segment can be affected, if it was copied from a leader or a source that had compacted it.
        if (log.Config.Compacts || end <= before.LogStartOffset)
        {
            log.TruncateFullyAndStartAt(Offset.Min(end, before.LogStartOffset));
            log.Flush();
        }
        else
        {
            log.TruncateTo(end);
        }

        if (log.View.LogStartOffset < before.LogStartOffset)
        {
            _ = LogStartCheckpoint.TryWrite(replica);
        }

        ReplicaTrace.MirrorTruncated(replica.Logger, replica.Partition.Id, before.LogEndOffset, log.View.LogEndOffset);
    }
}
