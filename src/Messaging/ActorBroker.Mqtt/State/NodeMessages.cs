using System.Text.Json.Serialization;
using ActorBroker.Mqtt.Logs;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.State;

/// <summary>One direction of an ordered connection between two engines, which may be on the same node.</summary>
internal interface INodeChannel
{
    /// <summary>Never calls back before it returns. After <see cref="LinkClosed"/>, which a failure also sends, nothing follows.</summary>
    void Send(NodeMessage message);
}

[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
[JsonDerivedType(typeof(LinkClosed), "closed")]
[JsonDerivedType(typeof(LinkPing), "ping")]
[JsonDerivedType(typeof(NodeHello), "hello")]
[JsonDerivedType(typeof(StreamList), "streams")]
[JsonDerivedType(typeof(ClaimSession), "claim")]
[JsonDerivedType(typeof(SessionClaimed), "claimed")]
[JsonDerivedType(typeof(ClaimRefused), "refused")]
[JsonDerivedType(typeof(UpdateSession), "update")]
[JsonDerivedType(typeof(SessionUpdated), "updated")]
[JsonDerivedType(typeof(EvictConnection), "evict")]
[JsonDerivedType(typeof(AssignMessages), "assign")]
[JsonDerivedType(typeof(WaitingReport), "waiting")]
[JsonDerivedType(typeof(CopiedOffsets), "copied")]
[JsonDerivedType(typeof(LocateCopy), "locate")]
[JsonDerivedType(typeof(CopyLocated), "located")]
[JsonDerivedType(typeof(OperatorRequest), "request")]
[JsonDerivedType(typeof(OperatorReply), "reply")]
internal abstract record NodeMessage;

internal sealed record LinkClosed : NodeMessage;

/// <summary>Replaces a received message that this node does not understand. It is never sent.</summary>
/// <param name="Connection">The connection that the message was about; 0 for none.</param>
internal sealed record UnknownMessage(long Connection, string Reason) : NodeMessage;

/// <summary>A node's heartbeat, which the coordinator returns.</summary>
/// <param name="Diverged">See <see cref="MessageTail.Diverged"/>.</param>
internal sealed record LinkPing(StreamMark[]? Diverged = null) : NodeMessage;

/// <summary>A node's first message to a coordinator, after which it repeats its unanswered requests.</summary>
/// <param name="Topics">The Kafka topics of the node's rules.</param>
/// <param name="Held">The connections whose claims have succeeded, and whose ends are not yet stored.</param>
/// <param name="Claiming">The connections whose claims are unanswered.</param>
internal sealed record NodeHello(int Node, long Run, string[] Topics, long[] Held, long[] Claiming) : NodeMessage;

internal sealed record StreamList(LogStream[] Streams) : NodeMessage;

/// <summary>A message about one connection, which has at most one unanswered request.</summary>
internal abstract record ConnectionMessage(long Connection) : NodeMessage;

/// <param name="AgeMs">How long ago the CONNECT packet arrived.</param>
internal sealed record ClaimSession(long Connection, string ClientId, bool IsClean, SessionTerms Terms, long AgeMs)
    : ConnectionMessage(Connection)
{
    /// <summary>Gets whether an earlier attempt may have succeeded.</summary>
    public bool IsRepeat { get; init; }
}

/// <param name="From">The offsets from which the node must find the session's messages itself. The backlog has the earlier ones.</param>
internal sealed record SessionClaimed(
    long Connection, bool IsResumed, MqttSubscription[]? Subscriptions, SessionProgress Progress, BacklogRange[]? Backlog, long[]? From)
    : ConnectionMessage(Connection);

internal sealed record ClaimRefused(long Connection, byte Code, string Reason) : ConnectionMessage(Connection);

/// <param name="Subscriptions">Null if they are unchanged.</param>
/// <param name="Progress">Null if it is unchanged.</param>
/// <param name="End">Null while the connection is open.</param>
internal sealed record UpdateSession(
    long Connection, string ClientId, MqttSubscription[]? Subscriptions, SessionProgress? Progress, ConnectionEnd? End)
    : ConnectionMessage(Connection);

internal sealed record ConnectionEnd(bool PublishesWill, uint ExpirySeconds);

/// <param name="IsStored">False if the connection has lost its session.</param>
internal sealed record SessionUpdated(long Connection, bool IsStored) : ConnectionMessage(Connection);

internal sealed record EvictConnection(long Connection, byte Code, string Reason) : ConnectionMessage(Connection);

/// <summary>Stored assignments, in order. They are repeated after each <see cref="NodeHello"/>.</summary>
internal sealed record AssignMessages(long Connection, SharedAssignment[] Assignments) : ConnectionMessage(Connection);

/// <summary>What a node still needs of the logs, apart from the backlogs that the coordinator maintains.</summary>
/// <param name="Positions">The offsets below which the node had routed every record before it listed the filters.</param>
internal sealed record WaitingReport(long[] Positions, WaitingFilter[] Filters) : NodeMessage;

/// <summary>A range in which clean sessions wait for the messages that match a filter.</summary>
internal sealed record WaitingFilter(string Filter, int Stream, long First, long End);

/// <summary>The response to a <see cref="WaitingReport"/>: the offsets below which every waiting message has a copy.</summary>
internal sealed record CopiedOffsets(long[] Offsets) : NodeMessage;

/// <param name="Connection">A number that no connection has.</param>
internal sealed record LocateCopy(long Connection, StreamOffset At) : ConnectionMessage(Connection);

internal sealed record CopyLocated(long Connection, CopyLocation Location) : ConnectionMessage(Connection);
