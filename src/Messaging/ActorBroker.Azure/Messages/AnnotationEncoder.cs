using System.Globalization;
using System.Text;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using Amqp;
using Encoder = Amqp.Types.Encoder;

namespace ActorBroker.Azure.Messages;

/// <summary>Writes the sections of a delivery that are annotations. Clients reject a map that repeats a key, so none is repeated.</summary>
internal static class AnnotationEncoder
{
    public static void PutDeliveryAnnotations(ByteBuffer buffer, MessageDraft draft, EncodedValue kept, in DeliveryStamp stamp)
    {
        var added = stamp.DeliveryAnnotations;
        if (kept.IsNull && added is null)
        {
            return;
        }

        var start = MessageSections.Begin(buffer, SectionKind.DeliveryAnnotations);
        var count = 0;
        foreach (var (key, value) in added ?? [])
        {
            buffer.PutValue(key);
            buffer.PutValue(value);
            count += 2;
        }

        var replaced = added?.Keys.Select(static key => $"{key}").ToHashSet();
        MessageSections.End(buffer, start, count + PutKept(buffer, draft, kept, replaced, stamp));
    }

    public static void PutFooter(ByteBuffer buffer, MessageDraft draft, EncodedValue kept, in DeliveryStamp stamp)
    {
        if (!kept.IsNull)
        {
            var start = MessageSections.Begin(buffer, SectionKind.Footer);
            MessageSections.End(buffer, start, PutKept(buffer, draft, kept, null, stamp));
        }
    }

    /// <summary>Writes the message annotations. Call it after the application properties that are left out have been counted.</summary>
    public static void PutMessageAnnotations(ByteBuffer buffer, MessageDraft draft, EncodedValue kept, in DeliveryStamp stamp)
    {
        var properties = draft.Properties;
        var start = MessageSections.Begin(buffer, SectionKind.Annotations);
        var replaced = kept.IsNull ? null : draft.Annotations.Select(static field => field.Key).ToHashSet();
        if (draft.Omitted > 0 || stamp.NeedsDotNetTypes)
        {
            replaced?.Add(MessageConversions.OmittedCount);
        }

        var count = PutKept(buffer, draft, kept, replaced, stamp)
            + PutConverted(buffer, draft, stamp)
            + PutNumber(buffer, AnnotationNames.Sequence, stamp.Sequence)
            + PutNumber(buffer, AnnotationNames.EnqueuedSequence, stamp.State is null ? null : stamp.Sequence)
            + PutTime(buffer, AnnotationNames.EnqueuedTime, stamp.EnqueuedMs)
            + PutTime(buffer, AnnotationNames.LockedUntil, stamp.LockedUntilMs)
            + PutText(buffer, AnnotationNames.Offset, stamp.Offset?.ToString(CultureInfo.InvariantCulture))
            + PutText(buffer, AnnotationNames.DeadLetterSource, properties.DeadLetterSource)
            + PutNumber(buffer, AnnotationNames.OmittedCount, draft.Omitted > 0 ? draft.Omitted : null);
        var key = draft.Message.RoutingKey;
        if (key is not "" && key != stamp.DefaultKey && kept.Find(AnnotationNames.PartitionKey).Bytes.IsEmpty)
        {
            count += PutText(buffer, AnnotationNames.PartitionKey, key);
        }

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

    private static int PutKept(ByteBuffer buffer, MessageDraft draft, EncodedValue map, HashSet<string>? replaced, in DeliveryStamp stamp)
    {
        var count = 0;
        for (var items = map.Items; !items.IsEnd;)
        {
            var key = items.Next();
            var value = items.Next();
            if (AnnotationNames.IsServers(key) || replaced?.Contains(RawText.Decode(key.Content)) == true)
            {
                continue;
            }

            if (stamp.NeedsDotNetTypes && !FieldValues.HasDotNetType(value))
            {
                draft.Omitted++;
                continue;
            }

            buffer.Put(key.Bytes);
            buffer.Put(value.Bytes);
            count += 2;
        }

        return count;
    }

    private static int PutConverted(ByteBuffer buffer, MessageDraft draft, in DeliveryStamp stamp)
    {
        var count = 0;
        for (var index = 0; index < draft.Annotations.Count; index++)
        {
            var (name, value) = draft.Annotations[index];
            var start = buffer.WritePos;
            buffer.PutSized(TypeCodes.Symbol8, Encoding.ASCII.GetBytes(name));
            var key = new EncodedValue(buffer.Written()[start..]);
            var isReserved = AnnotationNames.IsServers(key) || key.Is(AnnotationNames.PartitionKey) || key.Is(AnnotationNames.ScheduledTime)
                || key.Is(AnnotationNames.OmittedCount);
            if (isReserved || (stamp.NeedsDotNetTypes && !FieldValues.HasDotNetType(value)))
            {
                draft.Omitted += isReserved ? 0 : 1;
                buffer.Shrink(buffer.WritePos - start);
                continue;
            }

            FieldValues.Put(buffer, value, hasSymbolKeys: true);
            count += 2;
        }

        return count;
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

    private static int PutText(ByteBuffer buffer, ReadOnlySpan<byte> name, string? text)
    {
        if (text is null)
        {
            return 0;
        }

        buffer.PutSized(TypeCodes.Symbol8, name);
        Encoder.WriteString(buffer, text, smallEncoding: true);
        return 2;
    }
}
