using Google.Protobuf;
using ActorBroker.Schemas;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Connect.Serdes;

/// <summary>One occurrence of a field: the bits of a number, or the bytes after a length.</summary>
internal readonly record struct ProtobufWireValue(int Position, long Bits, ArraySegment<byte> Bytes);

/// <summary>A message, split into the occurrences of its known fields. Packed numbers are unpacked.</summary>
internal sealed class ProtobufWireMessage
{
    private readonly Dictionary<int, List<ProtobufWireValue>> fields = [];

    public ProtobufWireMessage(ProtobufType type, ArraySegment<byte> bytes, WorkBudget budget)
    {
        (Budget = budget).Check();
        using var input = new CodedInputStream(bytes.Array ?? [], bytes.Offset, bytes.Count);
        while (input.ReadTag() is not 0 and var tag)
        {
            var (field, wire) = (type.Fields.GetValueOrDefault(WireFormat.GetTagFieldNumber(tag)), WireFormat.GetTagWireType(tag));
            var start = (int)input.Position - bytes.Offset;
            if (field is null)
            {
                input.SkipLastField();
            }
            else if (wire != field.Wire && !(field.IsPackable && wire == WireType.LengthDelimited))
            {
                throw new FormatException($"the field '{field.Name}' is declared as {field.TypeName} but encoded as {wire}");
            }
            else if (wire == WireType.LengthDelimited)
            {
                input.SkipLastField();
                var delimited = bytes[start..((int)input.Position - bytes.Offset)];
                AddBytes(field, start, delimited[(delimited.AsSpan().IndexOfAnyInRange<byte>(0, 0x7F) + 1)..]);
            }
            else
            {
                Add(field, new(start, ReadBits(input, wire), default));
            }
        }

        if (bytes.Array is not null && type.RequiredFields.Find(field => !fields.ContainsKey(field.Number)) is { } missing)
        {
            throw new FormatException($"the required field {type.LocalName}.{missing.Name} is missing");
        }
    }

    public WorkBudget Budget { get; }

    public IReadOnlyList<ProtobufWireValue> All(int number) =>
        fields.TryGetValue(number, out var values) ? values : Array.Empty<ProtobufWireValue>();

    /// <summary>Returns the occurrence that counts for a scalar. An absent field is zero, at position 0.</summary>
    public ProtobufWireValue Last(int number) => fields.TryGetValue(number, out var values) ? values[^1] : default;

    private static long ReadBits(CodedInputStream input, WireType wire) =>
        wire switch { WireType.Fixed32 => input.ReadFixed32(), WireType.Fixed64 => input.ReadSFixed64(), _ => input.ReadInt64() };

    private void AddBytes(ProtobufField field, int position, ArraySegment<byte> bytes)
    {
        if (!field.IsPackable)
        {
            Add(field, new(position, 0, bytes));
            return;
        }

        using var packed = new CodedInputStream(bytes.Array, bytes.Offset, bytes.Count);
        while (!packed.IsAtEnd)
        {
            Add(field, new(position, ReadBits(packed, field.Wire), default));
        }
    }

    private void Add(ProtobufField field, ProtobufWireValue value)
    {
        Budget.Check();
        (fields.GetValueOrDefault(field.Number) ?? (fields[field.Number] = new(1))).Add(value);
    }
}
