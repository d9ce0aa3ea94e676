using System.Globalization;
using System.Text;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Conversions;

/// <summary>The rules of <see cref="MessageConversions"/> that turn headers into annotations and application properties.</summary>
internal static class HeaderConversions
{
    public const string Copies = "x-cc";

    private const string CopiesHeader = "CC";
    private const string Deaths = "x-opt-deaths";

    /// <summary>Returns whether an application property's name could be mistaken for that of a converted annotation.</summary>
    public static bool IsAmbiguous(string name) => IsExtension(name) || name == CopiesHeader;

    public static bool IsExtension(string name) => name.StartsWith("x-", StringComparison.Ordinal);

    public static void ImportCopies(MessageDraft draft) => draft.SetHeader(CopiesHeader, draft.Sent.Annotations[Copies] switch
    {
        null => null,
        object?[] keys when Array.TrueForAll(keys, static key => key is string) => keys,
        _ => throw QueueException.Invalid($"the annotation {Copies} must be a list of strings"),
    });

    public static void ExportCopies(MessageDraft draft)
    {
        if (draft.Properties.Headers?[CopiesHeader] is not object?[] keys)
        {
            return;
        }

        draft.Annotate(Copies, FieldConversions.ToAmqp10(keys));
        if (draft.Sent.OwnProperties?.TryGet(CopiesHeader, out _) != true)
        {
            draft.RemoveHeader(CopiesHeader);
        }
    }

    public static void ImportDeaths(MessageDraft draft)
    {
        if (draft.Sent.Annotations[Deaths] is object?[] deaths)
        {
            draft.SetHeader(DeathHistory.Header, deaths.OfType<FieldTable>().Select(ImportDeath).ToArray<object?>());
        }
    }

    /// <summary>A history that the publisher has set is an ordinary header, or is still in the sender's own annotation.</summary>
    public static void ExportDeaths(MessageDraft draft)
    {
        if (draft.Properties.Headers?[DeathHistory.Header] is not object?[] deaths)
        {
            return;
        }

        if (!draft.Message.IsRepublished)
        {
            draft.Annotate(Deaths, new FieldArray([.. deaths.OfType<FieldTable>().Select(ExportDeath)]));
        }

        if (!draft.Message.IsRepublished || draft.Sent.Annotations[Deaths] is not null)
        {
            draft.RemoveHeader(DeathHistory.Header);
        }
    }

    public static void ImportAnnotations(MessageDraft draft)
    {
        if (draft.Sent.Annotations.Count > 0 && draft.Sent.Annotations.Fields.Where(IsHeader).ToArray() is [_, ..] fields)
        {
            var headers = (draft.Properties.Headers ?? FieldTable.Empty).With(new FieldTable(fields));
            draft.Properties = draft.Properties with { Headers = headers };
        }
    }

    public static void ExportAnnotations(MessageDraft draft)
    {
        if (draft.Properties.Headers is not { } headers || !headers.Fields.Any(static field => IsExtension(field.Key)))
        {
            return;
        }

        var sent = IndexOf(draft.Sent.Annotations);
        var own = IndexOf(draft.Sent.OwnProperties ?? FieldTable.Empty);
        var annotated = draft.Annotations.Select(static field => field.Key).ToHashSet();
        List<KeyValuePair<string, object?>> remaining = [];
        foreach (var (name, value) in headers.Fields)
        {
            var isSent = sent.TryGetValue(name, out var annotation);
            var isCopy = isSent && draft.Sent.OwnProperties is not null;
            var isAsSent = isCopy ? FieldTable.AreEqual(annotation, value) : isSent || own.ContainsKey(name);
            var isCompound = value is FieldTable or object?[];
            var isAnnotation = !isAsSent && IsExtension(name) && Ascii.IsValid(name) && (draft.FollowsRabbitMq || isCompound || isCopy);
            if (isAnnotation && annotated.Add(name))
            {
                draft.AddAnnotation(name, FieldConversions.ToAmqp10(value));
            }

            // Release 1.0.0 delivered every header as an application property, so a simple value stays one too.
            var isOfDelivery = name is MessageConversions.DeliveryCount or ConsumerArguments.StreamOffset;
            if (own.ContainsKey(name) || !(isCopy || (isAnnotation && (isCompound || isOfDelivery))))
            {
                remaining.Add(new(name, value));
            }
        }

        draft.Properties = draft.Properties with { Headers = new([.. remaining]) };
    }

    /// <summary>An application property must have a simple type (AMQP 1.0, 3.2.5), unless its sender has ignored that.</summary>
    public static void ExportProperties(MessageDraft draft)
    {
        if (draft.Properties.Headers is not { } headers || (draft.Sent.OwnProperties is not { Count: > 0 }
            && !headers.Fields.Any(static field => field.Value is FieldTable or object?[] or FieldTimestamp or FieldDecimal)))
        {
            return;
        }

        var own = IndexOf(draft.Sent.OwnProperties ?? FieldTable.Empty);
        var annotations = IndexOf(draft.Sent.Annotations);
        List<KeyValuePair<string, object?>> properties = [];
        foreach (var (name, value) in headers.Fields)
        {
            var isCompound = value is FieldTable or object?[];
            if (own.TryGetValue(name, out var sent) && (isCompound || annotations.ContainsKey(name)))
            {
                properties.Add(new(name, sent));
            }
            else if (isCompound)
            {
                draft.Omitted++;
            }
            else
            {
                properties.Add(new(name, FieldConversions.ToAmqp10(value)));
            }
        }

        draft.Properties = draft.Properties with { Headers = new([.. properties]) };
    }

    /// <summary>Returns whether an annotation becomes a header. The others have rules of their own.</summary>
    private static bool IsHeader(KeyValuePair<string, object?> annotation) =>
        annotation.Key is not (Copies or Deaths or DeathHistory.Header or MessageConversions.Exchange or MessageConversions.RoutingKey
            or MessageConversions.PartitionKey)
        && !annotation.Key.StartsWith("x-basic-", StringComparison.Ordinal) && MessageConversions.IsShort(annotation.Key);

    private static Dictionary<string, object?> IndexOf(FieldTable table) =>
        table.Fields.DistinctBy(static field => field.Key).ToDictionary();

    private static FieldTable ImportDeath(FieldTable sent)
    {
        var death = (FieldTable)FieldConversions.ToAmqp091(sent)!;
        return WithoutNulls(
            ("count", death["count"]), ("reason", death["reason"]), ("queue", death["queue"]), ("time", death["first-time"]),
            ("exchange", death["exchange"]), ("routing-keys", death["routing-keys"]),
            ("original-expiration", FieldTable.AsInteger(death["ttl"])?.ToString(CultureInfo.InvariantCulture)));
    }

    private static FieldTable ExportDeath(FieldTable death)
    {
        var count = FieldTable.AsInteger(death["count"]) ?? 1;
        var time = FieldConversions.ToAmqp10(death["time"]);
        var ttlMs = MessageProperties.ParseTtl(death["original-expiration"] as string);
        return WithoutNulls(
            ("ttl", ttlMs is null ? null : uint.CreateSaturating(ttlMs.Value)), ("queue", death["queue"]),
            ("reason", death["reason"] is string reason ? new TypedText(TypedText.Symbol, reason) : null),
            ("count", TypedText.Wrap(ulong.CreateSaturating(count))), ("first-time", time), ("last-time", count == 1 ? time : null),
            ("exchange", death["exchange"]), ("routing-keys", new FieldArray([.. MessageRouter.KeysIn(death["routing-keys"])])));
    }

    private static FieldTable WithoutNulls(params (string Name, object? Value)[] fields) =>
        FieldTable.Of(Array.FindAll(fields, static field => field.Value is not null));
}
