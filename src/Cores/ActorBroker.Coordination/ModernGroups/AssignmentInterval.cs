namespace ActorBroker.Coordination.ModernGroups;

/// <summary>The shortest time between two assignments of a group.</summary>
internal static class AssignmentInterval
{
    /// <summary>Whether the group may be assigned anew. A last time that is still to come is that of another node, whose clock is ahead: nobody waits for it.</summary>
    /// <param name="lastMs">When the group was assigned, in milliseconds since 1970; 0 unknown.</param>
    public static bool IsOver(long lastMs, int intervalMs, long nowMs) => nowMs < lastMs || nowMs - lastMs >= intervalMs;
}
