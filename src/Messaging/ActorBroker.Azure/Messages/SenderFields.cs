using System.Buffers.Binary;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using Amqp;

namespace ActorBroker.Azure.Messages;

/// <summary>Connects the sections that <see cref="SectionDecoder"/> has kept to <see cref="MessageConversions"/>.</summary>
internal static class SenderFields
{
    /// <summary>The deepest list or map that becomes an array or a table. A deeper one stays encoded.</summary>
    private const int MaxDepth = FieldTable.MaxDepth - 8;

    /// <summary>Converts a decoded message for an ordinary queue or an exchange.</summary>
    /// <param name="allowsCopies">Whether the annotation x-cc may add routing keys.</param>
    /// <inheritdoc cref="MessageConversions.FromAmqp10"/>
    public static QueueMessage Import(QueueMessage message, bool allowsCopies)
    {
        var properties = message.Properties;
        var sent = Read(MessageSections.Split(properties.Sections));
        sent = allowsCopies ? sent : sent with { Annotations = sent.Annotations.Without(HeaderConversions.Copies) };

        // A receiver that sends its message again also returns the partition key that stood for the routing key.
        var key = sent.Annotations[MessageConversions.RoutingKey] is null ? message.RoutingKey : "";
        var headers = ExpandProperties(properties.Headers, sent.Annotations, out var own);
        var expanded = headers == properties.Headers ? message : message with { Properties = properties with { Headers = headers } };
        var converted = MessageConversions.FromAmqp10(expanded, sent);
        if (own is not null || converted.Headers != properties.Headers)
        {
            converted = converted with { Sections = AddOwnProperties(properties.Sections, own ?? FieldTable.Empty) };
        }

        return ReferenceEquals(converted, properties) && key == message.RoutingKey
            ? message
            : message with { RoutingKey = key, Properties = converted };
    }

    /// <summary>Reads what a sender has set. Any Kafka producer may have written the sections, so it does not fail.</summary>
    public static Amqp10Fields Read(scoped in MessageSections kept)
    {
        var hasEncodedBody = kept.BodyKind == SectionKind.Sequence;
        if (kept.Annotations.IsNull && kept.Properties.IsNull && kept.ApplicationProperties.IsNull && !hasEncodedBody)
        {
            return Amqp10Fields.None;
        }

        var fields = kept.Properties.Items;
        var messageId = fields.Next();
        var userId = fields.Next();
        fields.Next();
        fields.Next();
        var replyTo = fields.Next();
        return new()
        {
            Annotations = ReadTable(kept.Annotations, onlyExtensions: true, static value => ReadTree(value, 0)),
            OwnProperties = kept.ApplicationProperties.IsNull ? null : ReadTable(kept.ApplicationProperties, false, ReadScalar),
            MessageId = ReadScalar(messageId),
            CorrelationId = ReadScalar(fields.Next()),
            UserId = userId.IsNull ? null : RawText.Decode(userId.Content),
            ReplyTo = replyTo.IsString || replyTo.IsSymbol ? RawText.Decode(replyTo.Content) : null,
            HasEncodedBody = hasEncodedBody,
        };
    }

    /// <summary>Returns a table in which encoded lists, arrays and maps are arrays and tables, as the other protocols need them.</summary>
    public static FieldTable Expand(FieldTable table) =>
        new([.. table.Fields.Select(static field => KeyValuePair.Create(field.Key, Expand(field.Value)))]);

    private static object? Expand(object? value) =>
        value is TypedText { Type: TypedText.Encoded } typed ? ReadTree(new(Convert.FromBase64String(typed.Text)), 0) : value;

    /// <param name="own">The properties that must be restored, with their values if the headers have others; null for none.</param>
    private static FieldTable? ExpandProperties(FieldTable? properties, FieldTable annotations, out FieldTable? own)
    {
        own = null;
        if (properties?.Fields.Any(static field => HeaderConversions.IsAmbiguous(field.Key) || field.Value is TypedText) != true)
        {
            return properties;
        }

        var annotated = annotations.Fields.Select(static field => field.Key).ToHashSet();
        List<KeyValuePair<string, object?>> headers = [], kept = [];
        foreach (var (name, value) in properties.Fields)
        {
            // These properties would route the message if they were arrays.
            var isRouting = name is "CC" or "BCC";
            var header = isRouting ? value : Expand(value);
            var isCompound = header is FieldTable or object?[];
            headers.Add(new(name, header));
            if (isCompound || HeaderConversions.IsAmbiguous(name))
            {
                kept.Add(new(name, isCompound || isRouting || annotated.Contains(name) ? value : null));
            }
        }

        own = kept is [] ? null : new([.. kept]);
        return own is null ? properties : new([.. headers]);
    }

    private static byte[] AddOwnProperties(byte[]? sections, FieldTable own)
    {
        var buffer = new ByteBuffer(256, autoGrow: true);
        buffer.Put(sections);

        // The section is written even if it is empty, because it shows that annotations may have become headers.
        var start = MessageSections.Begin(buffer, SectionKind.ApplicationProperties);
        buffer.EndCompound(start, FieldValues.PutEntries(buffer, own));
        return buffer.Written().ToArray();
    }

    private static FieldTable ReadTable(EncodedValue map, bool onlyExtensions, Func<EncodedValue, object?> read)
    {
        List<KeyValuePair<string, object?>>? fields = null;
        for (var items = map.Items; !items.IsEnd;)
        {
            var key = items.Next();
            var value = items.Next();
            if ((key.IsSymbol || key.IsString) && (!onlyExtensions || key.Content.StartsWith("x-"u8)))
            {
                (fields ??= []).Add(new(RawText.Decode(key.Content), read(value)));
            }
        }

        return fields is null ? FieldTable.Empty : new([.. fields]);
    }

    private static object? ReadScalar(EncodedValue value) =>
        (value.IsString || value.IsSymbol) && !System.Text.Unicode.Utf8.IsValid(value.Content)
            ? RawText.Decode(value.Content)
            : FieldValues.Read(value);

    private static object? ReadTree(EncodedValue value, int depth) => depth >= MaxDepth ? ReadScalar(value)
        : value.IsMap && HasTextKeys(value) ? ReadTable(value, onlyExtensions: false, item => ReadTree(item, depth + 1))
        : value.IsList ? ReadItems(value.Items, depth + 1)
        : value.Code is TypeCodes.Array8 or TypeCodes.Array32 && ReadElements(value, depth + 1) is { } elements ? elements
        : ReadScalar(value);

    private static bool HasTextKeys(EncodedValue map)
    {
        for (var items = map.Items; !items.IsEnd; items.Next())
        {
            if (items.Next() is { IsString: false, IsSymbol: false })
            {
                return false;
            }
        }

        return true;
    }

    private static object?[] ReadItems(ValueCursor items, int depth)
    {
        List<object?> values = [];
        while (!items.IsEnd)
        {
            values.Add(ReadTree(items.Next(), depth));
        }

        return [.. values];
    }

    /// <summary>Returns null for described elements, and for those without bytes, whose count nothing limits.</summary>
    private static object?[]? ReadElements(EncodedValue array, int depth)
    {
        var width = EncodedValue.SizeWidth(array.Code);
        var count = width == 1 ? array.Content[0] : BinaryPrimitives.ReadUInt32BigEndian(array.Content);
        var rest = array.Content[width..];
        if (count == 0 || rest[0] < TypeCodes.UByte)
        {
            return count == 0 ? [] : null;
        }

        var code = rest[0];
        var elements = new object?[count];
        rest = rest[1..];
        for (var index = 0; index < elements.Length; index++)
        {
            var length = (int)EncodedValue.LengthOf(code, rest);
            byte[] element = [code, .. rest[..length]];
            elements[index] = ReadTree(new(element), depth);
            rest = rest[length..];
        }

        return elements;
    }
}
