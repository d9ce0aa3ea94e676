using ActorBroker.Coordination.Explanations;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>A request to a group.</summary>
public abstract record GroupRequest : CoordinatorEvent.Request
{
    private protected GroupRequest(RequestToken token)
        : base(token)
    {
    }

    /// <summary>A consumer joins, or joins again.</summary>
    /// <param name="MemberId">Empty on the first join.</param>
    /// <param name="NewMemberUuid">The random part of the member id, should one be given out.</param>
    /// <param name="GroupInstanceId">The identity of a static member (KIP-345), else null.</param>
    /// <param name="RequireKnownMemberId">From version 4 a new member must come back with the id it is given (KIP-394).</param>
    /// <param name="SupportsSkippingAssignment">From version 9 a returning leader can be told not to assign (KIP-814).</param>
    /// <param name="Protocols">In the member's order of preference.</param>
    public sealed record Join(
        RequestToken Token,
        string MemberId,
        Guid NewMemberUuid,
        string? GroupInstanceId,
        bool RequireKnownMemberId,
        bool SupportsSkippingAssignment,
        string ClientId,
        string ClientHost,
        int SessionTimeoutMs,
        int RebalanceTimeoutMs,
        string ProtocolType,
        IReadOnlyList<GroupProtocol> Protocols) : GroupRequest(Token);

    /// <summary>A member asks for its assignment; the leader brings everybody's.</summary>
    /// <param name="ProtocolType">Checked when not null (version 5 and later).</param>
    /// <param name="ProtocolName">Checked when not null (version 5 and later).</param>
    public sealed record Sync(
        RequestToken Token,
        int GenerationId,
        string MemberId,
        string? GroupInstanceId,
        string? ProtocolType,
        string? ProtocolName,
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Assignments) : GroupRequest(Token);

    public sealed record Heartbeat(RequestToken Token, int GenerationId, string MemberId, string? GroupInstanceId) : GroupRequest(Token);

    /// <summary>A member leaves, or an administrator takes members out.</summary>
    public sealed record Leave(RequestToken Token, IReadOnlyList<MemberIdentity> Members) : GroupRequest(Token)
    {
        /// <summary>Of whoever asks; null where it is not known.</summary>
        public string? ClientId { get; init; }

        public string? ClientHost { get; init; }

        /// <summary>Why a member of this client goes. It leaves by itself when its own client names it alone, by the id that the group gave it; everybody else takes members out.</summary>
        internal RebalanceCause CauseFor(string clientId, string clientHost) =>
            Members is [{ MemberId.Length: > 0 }] && (ClientId is null || (ClientId == clientId && ClientHost == clientHost)) ? RebalanceCause.MemberLeft : RebalanceCause.MemberRemoved;
    }

    /// <summary>Commits offsets: of a member (generation and member id), or of a simple consumer or tool (generation -1, no member id).</summary>
    /// <param name="RetentionMs">Null for the broker's retention (versions 2 to 4 could ask for their own).</param>
    /// <param name="Transaction">The producer with whose transaction the offsets become true; null when they are at once.</param>
    public sealed record CommitOffsets(
        RequestToken Token,
        int GenerationId,
        string MemberId,
        string? GroupInstanceId,
        long? RetentionMs,
        IReadOnlyList<OffsetToCommit> Offsets,
        ProducerIdentity? Transaction = null) : GroupRequest(Token)
    {
        /// <summary>Whether the client's version of the request has a place for a member epoch (9 and later): without it, members that have one cannot commit.</summary>
        public bool KnowsMemberEpochs { get; init; }

        public override bool IsBoundedWrite => true;
    }

    /// <summary>Reads committed offsets.</summary>
    /// <param name="Partitions">Null for all.</param>
    /// <param name="RequireStable">Whether offsets that an open transaction may change are refused (KIP-447).</param>
    public sealed record FetchOffsets(RequestToken Token, IReadOnlyList<TopicPartition>? Partitions, bool RequireStable = false) : GroupRequest(Token)
    {
        /// <summary>The member that asks; null where it does not say.</summary>
        public string? MemberId { get; init; }

        /// <summary>Its epoch; -1 where it does not say.</summary>
        public int MemberEpoch { get; init; } = -1;

        /// <summary>Who asks for stable offsets goes on from them: an old one has records processed twice.</summary>
        public override bool MustBeCurrent => RequireStable;

        /// <summary>Gets whether a client sent the request. The node's own lag metrics may be stale.</summary>
        internal bool IsFromClient { get; init; }

        internal override bool ReturnsPosition => IsFromClient;
    }

    public sealed record DeleteOffsets(RequestToken Token, IReadOnlyList<TopicPartition> Partitions) : GroupRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    public sealed record Delete(RequestToken Token) : GroupRequest(Token)
    {
        public override bool IsBoundedWrite => true;
    }

    public sealed record Describe(RequestToken Token) : GroupRequest(Token);

    /// <summary>Asks why the group is as it is. It is a question of operators, not of Kafka's protocol.</summary>
    public sealed record Explain(RequestToken Token) : GroupRequest(Token);

    /// <summary>Reads what the node needs to judge the group's lag.</summary>
    internal sealed record ReadProgress(RequestToken Token) : GroupRequest(Token);

    /// <summary>Pauses, resumes or moves the group, or reads how far that has come.</summary>
    /// <param name="Partitions">For a step of a move, its partitions.</param>
    internal sealed record Steer(RequestToken Token, SteeringAction Action, PartitionSelection Partitions, PendingMove? Move = null)
        : GroupRequest(Token)
    {
        /// <summary>Gets the ids of the move's topics.</summary>
        public IReadOnlyDictionary<string, TopicId> TopicIds { get; init; } = new Dictionary<string, TopicId>();

        public override bool IsBoundedWrite => true;

        /// <summary>A replaced coordinator would report partitions as released, or a move as pending, when they are not.</summary>
        public override bool MustBeCurrent => true;
    }
}

/// <summary>An assignment protocol that a member offers (for consumers: an assignor), with its own opaque metadata.</summary>
public readonly record struct GroupProtocol(string Name, ReadOnlyMemory<byte> Metadata);

/// <summary>Who leaves: a member id, or only a static identity (an administrator removing it).</summary>
public readonly record struct MemberIdentity(string MemberId, string? GroupInstanceId);

/// <param name="CommitTimestampMs">Null for now (version 1 could state it).</param>
public readonly record struct OffsetToCommit(
    TopicPartition Partition, Offset Offset, LeaderEpoch LeaderEpoch, string? Metadata, long? CommitTimestampMs = null)
{
    /// <summary>Zero where the client knows the topic by its name only.</summary>
    public TopicId TopicId { get; init; }
}
