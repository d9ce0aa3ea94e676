namespace ActorBroker.Coordination.Groups;

/// <summary>How requests to a group that does not exist are answered.</summary>
public static class AbsentGroup
{
    /// <summary>Null when the request brings the group into being: a first join, or offsets committed from outside of a generation.</summary>
    public static GroupReply? ReplyTo(GroupRequest request) => request switch
    {
        GroupRequest.Join { MemberId.Length: 0 } => null,
        GroupRequest.CommitOffsets { GenerationId: < 0 } => null,
        GroupRequest.Join or GroupRequest.Sync or GroupRequest.Heartbeat => GroupReply.Refuse(request, CoordinatorError.UnknownMemberId),
        GroupRequest.CommitOffsets commit => GroupReply.Refuse(request, commit.KnowsMemberEpochs ? CoordinatorError.GroupIdNotFound : CoordinatorError.IllegalGeneration),
        GroupRequest.Leave leave => new GroupReply.Leave(CoordinatorError.None,
            [.. leave.Members.Select(member => new LeftMember(member.MemberId, member.GroupInstanceId, CoordinatorError.UnknownMemberId))]),
        GroupRequest.FetchOffsets fetch => new GroupReply.FetchOffsets(CoordinatorError.None,
            [.. (fetch.Partitions ?? []).Select(GroupOffsets.NothingCommitted)]),
        GroupRequest.DeleteOffsets or GroupRequest.Delete or GroupRequest.Explain => GroupReply.Refuse(request, CoordinatorError.GroupIdNotFound),
        GroupRequest.ReadProgress or GroupRequest.Steer => GroupReply.Refuse(request, CoordinatorError.GroupIdNotFound),
        ModernGroupRequest modern => modern.CreatesGroup ? null : modern.Refuse(CoordinatorError.GroupIdNotFound),
        GroupRequest.Describe => new GroupReply.Describe(CoordinatorError.None, GroupState.Dead, "", "", []),
        _ => throw new ArgumentOutOfRangeException(nameof(request), request, "Not a request to a group."),
    };

    /// <summary>How requests are answered while the group's partition is still being loaded, as Kafka does it.</summary>
    public static GroupReply ReplyWhileLoading(GroupRequest request) => request switch
    {
        // The member may well be in the group: it goes on, and is heard of again before its session ends.
        GroupRequest.Heartbeat => new GroupReply.Heartbeat(CoordinatorError.None),
        // Clients before Kafka 2.4 did not expect a loading coordinator here; joining again leads to the same.
        GroupRequest.Sync => GroupReply.Sync.Failed(CoordinatorError.RebalanceInProgress),
        _ => GroupReply.Refuse(request, CoordinatorError.CoordinatorLoadInProgress),
    };

    /// <summary>Returns the response of a group whose deletion is being written.</summary>
    internal static GroupReply ReplyWhileDeleting(GroupRequest request) => request switch
    {
        GroupRequest.Describe or GroupRequest.Delete or GroupRequest.DeleteOffsets or GroupRequest.FetchOffsets => ReplyTo(request)!,
        GroupRequest.ReadProgress or GroupRequest.Steer => ReplyTo(request)!,
        _ => GroupReply.Refuse(request, CoordinatorError.CoordinatorNotAvailable),
    };

    /// <summary>Whether an empty group id is allowed: only where groups of simple consumers are concerned, which once could be nameless.</summary>
    public static bool MayBeNameless(GroupRequest request) => request is
        GroupRequest.CommitOffsets or GroupRequest.FetchOffsets or GroupRequest.DeleteOffsets or GroupRequest.Describe or GroupRequest.Delete;
}
