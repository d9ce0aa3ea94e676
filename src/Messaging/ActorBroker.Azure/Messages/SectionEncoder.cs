using System.Globalization;
using System.Text.Unicode;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Messages;
using Amqp;
using Amqp.Types;

namespace ActorBroker.Azure.Messages;

/// <summary>Turns any message into an AMQP 1.0 message, which reverses <see cref="SectionDecoder"/>. It does not fail.</summary>
internal static class SectionEncoder
{
    /// <summary>The end of the year 9999, beyond which .NET and Python have no times.</summary>
    private const long MaxTimeMs = 253_402_300_799_999;

    private const int PropertyCount = 13;

    [ThreadStatic]
    private static ByteBuffer? scratch;

    /// <summary>Returns the encoded message, which is valid until the thread's next call.</summary>
    public static ReadOnlySpan<byte> Encode(QueueMessage message, scoped in DeliveryStamp stamp)
    {
        var (buffer, properties) = (TypeCodec.Reuse(ref scratch), message.Properties);
        MessageSections.TrySplit(properties.Sections, out var kept);
        PutHeader(buffer, properties, stamp);
        PutDeliveryAnnotations(buffer, kept.DeliveryAnnotations, stamp.DeliveryAnnotations);
        PutAnnotations(buffer, message, kept.Annotations, stamp);
        PutProperties(buffer, properties, kept.Properties.Items, stamp);
        if (properties.Headers is { } headers)
        {
            var start = MessageSections.Begin(buffer, SectionKind.ApplicationProperties);
            MessageSections.End(buffer, start, FieldValues.PutEntries(buffer, headers));
        }

        PutBody(buffer, message.Body.Span, kept);
        if (!kept.Footer.IsNull)
        {
            MessageSections.PutDescriptor(buffer, SectionKind.Footer);
            buffer.Put(kept.Footer.Bytes);
        }

        return buffer.Written();
    }

    private static void PutHeader(ByteBuffer buffer, MessageProperties properties, in DeliveryStamp stamp)
    {
        var start = MessageSections.Begin(buffer, SectionKind.Header);
        buffer.Put(properties.DeliveryMode == 2 ? TypeCodes.True : TypeCodes.False);
        buffer.Put(properties.Priority is { } priority ? [TypeCodes.UByte, priority] : [TypeCodes.Null]);
        if ((stamp.TtlMs ?? properties.TtlMs) is { } ttlMs)
        {
            Encoder.WriteUInt(buffer, uint.CreateSaturating(ttlMs), smallEncoding: true);
        }
        else
        {
            buffer.Put(TypeCodes.Null);
        }

        buffer.Put(stamp is { DeliveryCount: 0, IsRedelivered: false } ? TypeCodes.True : TypeCodes.False);
        Encoder.WriteUInt(buffer, (uint)stamp.DeliveryCount, smallEncoding: true);
        MessageSections.End(buffer, start, 5);
    }

    private static void PutDeliveryAnnotations(ByteBuffer buffer, EncodedValue kept, Map? added)
    {
        if (kept.IsNull && added is null)
        {
            return;
        }

        var (start, count) = (MessageSections.Begin(buffer, SectionKind.DeliveryAnnotations), 0);
        foreach (var (key, value) in added ?? [])
        {
            buffer.PutValue(key);
            buffer.PutValue(value);
            count += 2;
        }

        MessageSections.End(buffer, start, count + PutKept(buffer, kept, added));
    }

    private static int PutKept(ByteBuffer buffer, EncodedValue map, Map? replaced = null)
    {
        var count = 0;
        for (var items = map.Items; !items.IsEnd;)
        {
            var key = items.Next();
            var value = items.Next();
            if (!AnnotationNames.IsServers(key) && replaced?.TryFind(RawText.Decode(key.Content), out _) != true)
            {
                buffer.Put(key.Bytes);
                buffer.Put(value.Bytes);
                count += 2;
            }
        }

        return count;
    }

    private static void PutAnnotations(ByteBuffer buffer, QueueMessage message, EncodedValue kept, in DeliveryStamp stamp)
    {
        var (properties, start) = (message.Properties, MessageSections.Begin(buffer, SectionKind.Annotations));
        var key = message.RoutingKey is "" || message.RoutingKey == stamp.DefaultKey ? null : message.RoutingKey;
        var count = PutKept(buffer, kept)
            + PutNumber(buffer, AnnotationNames.Sequence, stamp.Sequence)
            + PutNumber(buffer, AnnotationNames.EnqueuedSequence, stamp.State is null ? null : stamp.Sequence)
            + PutTime(buffer, AnnotationNames.EnqueuedTime, stamp.EnqueuedMs)
            + PutTime(buffer, AnnotationNames.LockedUntil, stamp.LockedUntilMs)
            + PutText(buffer, AnnotationNames.Offset, stamp.Offset?.ToString(CultureInfo.InvariantCulture), default)
            + PutText(buffer, AnnotationNames.DeadLetterSource, properties.DeadLetterSource, default)
            + PutText(buffer, AnnotationNames.PartitionKey, key, kept)
            + PutText(buffer, AnnotationNames.BasicType, properties.Type, kept)
            + PutText(buffer, AnnotationNames.BasicAppId, properties.AppId, kept);
        if (properties.ScheduledMs is { } scheduledMs && kept.Find(AnnotationNames.ScheduledTime).Bytes.IsEmpty)
        {
            count += PutTime(buffer, AnnotationNames.ScheduledTime, scheduledMs);
        }

        if (stamp.State is { } state)
        {
            buffer.PutSized(TypeCodes.Symbol8, AnnotationNames.State);
            Encoder.WriteInt(buffer, state, smallEncoding: true);
            count += 2;
        }

        MessageSections.End(buffer, start, count);
    }

    private static int PutNumber(ByteBuffer buffer, ReadOnlySpan<byte> name, long? number)
    {
        if (number is null)
        {
            return 0;
        }

        buffer.PutSized(TypeCodes.Symbol8, name);
        Encoder.WriteLong(buffer, number.Value, smallEncoding: true);
        return 2;
    }

    private static int PutTime(ByteBuffer buffer, ReadOnlySpan<byte> name, long? ms)
    {
        if (ms is null)
        {
            return 0;
        }

        buffer.PutSized(TypeCodes.Symbol8, name);
        buffer.PutTime(ms);
        return 2;
    }

    private static int PutText(ByteBuffer buffer, ReadOnlySpan<byte> name, string? text, EncodedValue kept)
    {
        if (text is null || !kept.Find(name).Bytes.IsEmpty)
        {
            return 0;
        }

        buffer.PutSized(TypeCodes.Symbol8, name);
        Encoder.WriteString(buffer, text, smallEncoding: true);
        return 2;
    }

    private static void PutProperties(ByteBuffer buffer, MessageProperties properties, ValueCursor kept, in DeliveryStamp stamp)
    {
        var start = MessageSections.Begin(buffer, SectionKind.Properties);
        var emptyEnd = buffer.WritePos + PropertyCount;
        var keptId = kept.Next();
        if (properties.MessageId is null && keptId.IsNull && stamp is { Entity: { } entity, Sequence: { } sequence })
        {
            PutGeneratedId(buffer, entity, sequence);
        }
        else
        {
            PutId(buffer, properties.MessageId, keptId);
        }

        PutField(buffer, properties.UserId, kept.Next(), TypeCodes.Binary8);
        PutField(buffer, properties.To, kept.Next());
        PutField(buffer, properties.Subject, kept.Next());
        PutField(buffer, properties.ReplyTo, kept.Next());
        PutId(buffer, properties.CorrelationId, kept.Next());
        PutField(buffer, properties.ContentType, kept.Next(), TypeCodes.Symbol8);
        PutField(buffer, properties.ContentEncoding, kept.Next(), TypeCodes.Symbol8);
        var (expiryMs, createdMs) = (kept.Next().TimeMs, kept.Next().TimeMs);

        // Azure's SDKs take the difference of these times for the time to live.
        var hasLifetime = stamp is { TtlMs: not null, EnqueuedMs: not null };
        buffer.PutTime(hasLifetime ? Math.Min(stamp.EnqueuedMs!.Value + Math.Min(stamp.TtlMs!.Value, MaxTimeMs), MaxTimeMs) : expiryMs);
        buffer.PutTime(hasLifetime ? stamp.EnqueuedMs : createdMs ?? (properties.Timestamp * 1000));
        PutField(buffer, properties.GroupId, kept.Next());
        PutField(buffer, null, kept.Next());
        PutField(buffer, properties.ReplyToGroupId, kept.Next());

        // Azure's SDKs expect the section in the messages of an entity.
        MessageSections.End(buffer, start, buffer.WritePos == emptyEnd && stamp.State is null ? 0 : PropertyCount);
    }

    /// <summary>Azure gives every message an id, and its JavaScript SDK cannot settle a message without one.</summary>
    private static void PutGeneratedId(ByteBuffer buffer, Guid entity, long sequence)
    {
        Span<byte> digits = stackalloc byte[32];
        entity.TryFormat(digits, out _, "N");
        sequence.TryFormat(digits[16..], out _, "x16", CultureInfo.InvariantCulture);
        buffer.PutSized(TypeCodes.String8, digits);
    }

    /// <summary>An id that is not a string keeps its type, unless a rule's action has replaced it.</summary>
    private static void PutId(ByteBuffer buffer, string? text, EncodedValue kept) =>
        PutField(buffer, !kept.IsNull && !kept.IsString && SectionDecoder.TextOfId(kept) == text ? null : text, kept);

    private static void PutField(ByteBuffer buffer, string? text, EncodedValue kept, byte code = TypeCodes.String8)
    {
        if (text is null)
        {
            buffer.Put(kept.IsNull ? [TypeCodes.Null] : kept.Bytes);
        }
        else if (code == TypeCodes.String8)
        {
            Encoder.WriteString(buffer, text, smallEncoding: true);
        }
        else
        {
            buffer.PutSized(code, code == TypeCodes.Binary8 ? RawText.Encode(text) : System.Text.Encoding.UTF8.GetBytes(text));
        }
    }

    private static void PutBody(ByteBuffer buffer, ReadOnlySpan<byte> body, in MessageSections kept)
    {
        if (kept.BodyKind == SectionKind.Sequence && MessageSections.TrySplit(body, out var encoded) && encoded.Body.Length == body.Length)
        {
            buffer.Put(body);
            return;
        }

        var isValue = kept.BodyKind == SectionKind.Value;
        MessageSections.PutDescriptor(buffer, isValue ? SectionKind.Value : SectionKind.Data);
        buffer.PutSized(isValue && kept.BodyValue.IsString && Utf8.IsValid(body) ? TypeCodes.String8 : TypeCodes.Binary8, body);
    }
}
