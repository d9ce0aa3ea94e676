using System.Collections.Immutable;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Bootstrap;

/// <summary>A message that is sent only to nodes that have set <see cref="BootstrapAnswer.SupportsMembershipMessages"/>.</summary>
internal abstract record MembershipMessage;

/// <summary>Asks a voter whether the sender may down a member that it cannot reach.</summary>
/// <param name="SenderUid">The sender's incarnation.</param>
/// <param name="IsSenior">Whether the sender takes precedence over the subject if only their link is cut.</param>
internal sealed record DowningRequest(int SenderUid, UniqueAddress Subject, bool IsSenior) : MembershipMessage;

/// <summary>The response to a <see cref="DowningRequest"/>.</summary>
internal sealed record DowningResponse(UniqueAddress Subject, bool IsGranted) : MembershipMessage;

/// <summary>Asks a member which nodes the sender must reach before it joins.</summary>
internal sealed record MemberListRequest : MembershipMessage;

/// <summary>The response to a <see cref="MemberListRequest"/>. It is withheld while a member is unreachable.</summary>
internal sealed record UpMembers(NodeId From, ImmutableArray<(NodeId Node, Address Address)> Members) : MembershipMessage;

/// <summary>Reports that a node stays outside the cluster because it cannot reach some members.</summary>
internal sealed record JoinBlocked(NodeId From, ImmutableArray<NodeId> Unreachable) : MembershipMessage;

/// <summary>Asks a member which other members it misses. It needs <see cref="BootstrapAnswer.ReportsLinks"/>.</summary>
internal sealed record LinkQuery : MembershipMessage;

/// <summary>The response to a <see cref="LinkQuery"/>.</summary>
internal sealed record LinkReport(ImmutableArray<Address> Missed) : MembershipMessage;
