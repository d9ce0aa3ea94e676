using ActorBroker.Coordination.Explanations;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>The answer to a <see cref="GroupRequest"/>.</summary>
public abstract record GroupReply
{
    private protected GroupReply()
    {
    }

    /// <param name="Members">Filled for the leader only, who assigns.</param>
    /// <param name="SkipAssignment">The returning static leader must not assign again (KIP-814).</param>
    public sealed record Join(
        CoordinatorError Error,
        string MemberId,
        int GenerationId,
        string? ProtocolType,
        string? ProtocolName,
        string LeaderId,
        bool SkipAssignment,
        IReadOnlyList<JoinedMember> Members) : GroupReply
    {
        public static Join Failed(string memberId, CoordinatorError error) => new(error, memberId, -1, null, null, "", false, []);
    }

    public sealed record Sync(CoordinatorError Error, string? ProtocolType, string? ProtocolName, ReadOnlyMemory<byte> Assignment) : GroupReply
    {
        public static Sync Failed(CoordinatorError error) => new(error, null, null, default);
    }

    public sealed record Heartbeat(CoordinatorError Error) : GroupReply;

    public sealed record Leave(CoordinatorError Error, IReadOnlyList<LeftMember> Members) : GroupReply;

    /// <param name="Errors">In the order of the request's partitions.</param>
    public sealed record CommitOffsets(IReadOnlyList<CoordinatorError> Errors) : GroupReply
    {
        /// <summary>Gets the offsets that a commit from outside the group has replaced, in the same order; null for a member's.</summary>
        internal IReadOnlyList<Offset>? Replaced { get; init; }
    }

    /// <param name="Offsets">In the order of the request's partitions; for all, sorted by topic and partition.</param>
    public sealed record FetchOffsets(CoordinatorError Error, IReadOnlyList<FetchedOffset> Offsets) : GroupReply;

    /// <param name="Errors">In the order of the request's partitions.</param>
    public sealed record DeleteOffsets(CoordinatorError Error, IReadOnlyList<CoordinatorError> Errors) : GroupReply;

    public sealed record Delete(CoordinatorError Error) : GroupReply;

    /// <param name="Protocol">The chosen protocol when stable, else empty.</param>
    public sealed record Describe(
        CoordinatorError Error, GroupState State, string ProtocolType, string Protocol, IReadOnlyList<DescribedMember> Members) : GroupReply;

    /// <param name="Explanation">Null where there is an error.</param>
    public sealed record Explain(CoordinatorError Error, GroupExplanation? Explanation) : GroupReply;

    /// <param name="Rebalances">The last ones, newest first.</param>
    internal sealed record Progress(
        CoordinatorError Error, GroupType Type, GroupState State, IReadOnlyList<OffsetProgress> Offsets,
        IReadOnlyList<PastRebalance> Rebalances) : GroupReply
    {
        /// <summary>Gets the topics for which the members are expected to commit offsets.</summary>
        public IReadOnlyList<string> Topics { get; init; } = [];

        public GroupSteering? Steering { get; init; }
    }

    /// <param name="Status">Null if the request has not reached the group.</param>
    internal sealed record Steered(CoordinatorError Error, string? Message = null, SteeringStatus? Status = null) : GroupReply
    {
        /// <summary>Gets whether the request has changed the stored state.</summary>
        public bool IsChanged { get; init; }
    }

    /// <param name="IsSubscribed">Whether a member reads the topic.</param>
    internal sealed record OffsetProgress(TopicPartition Partition, Offset Offset, bool IsSubscribed, long CommittedMs);

    /// <summary>The reply that refuses a request as a whole.</summary>
    public static GroupReply Refuse(GroupRequest request, CoordinatorError error) => request switch
    {
        GroupRequest.Join join => Join.Failed(join.MemberId, error),
        GroupRequest.Sync => Sync.Failed(error),
        GroupRequest.Heartbeat => new Heartbeat(error),
        GroupRequest.Leave => new Leave(error, []),
        GroupRequest.CommitOffsets commit => new CommitOffsets([.. commit.Offsets.Select(_ => error)]),
        GroupRequest.FetchOffsets => new FetchOffsets(error, []),
        GroupRequest.DeleteOffsets => new DeleteOffsets(error, []),
        GroupRequest.Delete => new Delete(error),
        GroupRequest.Describe => new Describe(error, GroupState.Dead, "", "", []),
        GroupRequest.Explain => new Explain(error, null),
        GroupRequest.ReadProgress => new Progress(error, GroupType.Classic, GroupState.Dead, [], []),
        GroupRequest.Steer => new Steered(error),
        ModernGroupRequest modern => modern.Refuse(error),
        _ => throw new ArgumentOutOfRangeException(nameof(request), request, "Not a request to a group."),
    };

    /// <summary>How a reply reads that was promised for records that were not written.</summary>
    internal static GroupReply WhenNotWritten(GroupReply promised, WriteOutcome outcome) => promised switch
    {
        CommitOffsets commit => new CommitOffsets([.. commit.Errors.Select(error => error == CoordinatorError.None ? outcome.ForOffsets() : error)]),
        DeleteOffsets => new DeleteOffsets(outcome.ForOffsets(), []),
        Delete => new Delete(outcome.ForOffsets()),
        Steered => new Steered(outcome.ForOffsets()),
        Leave leave => leave with { Error = outcome.ForDepartures() },
        Join join => Join.Failed(join.MemberId, outcome.ForMembers()),
        Sync => Sync.Failed(outcome.ForMembers()),
        Heartbeat => new Heartbeat(outcome.ForMembers()),
        ModernGroupReply modern => modern.Refuse(outcome.ForDepartures()),
        _ => throw new ArgumentOutOfRangeException(nameof(promised), promised, "This reply does not depend on a write."),
    };
}

public readonly record struct JoinedMember(string MemberId, string? GroupInstanceId, ReadOnlyMemory<byte> Metadata);

public readonly record struct LeftMember(string MemberId, string? GroupInstanceId, CoordinatorError Error);

/// <param name="Offset">Unknown (-1) when nothing is committed.</param>
/// <param name="Error">None, or <see cref="CoordinatorError.UnstableOffset"/>.</param>
public readonly record struct FetchedOffset(
    TopicPartition Partition, Offset Offset, LeaderEpoch LeaderEpoch, string Metadata, CoordinatorError Error = CoordinatorError.None)
{
    /// <summary>Of the topic for which it was committed; zero when that is not known.</summary>
    public TopicId TopicId { get; init; }
}

public readonly record struct DescribedMember(
    string MemberId, string? GroupInstanceId, string ClientId, string ClientHost, ReadOnlyMemory<byte> Metadata, ReadOnlyMemory<byte> Assignment);
