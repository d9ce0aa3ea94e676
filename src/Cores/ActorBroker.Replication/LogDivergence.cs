using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>Finds where another replica's log stops being the same as the local one, by leader epochs (KIP-101, KIP-279).</summary>
internal static class LogDivergence
{
    /// <summary>
    /// Returns the offset of the divergence, or null if the replica must first report where <paramref name="next"/>
    /// ends.
    /// </summary>
    public static Offset? Find(IEpochHistory epochs, Offset logStart, Offset logEnd, in FollowerState other, out LeaderEpoch next)
    {
        next = LeaderEpoch.Unknown;
        var common = Offset.Min(other.LogEndOffset, logEnd);
        if (other.End.Epoch == LeaderEpoch.Unknown)
        {
            // Records in older formats have no epochs, so only the committed ones are known to be shared.
            return other.LogStartOffset == other.LogEndOffset ? common : Offset.Min(common, other.HighWatermark);
        }

        var own = OwnEndOf(epochs, logStart, other.End.Epoch);
        if (own.Epoch != other.End.Epoch)
        {
            next = own.Epoch;
            return null;
        }

        return Offset.Min(common, Offset.Min(own.EndOffset, other.End.EndOffset));
    }

    /// <summary>Returns where the epoch ends in the local log, or where the next older one ends if the log does not have it.</summary>
    private static EpochEnd OwnEndOf(IEpochHistory epochs, Offset logStart, LeaderEpoch epoch)
    {
        var own = epochs.EndOf(epoch);
        if (own.Epoch == LeaderEpoch.Unknown)
        {
            own = epochs.EndOf(epochs.Latest);
        }

        return own.Epoch == LeaderEpoch.Unknown ? new EpochEnd(epoch, logStart) : own;
    }
}
