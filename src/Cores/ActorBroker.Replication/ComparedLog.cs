using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>How another replica's log relates to that of the elected replica.</summary>
internal enum LogRelation
{
    /// <summary>It has no record that the elected replica lacks.</summary>
    Contained,

    /// <summary>It has the elected replica's records, and more.</summary>
    Longer,

    /// <summary>Each log has records that the other lacks.</summary>
    Diverged,
}

/// <summary>Another replica's log, compared with that of the elected replica.</summary>
/// <param name="Divergence">The first offset at which the two logs do not have the same record.</param>
/// <param name="LatestEpoch">The newest leader epoch in the log.</param>
internal sealed record ComparedLog(
    ReplicaInfo Replica, LogRelation Relation, Offset Divergence, LeaderEpoch LatestEpoch, Offset Start, Offset End, Offset HighWatermark)
{
    /// <summary>Gets whether its high watermark proves that the elected replica lacks committed records.</summary>
    public bool HasMoreCommitted => HighWatermark > Divergence;
}
