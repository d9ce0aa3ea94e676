namespace ActorBroker.Coordination.ModernGroups;

/// <summary>The epochs by which members and coordinator know whether they speak of the same assignment (KIP-848).</summary>
internal static class MemberEpochs
{
    /// <summary>Of who wants to join, or to join again.</summary>
    public const int Join = 0;

    /// <summary>Of who leaves.</summary>
    public const int Leave = -1;

    /// <summary>Of a static member that leaves for a while: its place is kept.</summary>
    public const int LeaveForAWhile = -2;

    /// <summary>Whether a member may go on that says it is in this epoch.</summary>
    /// <param name="current">The epoch that the coordinator gave it last.</param>
    /// <param name="previous">The one before, in which the member still is when it did not hear the answer.</param>
    /// <param name="ownsWhatItMay">The member told what it owns, and all of that is still assigned to it.</param>
    public static CoordinatorError Check(int received, int current, int previous, bool ownsWhatItMay) =>
        received == Join || received == current || (received < current && received == previous && ownsWhatItMay) ? CoordinatorError.None : CoordinatorError.FencedMemberEpoch;
}
