using System.Globalization;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using Amqp;

namespace ActorBroker.Azure.Messages;

/// <summary>Turns an AMQP 1.0 message into the message that all protocols share. See docs/reference/amqp-1.0.md.</summary>
/// <remarks>
/// What has no field there is kept in <see cref="MessageProperties.Sections"/>, which is itself a message. Its body only marks the kind of
/// the real body: an empty string or binary value for such a value, and an empty sequence for a body that is kept encoded.
/// </remarks>
internal static class SectionDecoder
{
    /// <summary>The message format of Azure's batches, in which each data section is a whole message.</summary>
    public const uint BatchFormat = 0x80013700;

    public const int MaxBatchMessages = 100_000;

    /// <summary>The maximum size of everything in a message apart from its body.</summary>
    public const int MaxMetadataBytes = 256 * 1024;

    private const byte Persistent = 2;

    [ThreadStatic]
    private static ByteBuffer? scratch;

    /// <summary>Decodes a message, or the messages of a batch.</summary>
    /// <param name="defaultKey">
    /// The routing key that a queue's consumers take for a missing partition key. It is null for a hub, which accepts keys of any length,
    /// and where the key of a batch applies to all its messages. It is empty for an exchange, whose address has the key.
    /// </param>
    /// <param name="keepsTexts">Whether to keep the texts that <see cref="SenderFields.Import"/> changes, or could be mistaken for.</param>
    /// <exception cref="ConditionException">The payload is malformed, or exceeds a limit.</exception>
    public static IReadOnlyList<QueueMessage> DecodeTransfer(ReadOnlySpan<byte> payload, uint format, string? defaultKey, bool keepsTexts)
    {
        if (format == 0)
        {
            return [Decode(payload, defaultKey, keepsTexts)];
        }

        var batch = format == BatchFormat
            ? MessageSections.Split(payload)
            : throw ConditionException.Unsupported($"The message format 0x{format:x} is not supported.");
        if (batch.BodyKind != SectionKind.Data)
        {
            throw ConditionException.Malformed("The body of a batch must be one or more data sections.");
        }

        var key = defaultKey is null ? batch.Annotations.Find(AnnotationNames.PartitionKey).Text : null;
        List<QueueMessage> messages = [];
        for (var sections = new ValueCursor(batch.Body); !sections.IsEnd;)
        {
            var parts = sections.Next().Items;
            parts.Next();
            var message = messages.Count < MaxBatchMessages
                ? Decode(parts.Next().Content, defaultKey, keepsTexts)
                : throw new ConditionException(
                Conditions.MessageSizeExceeded, $"A batch can have at most {MaxBatchMessages} messages.", 403);
            messages.Add(key is null || key == message.RoutingKey ? message : message with { RoutingKey = key });
        }

        return messages;
    }

    /// <inheritdoc cref="DecodeTransfer"/>
    public static QueueMessage Decode(ReadOnlySpan<byte> payload, string? defaultKey, bool keepsTexts = false)
    {
        var sections = MessageSections.Split(payload);
        if (payload.Length - sections.Body.Length > MaxMetadataBytes)
        {
            throw MetadataTooLarge(payload.Length - sections.Body.Length);
        }

        var rest = TypeCodec.Reuse(ref scratch);
        KeepMap(rest, SectionKind.DeliveryAnnotations, sections.DeliveryAnnotations);
        var (key, scheduledMs) = ReadAnnotations(rest, sections.Annotations, defaultKey);
        var fields = ReadProperties(rest, sections.Properties, keepsTexts, out var lifetimeMs);
        var body = ReadBody(rest, sections);
        KeepMap(rest, SectionKind.Footer, sections.Footer);

        var header = sections.Header.Items;
        var (isDurable, priority, ttlMs) = (header.Next().IsTrue, header.Next().Unsigned, (long?)(uint?)header.Next().Unsigned);

        // Java's SDK reads a missing time to live as 0, and sends that along when it resends a message.
        ttlMs = ttlMs == 0 ? null : ttlMs;

        // The header holds 49 days. Azure's SDKs express more by the creation and expiry times.
        var expiration = (ttlMs == uint.MaxValue && lifetimeMs > ttlMs ? lifetimeMs : ttlMs)?.ToString(CultureInfo.InvariantCulture);
        var properties = fields with
        {
            Headers = FieldValues.ReadTable(sections.ApplicationProperties),
            DeliveryMode = isDurable ? Persistent : null,
            Priority = (byte?)priority,
            Expiration = expiration is null || MessageProperties.ParseTtl(expiration) is null ? null : expiration,
            ScheduledMs = scheduledMs,
            Sections = rest.Length == 0 ? null : rest.Written().ToArray(),
        };
        return new("", key, properties, body);
    }

    public static ConditionException MetadataTooLarge(int bytes) => new(
        Conditions.MessageSizeExceeded,
            $"A message's properties and annotations have {bytes} bytes, but can have at most {MaxMetadataBytes}.", 403);

    /// <summary>Returns the text by which other protocols know a message id or a correlation id; null if it has none.</summary>
    public static string? TextOfId(EncodedValue id) =>
        id.IsString ? id.Content.Length <= MessageDecoder.MaxShortBytes ? id.Text : null
        : id.Code == TypeCodes.Uuid ? new Guid(id.Content, bigEndian: true).ToString()
        : id.Unsigned?.ToString(CultureInfo.InvariantCulture);

    /// <summary>Returns whether a decoded message has an id for which <see cref="TextOfId"/> has no text.</summary>
    public static bool HasOpaqueId(QueueMessage message) => message.Properties is { MessageId: null, Sections: { } kept }
        && !MessageSections.Split(kept).Properties.Items.Next().IsNull;

    private static void KeepMap(ByteBuffer rest, SectionKind kind, EncodedValue map)
    {
        if (map.IsNull)
        {
            return;
        }

        var (start, count) = (MessageSections.Begin(rest, kind), 0);
        for (var items = map.Items; !items.IsEnd;)
        {
            count += Keep(rest, items.Next(), items.Next());
        }

        MessageSections.End(rest, start, count);
    }

    private static int Keep(ByteBuffer rest, EncodedValue key, EncodedValue value)
    {
        if (AnnotationNames.IsServers(key))
        {
            return 0;
        }

        // An annotation's key must be a symbol, but JavaScript's clients can send strings.
        if (key.IsString)
        {
            rest.PutSized(TypeCodes.Symbol8, key.Content);
        }
        else
        {
            rest.Put(key.Bytes);
        }

        rest.Put(value.Bytes);
        return 2;
    }

    private static (string Key, long? ScheduledMs) ReadAnnotations(ByteBuffer rest, EncodedValue map, string? defaultKey)
    {
        var (key, scheduledMs) = ("", default(long?));
        if (map.IsNull)
        {
            return (key, scheduledMs);
        }

        var (start, count) = (MessageSections.Begin(rest, SectionKind.Annotations), 0);
        for (var items = map.Items; !items.IsEnd;)
        {
            var name = items.Next();
            var value = items.Next();
            if (name.Is(AnnotationNames.ScheduledTime))
            {
                scheduledMs = value.IsNull ? null
                    : value.TimeMs
                    ?? throw ConditionException.Malformed("The annotation x-opt-scheduled-enqueue-time must be a timestamp.");
                continue;
            }

            if (name.Is(AnnotationNames.PartitionKey) && value.IsString)
            {
                var fits = value.Content.Length <= MessageDecoder.MaxShortBytes;
                key = fits || defaultKey is null ? value.Text! : "";
                if (fits && key != "" && key != defaultKey && defaultKey is not "")
                {
                    continue;
                }
            }

            count += Keep(rest, name, value);
        }

        MessageSections.End(rest, start, count);
        return (key, scheduledMs);
    }

    /// <param name="lifetimeMs">The time from the creation to the expiry, if the message has both.</param>
    private static MessageProperties ReadProperties(ByteBuffer rest, EncodedValue list, bool keepsTexts, out long? lifetimeMs)
    {
        lifetimeMs = null;
        if (list.IsNull)
        {
            return MessageProperties.None;
        }

        var start = MessageSections.Begin(rest, SectionKind.Properties);
        var fields = new FieldSorter(list.Items, rest, keepsTexts);
        var messageId = fields.Id();

        // AMQP 0-9-1's consumers trust the user id, so it is shared only where the publisher verifies it.
        fields.Keep();
        var (to, subject, replyTo, correlationId) = (fields.Text(), fields.Text(), fields.ReplyTo(), fields.Id());
        var (type, encoding) = (fields.Text(MessageDecoder.MaxShortBytes), fields.Text(MessageDecoder.MaxShortBytes));
        var (expiryMs, createdMs, groupId) = (fields.Keep().TimeMs, fields.Time(), fields.Text());
        fields.Keep();
        var replyToGroupId = fields.Text();
        MessageSections.End(rest, start, fields.HasKept ? fields.Count : 0);
        lifetimeMs = expiryMs - createdMs;
        return new()
        {
            MessageId = messageId, To = to, Subject = subject, ReplyTo = replyTo, CorrelationId = correlationId, ContentType = type,
            ContentEncoding = encoding, Timestamp = createdMs / 1000, GroupId = groupId, ReplyToGroupId = replyToGroupId,
        };
    }

    private static byte[] ReadBody(ByteBuffer rest, scoped in MessageSections sections)
    {
        var value = sections.BodyValue;
        if (sections.BodyKind == SectionKind.Data && value.IsBinary)
        {
            return value.Content.ToArray();
        }

        var isPlain = sections.BodyKind == SectionKind.Value
            && (value.IsBinary || (value.IsString && System.Text.Unicode.Utf8.IsValid(value.Content)));
        MessageSections.PutDescriptor(rest, isPlain ? SectionKind.Value : SectionKind.Sequence);
        rest.Put(isPlain ? [value.IsString ? TypeCodes.String8 : TypeCodes.Binary8, 0] : [TypeCodes.List0]);
        return (isPlain ? value.Content : sections.Body).ToArray();
    }

    /// <summary>Reads the fields of the properties in order, and keeps those that their results do not reproduce.</summary>
    private ref struct FieldSorter(ValueCursor fields, ByteBuffer rest, bool keepsTexts)
    {
        private ValueCursor fields = fields;

        public int Count { get; private set; }

        public bool HasKept { get; private set; }

        public EncodedValue Keep()
        {
            var value = fields.Next();
            Put(value, isKept: true);
            return value;
        }

        public string? ReplyTo() => Text(MessageDecoder.MaxShortBytes, keepsTexts);

        public string? Text(int maxBytes = int.MaxValue, bool isKept = false)
        {
            var value = fields.Next();
            var text = value.Content.Length <= maxBytes ? value.Text : null;
            Put(value, isKept || text is null);
            return text;
        }

        public string? Id()
        {
            var value = fields.Next();
            var text = TextOfId(value);
            var looksLikeUuid = keepsTexts && text?.StartsWith(MessageConversions.UuidPrefix, StringComparison.Ordinal) == true;
            Put(value, isKept: text is null || !value.IsString || looksLikeUuid);
            return text;
        }

        public long? Time()
        {
            var value = fields.Next();
            Put(value, isKept: value.TimeMs % 1000 != 0);
            return value.TimeMs;
        }

        private void Put(scoped EncodedValue value, bool isKept)
        {
            isKept &= !value.IsNull;
            rest.Put(isKept ? value.Bytes : [TypeCodes.Null]);
            (Count, HasKept) = (Count + 1, HasKept || isKept);
        }
    }
}
