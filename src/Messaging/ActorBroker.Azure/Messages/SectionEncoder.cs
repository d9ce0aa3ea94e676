using System.Globalization;
using System.Text.Unicode;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using Amqp;
using Amqp.Types;

namespace ActorBroker.Azure.Messages;

/// <summary>Turns any message into an AMQP 1.0 message, which reverses <see cref="SectionDecoder"/>. It does not fail.</summary>
internal static class SectionEncoder
{
    private const long MaxTimeMs = FieldConversions.MaxTimeMs;
    private const int PropertyCount = 13;

    [ThreadStatic]
    private static ByteBuffer? scratch;

    /// <summary>Returns the encoded message, which is valid until the thread's next call.</summary>
    public static ReadOnlySpan<byte> Encode(QueueMessage message, scoped in DeliveryStamp stamp)
    {
        var buffer = TypeCodec.Reuse(ref scratch);
        MessageSections.TrySplit(message.Properties.Sections, out var kept);
        var draft = MessageConversions.ToAmqp10(message, SenderFields.Read(kept), stamp.FollowsRabbitMq);
        var headers = stamp.NeedsDotNetTypes ? KeepDotNetTypes(draft) : draft.Properties.Headers;
        PutHeader(buffer, draft.Properties, stamp);
        AnnotationEncoder.PutDeliveryAnnotations(buffer, draft, kept.DeliveryAnnotations, stamp);
        AnnotationEncoder.PutMessageAnnotations(buffer, draft, kept.Annotations, stamp);
        PutProperties(buffer, draft, kept.Properties.Items, stamp);
        if (headers is not null)
        {
            var start = MessageSections.Begin(buffer, SectionKind.ApplicationProperties);
            MessageSections.End(buffer, start, FieldValues.PutEntries(buffer, headers));
        }

        PutBody(buffer, draft, kept);
        AnnotationEncoder.PutFooter(buffer, draft, kept.Footer, stamp);
        return buffer.Written();
    }

    private static FieldTable? KeepDotNetTypes(MessageDraft draft)
    {
        if (draft.Properties.Headers is not { } headers || headers.Fields.All(static field => FieldValues.HasDotNetType(field.Value)))
        {
            return draft.Properties.Headers;
        }

        var readable = new FieldTable([.. headers.Fields.Where(static field => FieldValues.HasDotNetType(field.Value))]);
        draft.Omitted += headers.Count - readable.Count;
        return readable;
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

    private static void PutProperties(ByteBuffer buffer, MessageDraft draft, ValueCursor kept, in DeliveryStamp stamp)
    {
        var properties = draft.Properties;
        var start = MessageSections.Begin(buffer, SectionKind.Properties);
        var emptyEnd = buffer.WritePos + PropertyCount;
        var keptId = kept.Next();
        if (properties.MessageId is null && keptId.IsNull && stamp is { Entity: { } entity, Sequence: { } sequence })
        {
            PutGeneratedId(buffer, entity, sequence);
        }
        else
        {
            PutId(buffer, properties.MessageId, draft.MessageUuid, keptId);
        }

        PutField(buffer, properties.UserId, kept.Next(), TypeCodes.Binary8);
        PutField(buffer, properties.To, kept.Next());
        PutField(buffer, properties.Subject, kept.Next());
        PutField(buffer, properties.ReplyTo, kept.Next());
        PutId(buffer, properties.CorrelationId, draft.CorrelationUuid, kept.Next());
        PutField(buffer, properties.ContentType, kept.Next(), TypeCodes.Symbol8);
        PutField(buffer, properties.ContentEncoding, kept.Next(), TypeCodes.Symbol8);
        var (expiryMs, createdMs) = (kept.Next().TimeMs, kept.Next().TimeMs);

        // Azure's SDKs take the difference of these times for the time to live.
        var hasLifetime = stamp is { TtlMs: not null, EnqueuedMs: not null };
        buffer.PutTime(hasLifetime ? Math.Min(stamp.EnqueuedMs!.Value + Math.Min(stamp.TtlMs!.Value, MaxTimeMs), MaxTimeMs) : expiryMs);
        buffer.PutTime(hasLifetime ? stamp.EnqueuedMs : properties.Timestamp is { } seconds ? createdMs ?? (seconds * 1000) : null);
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
    private static void PutId(ByteBuffer buffer, string? text, Guid? uuid, EncodedValue kept)
    {
        if (uuid is { } id)
        {
            Encoder.WriteUuid(buffer, id);
            return;
        }

        PutField(buffer, !kept.IsNull && !kept.IsString && SectionDecoder.TextOfId(kept) == text ? null : text, kept);
    }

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

    private static void PutBody(ByteBuffer buffer, MessageDraft draft, in MessageSections kept)
    {
        var body = draft.Message.Body.Span;
        var mayBeEncoded = draft.Sent.HasEncodedBody || (draft.HasEncodedBody && !body.IsEmpty && kept.BodyKind == SectionKind.None);
        if (mayBeEncoded && MessageSections.TrySplit(body, out var encoded) && encoded.Body.Length == body.Length)
        {
            buffer.Put(body);
            return;
        }

        var isValue = kept.BodyKind == SectionKind.Value;
        MessageSections.PutDescriptor(buffer, isValue ? SectionKind.Value : SectionKind.Data);
        buffer.PutSized(isValue && kept.BodyValue.IsString && Utf8.IsValid(body) ? TypeCodes.String8 : TypeCodes.Binary8, body);
    }
}
