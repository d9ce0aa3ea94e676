using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.Transactions;

namespace ActorBroker.Coordinators;

/// <summary>Converts the times that leave a coordinator's core from its steady clock to the wall clock, which preserves ages.</summary>
internal static class WallClockTimes
{
    /// <summary>Returns a record, reply or overview in which the times that decide an expiry are moved forward.</summary>
    public static T Shift<T>(T value, long lagMs)
        where T : class => lagMs == 0 ? value : (T)ShiftTimes(value, lagMs);

    private static object ShiftTimes(object value, long lagMs)
    {
        return value switch
        {
            GroupRecord.Metadata group => group with { Snapshot = Shift(group.Snapshot, lagMs) },
            GroupSnapshot group => group with { StateTimestampMs = Move(group.StateTimestampMs) },
            GroupRecord.OffsetCommit commit => commit with { Offset = Shift(commit.Offset, lagMs) },
            CommittedOffset offset => offset with
            {
                CommitTimestampMs = Move(offset.CommitTimestampMs),
                ExpireTimestampMs = offset.ExpireTimestampMs + lagMs,
            },
            TransactionRecord { Snapshot: { } snapshot } record => record with { Snapshot = Shift(snapshot, lagMs) },
            TransactionReply.Describe { Snapshot: { } snapshot } reply => reply with { Snapshot = Shift(snapshot, lagMs) },
            TransactionSnapshot snapshot => snapshot with { StartMs = Move(snapshot.StartMs), LastUpdateMs = Move(snapshot.LastUpdateMs) },
            TransactionOverview overview => overview with { StartMs = Move(overview.StartMs) },
            _ => value,
        };

        long Move(long timeMs) => timeMs < 0 ? timeMs : timeMs + lagMs;
    }
}
