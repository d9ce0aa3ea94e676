using System.Globalization;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Conversions;

/// <summary>Where each protocol carries one part of a message, and what converts it. A part without a function only moves.</summary>
internal sealed record MessageConversion(string Amqp091, string Amqp10, string Rule = "")
{
    public TextHeader? Stomp { get; init; }

    /// <summary>Gets what STOMP has instead of one <see cref="Stomp"/> header.</summary>
    public string? StompPlace { get; init; }

    public Action<MessageDraft>? FromAmqp10 { get; init; }

    public Action<MessageDraft>? ToAmqp10 { get; init; }
}

/// <summary>A property as a STOMP header.</summary>
/// <param name="Parse">Sets the property, or returns null if the text is not valid.</param>
/// <param name="Expected">Describes the valid texts.</param>
internal sealed record TextHeader(
    string Name, Func<MessageProperties, object?> Get, Func<MessageProperties, string, MessageProperties?> Parse, string Expected);

/// <summary>Converts messages between AMQP 0-9-1, AMQP 1.0 and STOMP by RabbitMQ's rules.</summary>
/// <remarks>
/// The manual's table is generated from <see cref="Rows"/>.
/// A stored message has the form of AMQP 0-9-1, and with it what restores an AMQP 1.0 sender's message. A rule restores a part only while
/// the stored part is still the one that it has produced, because dead-lettering and subscription rules change messages.
/// </remarks>
internal static class MessageConversions
{
    public const string DeliveryCount = "x-delivery-count";
    public const string Exchange = "x-exchange";
    public const string RoutingKey = "x-routing-key";
    public const string PartitionKey = "x-opt-partition-key";

    /// <summary>The header or annotation with the number of values that a protocol or a client cannot carry.</summary>
    public const string OmittedCount = "x-omitted-headers";

    /// <summary>The start of an id that is a UUID in AMQP 1.0.</summary>
    public const string UuidPrefix = "urn:uuid:";

    private const string QueuePrefix = "/queues/";
    private const string EncodedType = "amqp-1.0";
    private const string BasicType = "x-basic-type";
    private const string BasicAppId = "x-basic-app-id";
    private const string MessageIdHeader = "x-message-id";
    private const string CorrelationIdHeader = "x-correlation-id";

    public static IReadOnlyList<MessageConversion> Rows { get; } =
    [
        new("`content_type`", "`content-type`")
        {
            Stomp = Text("content-type", static one => one.ContentType, static (one, text) => one with { ContentType = text }),
        },
        new("`content_encoding`", "`content-encoding`")
        {
            Stomp = Text("content-encoding", static one => one.ContentEncoding, static (one, text) => one with { ContentEncoding = text }),
        },
        new("`delivery_mode` 2", "`durable`")
        {
            Stomp = new(
                "persistent", static one => one.DeliveryMode == 2 ? true : null,
                static (one, text) => bool.TryParse(text, out var flag) ? one with { DeliveryMode = flag ? 2 : null } : null,
                "true or false"),
        },
        new("`priority`", "`priority`")
        {
            Stomp = Number(
                "priority", byte.MaxValue, static one => one.Priority, static (one, number) => one with { Priority = (byte)number }),
        },
        new("`correlation_id`", "`correlation-id`", $"As a message id, with the header `{CorrelationIdHeader}`.")
        {
            Stomp = Text("correlation-id", static one => one.CorrelationId, static (one, text) => one with { CorrelationId = text }),
            FromAmqp10 = static draft => ImportId(
                draft, draft.Sent.CorrelationId, CorrelationIdHeader, static (one, text) => one with { CorrelationId = text }),
            ToAmqp10 = static draft =>
                draft.CorrelationUuid = ExportId(draft, draft.Properties.CorrelationId, draft.Sent.CorrelationId, CorrelationIdHeader),
        },
        new("`reply_to`", "`reply-to`", "A queue's name is `/queues/NAME` in AMQP 1.0, and `/reply-queue/NAME` in STOMP.")
        {
            Stomp = Text("reply-to", static one => one.ReplyTo, static (one, text) => one with { ReplyTo = text }),
            FromAmqp10 = ImportReplyTo,
            ToAmqp10 = ExportReplyTo,
        },
        new("`expiration`", "`ttl`", "A `ttl` of 0 is none. AMQP 1.0's receivers get at most 49 days.")
        {
            Stomp = Text("expiration", static one => one.Expiration, static (one, text) => one with { Expiration = text }),
        },
        new(
            "`message_id`", "`message-id`",
            $"A UUID is `{UuidPrefix}…`, and a number its digits. A binary id, or one over 255 bytes, is the header `{MessageIdHeader}`.")
        {
            Stomp = Text("amqp-message-id", static one => one.MessageId, static (one, text) => one with { MessageId = text }),
            FromAmqp10 = static draft =>
                ImportId(draft, draft.Sent.MessageId, MessageIdHeader, static (one, text) => one with { MessageId = text }),
            ToAmqp10 = static draft =>
                draft.MessageUuid = ExportId(draft, draft.Properties.MessageId, draft.Sent.MessageId, MessageIdHeader),
        },
        new("`timestamp`, in seconds", "`creation-time`", "AMQP 1.0's receivers get no time beyond the year 9999.")
        {
            Stomp = Number(
                "timestamp", long.MaxValue, static one => one.Timestamp, static (one, number) => one with { Timestamp = number }),
            ToAmqp10 = ExportTimestamp,
        },
        new("`type`", $"annotation `{BasicType}`")
        {
            Stomp = Text("type", static one => one.Type, static (one, text) => one with { Type = text }),
            FromAmqp10 = ImportType,
            ToAmqp10 = ExportType,
        },
        new("`user_id`", "`user-id`", "It must be the sender's own name.")
        {
            Stomp = Text("user-id", static one => one.UserId, static (one, text) => one with { UserId = text }),
            FromAmqp10 = ImportUserId,
        },
        new("`app_id`", "`group-id`", $"AMQP 1.0's receivers also get the annotation `{BasicAppId}`.")
        {
            Stomp = Text("app-id", static one => one.AppId, static (one, text) => one with { AppId = text }),
            FromAmqp10 = ImportAppId,
            ToAmqp10 = ExportAppId,
        },
        new(
            "exchange and routing key", $"annotations `{Exchange}` and `{RoutingKey}`",
            $"A key other than the queue's name is also `{PartitionKey}`, with which a sender to a queue can set it.")
        {
            StompPlace = "`destination`",
            ToAmqp10 = ExportRoute,
        },
        new("header `CC`", "annotation `x-cc`", "Further routing keys.")
        {
            StompPlace = "`CC`, for receivers",
            FromAmqp10 = HeaderConversions.ImportCopies,
            ToAmqp10 = HeaderConversions.ExportCopies,
        },
        new("header `x-death`", "annotation `x-opt-deaths`", "An entry has a `last-time` only while its `count` is 1.")
        {
            StompPlace = "`x-death`",
            FromAmqp10 = HeaderConversions.ImportDeaths,
            ToAmqp10 = HeaderConversions.ExportDeaths,
        },
        new("header `x-…`", "annotation `x-…`", "A header that is not a table or an array is also an application property.")
        {
            StompPlace = "the same header",
            FromAmqp10 = HeaderConversions.ImportAnnotations,
            ToAmqp10 = HeaderConversions.ExportAnnotations,
        },
        new("any other header", "application property", "AMQP 1.0's receivers get no table or array, unless an AMQP 1.0 sender has set it.")
        {
            StompPlace = "the same header",
            ToAmqp10 = HeaderConversions.ExportProperties,
        },
        new(
            "body", "one data section",
            $"A string or binary value is the body too. Any other stays encoded, with the type `{EncodedType}`.")
        {
            StompPlace = "body",
        },
        new("`cluster_id`", "none"),
        new("none", "`to`, `subject`, other properties and annotations, footer", "AMQP 1.0's receivers get them unchanged."),
    ];

    /// <summary>Gets the properties that STOMP has as headers.</summary>
    public static IReadOnlyList<TextHeader> StompHeaders { get; } = [.. Rows.Select(static row => row.Stomp).OfType<TextHeader>()];

    private static Action<MessageDraft>[] Imports { get; } = [.. Rows.Select(static row => row.FromAmqp10).OfType<Action<MessageDraft>>()];

    private static Action<MessageDraft>[] Exports { get; } = [.. Rows.Select(static row => row.ToAmqp10).OfType<Action<MessageDraft>>()];

    /// <summary>Returns the properties with which the other protocols' consumers get an AMQP 1.0 sender's message.</summary>
    /// <exception cref="Topology.QueueException">An annotation that affects routing is not valid.</exception>
    public static MessageProperties FromAmqp10(QueueMessage message, Amqp10Fields sent) => Apply(Imports, new(message, sent)).Properties;

    /// <summary>Returns what an AMQP 1.0 receiver gets. It does not fail.</summary>
    public static MessageDraft ToAmqp10(QueueMessage message, Amqp10Fields sent, bool followsRabbitMq) =>
        Apply(Exports, new(message, sent) { FollowsRabbitMq = followsRabbitMq });

    public static string AddressOf(string queue) => QueuePrefix + Uri.EscapeDataString(queue);

    /// <summary>Returns whether a text fits a short string of AMQP 0-9-1.</summary>
    public static bool IsShort(string text) =>
        text.Length <= MessageDecoder.MaxShortBytes / 3 || RawText.Encode(text).Length <= MessageDecoder.MaxShortBytes;

    private static MessageDraft Apply(Action<MessageDraft>[] rules, MessageDraft draft)
    {
        foreach (var rule in rules)
        {
            rule(draft);
        }

        return draft;
    }

    private static TextHeader Text(
        string name, Func<MessageProperties, object?> get, Func<MessageProperties, string, MessageProperties> set) =>
        new(name, get, (one, text) => IsShort(text) ? set(one, text) : null, $"at most {MessageDecoder.MaxShortBytes} bytes long");

    private static TextHeader Number(
        string name, long max, Func<MessageProperties, object?> get, Func<MessageProperties, long, MessageProperties> set) => new(
        name, get,
        (one, text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 0 && number <= max
            ? set(one, number)
            : null,
        $"a whole number from 0 to {max}");

    private static string? ShortOrNull(object? value) => value is string text && IsShort(text) ? text : null;

    private static bool IsOpaque(object? id) => id is byte[] || (id is string text && !IsShort(text));

    private static void ImportId(MessageDraft draft, object? id, string header, Func<MessageProperties, string, MessageProperties> set)
    {
        if (id is TypedText { Type: "uuid" } uuid)
        {
            draft.Properties = set(draft.Properties, UuidPrefix + uuid.Text);
        }
        else if (IsOpaque(id))
        {
            draft.SetHeader(header, id);
        }
    }

    /// <returns>The id if it is a UUID.</returns>
    private static Guid? ExportId(MessageDraft draft, string? text, object? sent, string header)
    {
        if (IsOpaque(sent) && draft.Sent.OwnProperties?.TryGet(header, out _) == false)
        {
            draft.RemoveHeader(header);
        }

        var mayBeUuid = draft.FollowsRabbitMq ? !Equals(sent, text) : sent is TypedText;
        return mayBeUuid && text?.StartsWith(UuidPrefix, StringComparison.Ordinal) == true
            && Guid.TryParseExact(text.AsSpan(UuidPrefix.Length), "D", out var uuid)
                ? uuid
                : null;
    }

    private static string? QueueOf(string? address) => address?.StartsWith(QueuePrefix, StringComparison.Ordinal) == true
        ? ShortOrNull(Uri.UnescapeDataString(address.AsSpan(QueuePrefix.Length)))
        : ShortOrNull(address);

    private static void ImportReplyTo(MessageDraft draft)
    {
        if (draft.Sent.ReplyTo is { } address)
        {
            draft.Properties = draft.Properties with { ReplyTo = QueueOf(address) };
        }
    }

    private static void ExportReplyTo(MessageDraft draft)
    {
        if (draft.Properties.ReplyTo is not { } replyTo)
        {
            return;
        }

        // STOMP's destinations and the addresses of Kafka topics are valid addresses already.
        var isQueue = replyTo is not ("" or ['/', ..]) && Services.Runtime.Messages.TopicAddress.Parse(replyTo) is null;
        var address = QueueOf(draft.Sent.ReplyTo) == replyTo ? draft.Sent.ReplyTo
            : draft.FollowsRabbitMq && isQueue ? AddressOf(replyTo)
            : replyTo;
        draft.Properties = draft.Properties with { ReplyTo = address };
    }

    private static void ExportTimestamp(MessageDraft draft)
    {
        if (draft.Properties.Timestamp is { } seconds && !FieldConversions.IsTime(seconds))
        {
            draft.Properties = draft.Properties with { Timestamp = null };
            draft.Omitted++;
        }
    }

    private static void ImportType(MessageDraft draft)
    {
        var isEncoded = draft.Sent.HasEncodedBody && !draft.Message.Body.IsEmpty;
        if ((isEncoded ? EncodedType : ShortOrNull(draft.Sent.Annotations[BasicType])) is { } type)
        {
            draft.Properties = draft.Properties with { Type = type };
        }
    }

    private static void ExportType(MessageDraft draft)
    {
        var type = draft.Properties.Type;
        draft.HasEncodedBody |= type == EncodedType && draft.FollowsRabbitMq;
        if (!(type == EncodedType && draft.Sent.HasEncodedBody) && !draft.Sent.Annotations.TryGet(BasicType, out _))
        {
            draft.Annotate(BasicType, type);
        }
    }

    private static void ImportUserId(MessageDraft draft)
    {
        if (draft.Sent.UserId is { Length: > 0 } user)
        {
            draft.Properties = draft.Properties with { UserId = user };
        }
    }

    private static void ImportAppId(MessageDraft draft)
    {
        if ((ShortOrNull(draft.Properties.GroupId) ?? ShortOrNull(draft.Sent.Annotations[BasicAppId])) is { } id)
        {
            draft.Properties = draft.Properties with { AppId = id };
        }
    }

    private static void ExportAppId(MessageDraft draft)
    {
        if (draft.Properties.AppId is not { } id || id == draft.Properties.GroupId || draft.Sent.Annotations.TryGet(BasicAppId, out _))
        {
            return;
        }

        draft.Annotate(BasicAppId, id);

        // For Azure's SDKs, a group id is a session.
        if (draft is { FollowsRabbitMq: true, Properties.GroupId: null })
        {
            draft.Properties = draft.Properties with { GroupId = id };
        }
    }

    private static void ExportRoute(MessageDraft draft)
    {
        if (draft.FollowsRabbitMq)
        {
            draft.AddAnnotation(Exchange, draft.Message.Exchange);
            draft.AddAnnotation(RoutingKey, draft.Message.RoutingKey);
        }
    }
}
