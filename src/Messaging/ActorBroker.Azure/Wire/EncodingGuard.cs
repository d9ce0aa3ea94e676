using System.Buffers.Binary;
using static ActorBroker.Azure.Wire.TypeCodes;

namespace ActorBroker.Azure.Wire;

/// <summary>Checks the structure of an encoded value in linear time, before anything else reads it.</summary>
/// <remarks>
/// AMQPNetLite's decoder recurses without a limit, and allocates by the counts that the input claims. It also ignores sizes, and does not
/// skip a list's unknown fields, after which it would take the content of other values for structure.
/// </remarks>
internal ref struct EncodingGuard
{
    public const int MaxDepth = 64;

    /// <summary>The most values that the library decodes at once. Each becomes an object.</summary>
    public const int MaxDecodedValues = 100_000;

    /// <summary>The most entries of a map that the library decodes. Keys with equal hash codes would take quadratic time.</summary>
    public const int MaxDecodedEntries = 4096;

    private bool isForLibrary;
    private long values;

    /// <summary>Returns the first value of some bytes.</summary>
    /// <param name="isForLibrary">Whether <see cref="TypeCodec"/> will decode the value into objects.</param>
    /// <exception cref="ConditionException">The value is malformed, or exceeds a limit.</exception>
    public static EncodedValue Take(ReadOnlySpan<byte> bytes, bool isForLibrary = false)
    {
        var guard = new EncodingGuard { isForLibrary = isForLibrary };
        return new(bytes[..guard.Measure(bytes, 0)]);
    }

    private static ConditionException Truncated() => ConditionException.Malformed("A value is shorter than its size or count states.");

    private static void CheckFields(EncodedValue descriptor, EncodedValue value)
    {
        if (KnownDescriptors.FieldCountOf(descriptor) is not { } known)
        {
            return;
        }

        var isValid = known != KnownDescriptors.Section && value.IsList;
        for (var fields = isValid ? value.Items : default; isValid && !fields.IsEnd; known--)
        {
            isValid = fields.Next().IsNull || known > 0;
        }

        if (!isValid)
        {
            throw ConditionException.Malformed(
                $"The type 0x{KnownDescriptors.CodeOf(descriptor):x} is misplaced, or has the wrong fields.");
        }
    }

    private int Measure(ReadOnlySpan<byte> bytes, int depth)
    {
        if (bytes.IsEmpty || depth > MaxDepth)
        {
            throw bytes.IsEmpty ? Truncated() : ConditionException.Malformed($"Values are nested more than {MaxDepth} levels deep.");
        }

        if (bytes[0] != Described)
        {
            return 1 + MeasureContent(bytes[0], bytes[1..], depth);
        }

        var start = 1 + Measure(bytes[1..], depth + 1);
        var end = start + Measure(bytes[start..], depth + 1);
        if (isForLibrary)
        {
            CheckFields(new(bytes[1..start]), new(bytes[start..end]));
        }

        return end;
    }

    private int MeasureContent(byte code, ReadOnlySpan<byte> bytes, int depth)
    {
        var length = IsDefined(code)
            ? EncodedValue.LengthOf(code, bytes)
            : throw ConditionException.Malformed($"0x{code:x2} is not a format code of AMQP 1.0.");
        Count(1);
        if (length > bytes.Length)
        {
            throw Truncated();
        }

        if (code >= List8)
        {
            var width = EncodedValue.SizeWidth(code);
            var count = length < 2 * width ? throw Truncated() : width == 1 ? bytes[1] : BinaryPrimitives.ReadUInt32BigEndian(bytes[4..]);
            var items = bytes[(2 * width)..(int)length];
            if ((code >= Array8 ? MeasureElements(items, count, depth + 1) : MeasureItems(code, items, count, depth + 1)) != items.Length)
            {
                throw ConditionException.Malformed("The size of a list, map or array does not match its count.");
            }
        }

        return (int)length;
    }

    private int MeasureItems(byte code, ReadOnlySpan<byte> items, uint count, int depth)
    {
        if (code is Map8 or Map32 && (count % 2 == 1 || (isForLibrary && count > 2 * MaxDecodedEntries)))
        {
            throw ConditionException.Malformed($"A map has a key without a value, or more than {MaxDecodedEntries} entries.");
        }

        var length = 0;
        for (; count > 0; count--)
        {
            length += Measure(items[length..], depth);
        }

        return length;
    }

    private int MeasureElements(ReadOnlySpan<byte> items, uint count, int depth)
    {
        // Python's SDK omits the element type of an empty array.
        if (items.IsEmpty && count == 0 && !isForLibrary)
        {
            return 0;
        }

        var length = 0;
        while (length < items.Length && items[length] == Described)
        {
            length += 1 + Measure(items[(length + 1)..], ++depth);
        }

        var code = length == items.Length ? throw Truncated()
            : depth > MaxDepth ? throw ConditionException.Malformed($"Values are nested more than {MaxDepth} levels deep.")
            : items[length++];
        if (code is >= Null and <= List0)
        {
            // These elements have no bytes, so nothing else limits their count.
            Count(count);
            return length;
        }

        for (; count > 0; count--)
        {
            length += MeasureContent(code, items[length..], depth);
        }

        return length;
    }

    private void Count(long added)
    {
        if ((values += added) > MaxDecodedValues && isForLibrary)
        {
            throw ConditionException.Malformed($"A frame or a request has more than {MaxDecodedValues} values.");
        }
    }
}
