using System.Globalization;

namespace ActorBroker.Queues.Messages;

/// <summary>An immutable message. All queues that it is routed to share the instance, so its body must not be reused.</summary>
internal sealed record QueueMessage(string Exchange, string RoutingKey, MessageProperties Properties, ReadOnlyMemory<byte> Body)
{
    /// <summary>The bytes that a message costs in addition to its body and properties.</summary>
    public const int OverheadBytes = 200;

    /// <summary>Gets the routing keys of the BCC header, which consumers do not see and dead letters are routed by.</summary>
    public IReadOnlyList<string> HiddenKeys { get; init; } = [];

    /// <summary>Gets the topics that have fed the message into an exchange. It is not routed to them again.</summary>
    public IReadOnlyList<string> ViaTopics { get; init; } = [];

    /// <summary>Gets whether an earlier attempt may have stored the message too. It is then flagged as redelivered.</summary>
    public bool IsResent { get; init; }

    /// <summary>Gets the mark by which a later leader recognizes the message's request. It is stored, but not read back.</summary>
    public string? Receipt { get; init; }

    /// <summary>Gets whether the x-death header is the publisher's. The next death then starts a new history.</summary>
    public bool IsRepublished { get; init; }

    /// <summary>Gets the destination of a message that waits in a delay queue.</summary>
    public MessageSchedule? Schedule { get; init; }

    /// <summary>
    /// Gets the id by which a Service Bus entity recognizes a repeated send. It covers the following messages without
    /// one.
    /// </summary>
    public Guid? Origin { get; init; }

    /// <summary>Gets how often Service Bus entities have forwarded the message.</summary>
    public byte Hops { get; init; }

    /// <summary>Gets what the message stands for in a Service Bus entity; null for a new, active message.</summary>
    public BusNote? Note { get; init; }

    /// <summary>Gets an estimate of the memory that the message uses, for flow control.</summary>
    public int Footprint => OverheadBytes + Body.Length + (2 * RoutingKey.Length) + Properties.Footprint
        + SizeOf(HiddenKeys) + SizeOf(ViaTopics)
        + (2 * Schedule?.User?.Groups.Length ?? 0);

    private static int SizeOf(IReadOnlyList<string> names) => names.Count == 0 ? 0 : names.Sum(static name => 32 + (2 * name.Length));
}

/// <summary>The exchange that routes a delayed message when it is due.</summary>
internal sealed record MessageSchedule(string VirtualHost, string Exchange, long DueMs, long DelayMs)
{
    /// <summary>Gets the user that wrote to the exchange; null for a policy, and below services.version 1.</summary>
    public StoredUser? User { get; init; }

    /// <summary>Returns null if the fields are not those of a schedule.</summary>
    public static MessageSchedule? FromFields(object?[]? fields) => fields switch
    {
        [string host, string exchange, long dueMs, long delayMs] => new(host, exchange, dueMs, delayMs),
        [string host, string exchange, long dueMs, long delayMs, string principal, string groups, string address, bool hasAccount] =>
            new(host, exchange, dueMs, delayMs) { User = new(principal, groups, address) { HasAccount = hasAccount } },
        _ => null,
    };

    public object?[] ToFields() => User is { IsNode: false } user
        ? [VirtualHost, Exchange, DueMs, DelayMs, user.Principal, user.Groups, user.Address, user.HasAccount]
        : [VirtualHost, Exchange, DueMs, DelayMs];
}

/// <summary>The properties of AMQP 0-9-1 and 1.0; null where the publisher has set none.</summary>
internal sealed record MessageProperties
{
    public static MessageProperties None { get; } = new();

    public string? ContentType { get; init; }

    public string? ContentEncoding { get; init; }

    public FieldTable? Headers { get; init; }

    public byte? DeliveryMode { get; init; }

    public byte? Priority { get; init; }

    public string? CorrelationId { get; init; }

    public string? ReplyTo { get; init; }

    /// <summary>Gets the time to live in milliseconds, as decimal text.</summary>
    public string? Expiration { get; init; }

    public string? MessageId { get; init; }

    /// <summary>Gets the publisher's time in seconds since 1970.</summary>
    public long? Timestamp { get; init; }

    public string? Type { get; init; }

    public string? UserId { get; init; }

    public string? AppId { get; init; }

    public string? ClusterId { get; init; }

    public string? Subject { get; init; }

    public string? To { get; init; }

    /// <summary>Gets AMQP 1.0's group id, which is Service Bus's session id.</summary>
    public string? GroupId { get; init; }

    public string? ReplyToGroupId { get; init; }

    /// <summary>Gets the time at which Service Bus makes the message active, in milliseconds since 1970.</summary>
    public long? ScheduledMs { get; init; }

    /// <summary>Gets the path of the entity that has forwarded the message as its dead letter.</summary>
    public string? DeadLetterSource { get; init; }

    /// <summary>Gets the parts of an AMQP 1.0 message that have no other place, in that protocol's encoding.</summary>
    public byte[]? Sections { get; init; }

    /// <summary>Gets the time to live in milliseconds; null if <see cref="Expiration"/> is missing or invalid.</summary>
    public long? TtlMs => ParseTtl(Expiration);

    public int Footprint => SizeOf(Headers) + SizeOf(ContentType) + SizeOf(ContentEncoding) + SizeOf(CorrelationId) + SizeOf(ReplyTo)
        + SizeOf(MessageId) + SizeOf(Type) + SizeOf(UserId) + SizeOf(AppId) + SizeOf(ClusterId)
        + SizeOf(Subject) + SizeOf(To) + SizeOf(GroupId) + SizeOf(ReplyToGroupId) + SizeOf(Sections);

    /// <summary>Returns the properties with a header added or replaced.</summary>
    public MessageProperties WithHeader(string name, object? value) =>
        this with { Headers = (Headers ?? FieldTable.Empty).With(name, value) };

    /// <summary>Accepts up to ten years, as RabbitMQ does.</summary>
    public static long? ParseTtl(string? text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var ms) && ms is >= 0 and <= 315_360_000_000
            ? ms
            : null;

    private static int SizeOf(object? value) => value switch
    {
        null => 0,
        string text => 24 + (2 * text.Length),
        TypedText typed => 32 + SizeOf(typed.Text),
        byte[] bytes => 24 + bytes.Length,
        FieldTable table => table.Fields.Sum(static field => 16 + SizeOf(field.Key) + SizeOf(field.Value)),
        object?[] items => items.Sum(static item => 8 + SizeOf(item)),
        _ => 24,
    };
}

/// <summary>What a queue must know about a message to order, count and expire it.</summary>
/// <param name="Size">The size of the body.</param>
/// <param name="TtlMs">The message's own time to live.</param>
internal readonly record struct MessageFacts(long Offset, int Size, byte Priority, long EnqueuedMs, long? TtlMs)
{
    public static MessageFacts Of(QueueMessage message, long offset, long enqueuedMs) =>
        new(offset, message.Body.Length, message.Properties.Priority ?? 0, enqueuedMs, message.Properties.TtlMs);
}
