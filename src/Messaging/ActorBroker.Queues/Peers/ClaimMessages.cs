using System.Text.Json.Serialization;
using ActorBroker.Model;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Peers;

/// <summary>Asks a node to connect to a queue's leader, and sets the count to 1 if it has the client.</summary>
/// <param name="Client">Empty for any client of the queue.</param>
internal sealed record RecallClient(Guid Queue, Guid Client) : PeerMessage;

/// <summary>The first request on a channel: what a node has received from the queue, and not seen stored. It sets the claim.</summary>
/// <param name="Attempt">Orders the client's channels.</param>
/// <param name="Position">Identifies the log that the offsets refer to; null for a transient queue or a new client.</param>
internal sealed record ClaimDeliveries(
    Guid Client, int Node, long Attempt, LogPosition? Position, HolderClaim[] Holders, SettlementClaim[] Settlements, LockClaim[] Locks)
    : PeerMessage
{
    [JsonIgnore]
    public IEnumerable<long> Offsets => Holders.SelectMany(static holder => holder.Held)
        .Concat(Settlements.SelectMany(static settlement => settlement.Messages))
        .Select(static message => message.Offset).Concat(Locks.Select(static held => held.Offset));
}

/// <param name="Subscription">Null for a canceled consumer, and for a client that gets messages on request.</param>
/// <param name="SessionEndMs">The end of the consumer's session lock, if it has one.</param>
internal sealed record HolderClaim(Guid Holder, SubscribeConsumer? Subscription, long Rank, long SessionEndMs, ClaimedMessage[] Held);

/// <param name="WasSent">Whether an earlier leader may have acted on the settlement.</param>
internal sealed record SettlementClaim(Settlement Settlement, ClaimedMessage[] Messages, bool WasSent, FieldTable? Annotations = null);

/// <param name="Returns">The count with which the message was delivered.</param>
internal readonly record struct ClaimedMessage(
    [property: JsonPropertyName("o")] long Offset, [property: JsonPropertyName("n")] int Returns);

/// <summary>The lock of a Service Bus message.</summary>
/// <param name="Session">The consumer with the message's session; null for a timed lock.</param>
/// <param name="IsSettling">Whether the client will repeat a settlement that an earlier leader may have stored.</param>
internal readonly record struct LockClaim(Guid Token, long Offset, int Returns, long UntilMs, Guid? Session, bool IsSettling = false);

/// <param name="Position">Identifies the log for the client's next claim.</param>
/// <param name="Lost">The claimed offsets that the queue has taken back.</param>
/// <param name="Ranks">The new ranks of consumers that have lost their places.</param>
internal sealed record ClaimResult(LogPosition? Position, HashSet<long> Lost, Dictionary<Guid, long> Ranks);
