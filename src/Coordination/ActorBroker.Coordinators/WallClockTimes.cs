using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Transactions;

namespace ActorBroker.Coordinators;

/// <summary>Converts the times that leave a coordinator's core from its steady clock to the wall clock, which preserves ages.</summary>
internal static class WallClockTimes
{
    /// <summary>Returns a record, reply or overview in which the times that decide an expiry are moved forward.</summary>
    public static T Shift<T>(T value, long lagMs)
        where T : class => lagMs == 0 ? value : (T)ShiftTimes(value, lagMs);

    private static object ShiftTimes(object value, long lagMs) => value switch
    {
        GroupRecord.Metadata group => group with { Snapshot = group.Snapshot.Shift(lagMs) },
        GroupRecord.OffsetCommit commit => commit with { Offset = commit.Offset.Shift(lagMs) },
        GroupRecord.Steering { Value: { } steering } record =>
            record with { Value = steering with { ChangedAt = steering.ChangedAt?.AddMilliseconds(lagMs) } },
        TransactionRecord { Snapshot: { } snapshot } record => record with { Snapshot = snapshot.Shift(lagMs) },
        TransactionReply.Describe { Snapshot: { } snapshot } reply => reply with { Snapshot = snapshot.Shift(lagMs) },
        TransactionOverview { StartMs: >= 0 } overview => overview with { StartMs = overview.StartMs + lagMs },
        _ => value,
    };
}
