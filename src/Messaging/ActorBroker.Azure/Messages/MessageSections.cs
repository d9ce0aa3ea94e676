using ActorBroker.Azure.Wire;
using Amqp;

namespace ActorBroker.Azure.Messages;

/// <summary>The descriptors of a message's sections.</summary>
internal enum SectionKind : byte
{
    None,
    Header = 0x70,
    DeliveryAnnotations,
    Annotations,
    Properties,
    ApplicationProperties,
    Data,
    Sequence,
    Value,
    Footer,
}

/// <summary>The sections of an encoded message, AMQP 1.0 part 3.2. Each property is a section's value, or is missing.</summary>
internal ref struct MessageSections
{
    public EncodedValue Header { get; private set; }

    public EncodedValue DeliveryAnnotations { get; private set; }

    public EncodedValue Annotations { get; private set; }

    public EncodedValue Properties { get; private set; }

    public EncodedValue ApplicationProperties { get; private set; }

    public EncodedValue Footer { get; private set; }

    public SectionKind BodyKind { get; private set; }

    /// <summary>Gets the value of the body if that is one section; otherwise it is missing.</summary>
    public EncodedValue BodyValue { get; private set; }

    /// <summary>Gets all sections of the body, with their descriptors.</summary>
    public ReadOnlySpan<byte> Body { get; private set; }

    /// <summary>Checks a message. Its sections may have any order, because Python's SDK puts the delivery annotations last.</summary>
    /// <exception cref="ConditionException">The message is malformed.</exception>
    public static MessageSections Split(ReadOnlySpan<byte> message)
    {
        var (seen, previous) = (0, SectionKind.None);
        var found = default(MessageSections);
        for (int start = 0, end; start < message.Length; start = end)
        {
            var section = EncodingGuard.Take(message[start..]);
            var parts = section.Code == TypeCodes.Described ? section.Items : default;
            var kind = KnownDescriptors.CodeOf(parts.Next()) is { } code and >= (byte)SectionKind.Header and <= (byte)SectionKind.Footer
                ? (SectionKind)code
                : throw ConditionException.Malformed($"The value at byte {start} of the message is not a section.");
            var isBody = kind is SectionKind.Data or SectionKind.Sequence or SectionKind.Value;
            var bit = 1 << ((isBody ? SectionKind.Data : kind) - SectionKind.Header);
            if ((seen & bit) != 0 && (kind != previous || !isBody || kind == SectionKind.Value))
            {
                throw ConditionException.Malformed($"The section at byte {start} of the message repeats an earlier one.");
            }

            (end, seen, previous) = (start + section.Bytes.Length, seen | bit, kind);
            found.Set(kind, parts.Next());
            found.Body = isBody ? message[(start - found.Body.Length)..end] : found.Body;
        }

        return found;
    }

    /// <summary>Checks bytes that any Kafka producer may have written.</summary>
    public static bool TrySplit(ReadOnlySpan<byte> message, out MessageSections sections)
    {
        try
        {
            sections = Split(message);
            return true;
        }
        catch (ConditionException)
        {
            sections = default;
            return false;
        }
    }

    public static void PutDescriptor(ByteBuffer buffer, SectionKind kind) =>
        buffer.Put([TypeCodes.Described, TypeCodes.SmallULong, (byte)kind]);

    /// <summary>Starts a section that is a list or a map, and returns the position for <see cref="End"/>.</summary>
    public static int Begin(ByteBuffer buffer, SectionKind kind)
    {
        PutDescriptor(buffer, kind);
        return buffer.BeginCompound(kind is SectionKind.Header or SectionKind.Properties ? TypeCodes.List32 : TypeCodes.Map32);
    }

    /// <summary>Ends a section, or removes it if it has no items.</summary>
    public static void End(ByteBuffer buffer, int start, int count)
    {
        buffer.EndCompound(start, count);
        buffer.Shrink(count == 0 ? buffer.WritePos - start + 3 : 0);
    }

    private void Set(SectionKind kind, EncodedValue value)
    {
        var isValid = kind switch
        {
            SectionKind.Value => true,
            SectionKind.Data => value.IsBinary,
            SectionKind.Header or SectionKind.Properties or SectionKind.Sequence => value.IsList,
            _ => value.IsMap,
        };
        if (!isValid && !value.IsNull)
        {
            throw ConditionException.Malformed($"The message's {kind} section has the wrong type 0x{value.Code:x2}.");
        }

        switch (kind)
        {
            case SectionKind.Header:
                Header = value;
                break;
            case SectionKind.DeliveryAnnotations:
                DeliveryAnnotations = value;
                break;
            case SectionKind.Annotations:
                Annotations = value;
                break;
            case SectionKind.Properties:
                Properties = value;
                break;
            case SectionKind.ApplicationProperties:
                ApplicationProperties = value;
                break;
            case SectionKind.Footer:
                Footer = value;
                break;
            default:
                BodyValue = BodyKind == SectionKind.None ? value : default;
                BodyKind = kind;
                break;
        }
    }
}
