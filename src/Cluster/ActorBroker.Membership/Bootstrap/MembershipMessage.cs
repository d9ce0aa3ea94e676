using System.Collections.Immutable;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>One run of a node's actor system. Its uid has 32 bits in Akka.NET 1.5, and 64 bits from 1.6.</summary>
internal readonly record struct Incarnation(Address Address, long Uid)
{
    public static implicit operator Incarnation(UniqueAddress node) => new(node.Address, node.Uid);
}

/// <summary>A message that is sent only to nodes that have set <c>BootstrapAnswer.SupportsMembershipMessages</c>.</summary>
internal abstract record MembershipMessage;

/// <summary>Asks a voter whether the sender may down a member that it cannot reach.</summary>
/// <param name="SenderUid">The sender's incarnation.</param>
/// <param name="IsSenior">Whether the sender takes precedence over the subject if only their link is cut.</param>
/// <param name="IsHearsay">Whether the sender reaches the subject, and only other nodes miss it.</param>
internal sealed record DowningRequest(long SenderUid, Incarnation Subject, bool IsSenior, bool IsHearsay = false) : MembershipMessage;

/// <summary>The response to a <see cref="DowningRequest"/>.</summary>
internal sealed record DowningResponse(Incarnation Subject, bool IsGranted) : MembershipMessage;

/// <summary>Asks a member which nodes the sender must reach before it joins.</summary>
internal sealed record MemberListRequest : MembershipMessage;

/// <summary>The response to a <see cref="MemberListRequest"/>. It is withheld while a member is unreachable.</summary>
internal sealed record UpMembers(NodeId From, ImmutableArray<(NodeId Node, Address Address)> Members) : MembershipMessage;

/// <summary>Reports that a node stays outside the cluster because it cannot reach some members.</summary>
internal sealed record JoinBlocked(NodeId From, ImmutableArray<NodeId> Unreachable) : MembershipMessage;

/// <summary>Asks a member which other members it misses. It needs <c>BootstrapAnswer.ReportsLinks</c>.</summary>
internal sealed record LinkQuery : MembershipMessage;

/// <summary>The response to a <see cref="LinkQuery"/>.</summary>
internal sealed record LinkReport(ImmutableArray<Address> Missed) : MembershipMessage;
