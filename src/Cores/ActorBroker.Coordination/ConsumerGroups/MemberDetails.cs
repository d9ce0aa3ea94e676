using System.Collections.Immutable;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>What a member of a consumer group says of itself, and to what it subscribes.</summary>
/// <param name="InstanceId">Set for static members.</param>
/// <param name="TopicNames">Sorted, each once.</param>
/// <param name="TopicExpression">A regular expression; null or empty for none.</param>
/// <param name="RebalanceTimeoutMs">How long it may take to give up partitions; -1 until it said so.</param>
/// <param name="ServerAssignor">The assignor that it wants; null when it does not mind.</param>
/// <param name="Classic">For a member that speaks the classic protocol (JoinGroup); null for the others.</param>
public sealed record MemberDetails(
    string? InstanceId, string? RackId, string ClientId, string ClientHost, ImmutableArray<string> TopicNames, string? TopicExpression, int RebalanceTimeoutMs, string? ServerAssignor,
    ClassicMember? Classic)
{
    public static MemberDetails None { get; } = new(null, null, "", "", [], null, -1, null, null);

    public bool HasExpression => !string.IsNullOrEmpty(TopicExpression);

    public static ImmutableArray<string> Sorted(IEnumerable<string> names) => [.. names.Distinct().Order(StringComparer.Ordinal)];

    public bool Equals(MemberDetails? other) => other is not null
        && (InstanceId, RackId, ClientId, ClientHost, TopicExpression, RebalanceTimeoutMs, ServerAssignor)
            == (other.InstanceId, other.RackId, other.ClientId, other.ClientHost, other.TopicExpression, other.RebalanceTimeoutMs, other.ServerAssignor)
        && TopicNames.AsSpan().SequenceEqual(other.TopicNames.AsSpan()) && Equals(Classic, other.Classic);

    public override int GetHashCode() => HashCode.Combine(InstanceId, ClientId, ClientHost, TopicNames.Length, TopicExpression);
}

/// <summary>What is kept of a member that speaks the classic protocol, so that the group can become a classic one again.</summary>
/// <param name="Protocols">In its order of preference.</param>
public sealed record ClassicMember(int SessionTimeoutMs, ImmutableArray<GroupProtocol> Protocols)
{
    /// <summary>The names of those that all members offer, as the first one prefers them.</summary>
    internal static IEnumerable<string> CommonProtocols(IReadOnlyCollection<ClassicMember> members) =>
        members.Select(static member => member.Protocols.Select(static protocol => protocol.Name)).Aggregate(static (common, names) => common.Intersect(names));

    public bool Equals(ClassicMember? other) => other is not null && SessionTimeoutMs == other.SessionTimeoutMs && Protocols.Length == other.Protocols.Length
        && Protocols.Zip(other.Protocols).All(static pair => pair.First.Name == pair.Second.Name && pair.First.Metadata.Span.SequenceEqual(pair.Second.Metadata.Span));

    public override int GetHashCode() => HashCode.Combine(SessionTimeoutMs, Protocols.Length);
}
