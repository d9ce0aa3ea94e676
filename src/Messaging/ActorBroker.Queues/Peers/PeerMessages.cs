using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Model;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Queues.Peers;

/// <summary>What the queue services exchange, within a node and between nodes. See docs/formats/queues.md.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(PeerHello), "hello")]
[JsonDerivedType(typeof(PeerReply), "reply")]
[JsonDerivedType(typeof(ChannelEnded), "ended")]
[JsonDerivedType(typeof(ChangeTopology), "change")]
[JsonDerivedType(typeof(SyncTopology), "sync")]
[JsonDerivedType(typeof(DeliverReply), "reply-to")]
[JsonDerivedType(typeof(ListQueueStats), "stats")]
[JsonDerivedType(typeof(ListClients), "clients")]
[JsonDerivedType(typeof(DisconnectClient), "disconnect")]
[JsonDerivedType(typeof(OpenQueue), "open")]
[JsonDerivedType(typeof(QueueOpened), "opened")]
[JsonDerivedType(typeof(RecallClient), "recall")]
[JsonDerivedType(typeof(ClaimDeliveries), "claim")]
[JsonDerivedType(typeof(PublishMessages), "publish")]
[JsonDerivedType(typeof(SubscribeConsumer), "subscribe")]
[JsonDerivedType(typeof(GrantCredit), "grant")]
[JsonDerivedType(typeof(DeliverMessages), "deliver")]
[JsonDerivedType(typeof(SettleMessages), "settle")]
[JsonDerivedType(typeof(CancelConsumer), "cancel")]
[JsonDerivedType(typeof(GetMessages), "get")]
[JsonDerivedType(typeof(AwaitMessages), "await")]
[JsonDerivedType(typeof(PeekMessages), "peek")]
[JsonDerivedType(typeof(DescribeQueue), "describe")]
[JsonDerivedType(typeof(PurgeQueue), "purge")]
[JsonDerivedType(typeof(RetireQueue), "retire")]
[JsonDerivedType(typeof(DrainConsumer), "drain")]
[JsonDerivedType(typeof(ConsumerEnded), "consumer-ended")]
[JsonDerivedType(typeof(SendToEntity), "bus-send")]
[JsonDerivedType(typeof(ReserveSequences), "bus-reserve")]
[JsonDerivedType(typeof(ChangeEntity), "bus-change")]
[JsonDerivedType(typeof(RenewLocks), "bus-renew")]
[JsonDerivedType(typeof(BrowseEntity), "bus-peek")]
[JsonDerivedType(typeof(ReceiveDeferred), "bus-deferred")]
[JsonDerivedType(typeof(DeleteOldMessages), "bus-delete")]
[JsonDerivedType(typeof(ReplayDeadLetters), "bus-replay")]
[JsonDerivedType(typeof(RenewSession), "bus-session")]
[JsonDerivedType(typeof(GetSessionState), "bus-state")]
[JsonDerivedType(typeof(ListSessions), "bus-sessions")]
[JsonDerivedType(typeof(ClaimPartition), "hub-claim")]
[JsonDerivedType(typeof(PartitionClaimed), "hub-claimed")]
internal abstract record PeerMessage
{
    /// <summary>Gets the number that matches a reply to its request on a queue's channel; 0 if no reply is wanted.</summary>
    public long Id { get; init; }

    /// <summary>Gets the messages, which follow the JSON as a record batch.</summary>
    [JsonIgnore]
    public IReadOnlyList<QueueMessage> Messages { get => field ?? []; init; }
}

/// <summary>One direction of a channel. Messages arrive in order, and sending does not block.</summary>
internal interface IPeerPort
{
    void Send(PeerMessage message);
}

internal sealed record PeerHello(int Node) : PeerMessage;

/// <param name="IsLost">Whether the other end is unreachable or has restarted.</param>
internal sealed record ChannelEnded(string Reason, bool IsLost = false) : PeerMessage;

/// <summary>The response to any request. Each request's summary names the members that it sets.</summary>
internal sealed record PeerReply : PeerMessage
{
    public QueueError? Error { get; init; }

    public string? Reason { get; init; }

    public long Count { get; init; }

    /// <summary>Gets whether the queue has stopped, and must be deleted.</summary>
    public bool IsRetired { get; init; }

    /// <summary>Gets the end of the committed log after a publish with a tag.</summary>
    public long? End { get; init; }

    public int[]? Overflowed { get; init; }

    /// <summary>Gets why messages are invalid, by index. <see cref="Overflowed"/> lists them too, so that no node confirms them.</summary>
    public Dictionary<int, string>? Invalid { get; init; }

    public DeliveryNote[]? Notes { get; init; }

    public QueueStats[]? Stats { get; init; }

    /// <summary>Gets the queues without statistics that may have messages.</summary>
    public Guid[]? Uncounted { get; init; }

    /// <summary>Gets the first position of a stream's consumer.</summary>
    public LogPosition? Next { get; init; }

    public ClientSummary[]? Clients { get; init; }

    public SyncTopology? Position { get; init; }

    public ClaimResult? Claim { get; init; }

    public long[]? Sequences { get; init; }

    /// <summary>Gets the indexes of the locks that have been lost.</summary>
    public int[]? LostLocks { get; init; }

    public long? LockedUntilMs { get; init; }

    public string[]? SessionIds { get; init; }

    public static PeerReply Failed(QueueError error, string reason) => new() { Error = error, Reason = reason };

    public static PeerReply Failed(QueueException error) => Failed(error.Kind, error.Message);

    public PeerReply ThrowIfFailed() => Error is { } error ? throw new QueueException(error, Reason ?? "") : this;
}

/// <summary>Goes to the leader of the state topic, and sets the position.</summary>
internal sealed record ChangeTopology(TopologyChange Change) : PeerMessage;

/// <summary>Completes when the node routes by the state up to a position.</summary>
internal sealed record SyncTopology(LogTerm Term, long Position) : PeerMessage;

/// <summary>Passes messages to a direct reply-to consumer, and sets the count to 1 if that exists.</summary>
internal sealed record DeliverReply(string Address) : PeerMessage;

/// <summary>Sets the statistics of the queues that are active on the node.</summary>
/// <param name="Queue">The only queue that is wanted. Release 0.5.0 ignores it.</param>
internal sealed record ListQueueStats(Guid? Queue = null) : PeerMessage;

/// <summary>Sets the node's clients.</summary>
internal sealed record ListClients : PeerMessage;

/// <summary>Sets the count to 1 if the node has the client.</summary>
internal sealed record DisconnectClient(string Name, string Reason) : PeerMessage;

/// <summary>Opens a channel to a queue. After its end, the client must claim its unsettled messages, or they return.</summary>
internal sealed record OpenQueue(EntityName Name, Guid Queue) : PeerMessage;

/// <param name="AcceptsClaims">Whether the leader understands <see cref="ClaimDeliveries"/>.</param>
/// <param name="End">The end of the committed log, if the leader stores receipts for publishes.</param>
internal sealed record QueueOpened(bool AcceptsClaims = false, long? End = null) : PeerMessage;

/// <summary>Completes when the messages are stored, and sets the indexes of those that a full queue has rejected.</summary>
/// <param name="Tag">Identifies all attempts of the request; null if the leader stores no receipts.</param>
/// <param name="Since">For a repeated request, the lowest offset at which an earlier attempt can have been stored.</param>
internal sealed record PublishMessages(string? Tag = null, long? Since = null) : PeerMessage
{
    /// <summary>Gets the principal whose max_stored_bytes a delay queue applies; null for messages that are already accepted.</summary>
    public string? Publisher { get; init; }

    /// <summary>Returns the request for a queue that may already have its messages.</summary>
    public PublishMessages AsResent() =>
        this with { Since = null, Messages = [.. Messages.Select(static message => message with { IsResent = true })] };
}

/// <summary>For a session's consumer, completes when the session is locked, and sets its id and the end of its lock.</summary>
/// <remarks>A queue sets the count to the consumer's rank.</remarks>
internal sealed record SubscribeConsumer(Guid Holder, ConsumerTraits Traits, long Credit, long Bytes) : PeerMessage;

internal sealed record GrantCredit(Guid Holder, long Credit, long Bytes) : PeerMessage;

internal sealed record DeliverMessages(Guid Holder, DeliveryNote[] Notes) : PeerMessage
{
    /// <summary>Gets the position of a stream's consumer after these messages.</summary>
    public LogPosition? Next { get; init; }
}

/// <summary>Withdraws a consumer's credit for messages, and completes after the deliveries that were possible with it.</summary>
internal sealed record DrainConsumer(Guid Holder) : PeerMessage;

/// <summary>Reports that the queue has ended a consumer.</summary>
internal sealed record ConsumerEnded(Guid Holder, QueueError Error, string Reason) : PeerMessage;

/// <summary>Completes when the result is stored, and sets the count to the number of messages that the holder had.</summary>
/// <param name="Grant">Credit that takes effect in the same step.</param>
internal sealed record SettleMessages(Guid Holder, long[] Offsets, Settlement Settlement, GrantCredit? Grant = null) : PeerMessage
{
    /// <summary>Gets the <see cref="EntryAnnotations"/> for each of the messages; null for none.</summary>
    public FieldTable? Annotations { get; init; }
}

/// <param name="Releases">Whether the holder's messages are requeued. The request then completes when its settlements are stored.</param>
internal sealed record CancelConsumer(Guid Holder, bool Releases) : PeerMessage;

/// <summary>Sets the messages and their notes, and the count to the number of ready messages that remain.</summary>
/// <param name="IsContiguous">Whether to stop before a message that does not have the next offset.</param>
internal sealed record GetMessages(Guid Holder, bool IsAutoAck, int MaxCount, int MaxBytes, bool IsContiguous) : PeerMessage;

/// <summary>Completes when the queue has a message to hand out.</summary>
internal sealed record AwaitMessages : PeerMessage;

/// <summary>Sets the first ready messages and their notes, and the count, without changing the queue.</summary>
internal sealed record PeekMessages(int MaxCount) : PeerMessage;

/// <summary>Sets the queue's statistics.</summary>
/// <param name="IsUse">Whether the request restarts the time of x-expires.</param>
/// <param name="MayEstimate">Whether a Service Bus entity replies before it knows its exact counts.</param>
internal sealed record DescribeQueue(bool IsUse, bool MayEstimate = false) : PeerMessage;

/// <summary>Sets the count to the number of purged messages.</summary>
internal sealed record PurgeQueue : PeerMessage;

/// <summary>Stops the queue before its deletion, and sets the count to the number of its ready messages.</summary>
internal sealed record RetireQueue(bool IfUnused, bool IfEmpty) : PeerMessage;

/// <param name="Returns">How often consumers have returned the message.</param>
/// <param name="Bytes">What the delivery has used of the consumer's byte credit.</param>
/// <param name="Bus">Null unless the queue is a Service Bus entity.</param>
internal readonly record struct DeliveryNote(
    [property: JsonPropertyName("o")] long Offset,
    [property: JsonPropertyName("n")] int Returns,
    [property: JsonPropertyName("r")] bool IsRedelivered,
    [property: JsonPropertyName("b")] int Bytes,
    [property: JsonPropertyName("s")] BusDelivery? Bus = null);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(PeerMessage))]
internal sealed partial class QueuePeerJson : JsonSerializerContext;
