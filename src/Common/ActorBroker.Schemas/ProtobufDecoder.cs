using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Schemas;

/// <summary>Converts Protobuf to ProtoJSON, or to a preview that also shows unknown and duplicate fields.</summary>
internal sealed class ProtobufDecoder(JsonSink output)
{
    /// <summary>The library builds a Struct in memory, at many times its encoded size.</summary>
    public const int MaxWellKnownBytes = 1024 * 1024;

    /// <summary>Deeper bytes are not shown as a message, so that a guess cannot exceed the limit on nesting.</summary>
    private const int MaxGuessedDepth = WorkBudget.MaxDepth / 2;

    /// <summary>Gets whether absent fields that have no presence are written, as zero, false, empty or the first enum value.</summary>
    public bool WritesDefaults { get; init; }

    /// <summary>Gets whether unknown fields are written in a form that <see cref="ProtobufUnknownFields"/> encodes again.</summary>
    public bool RoundTrips { get; init; }

    public void WriteMessage(ProtobufType? type, ArraySegment<byte> bytes)
    {
        if (!output.IsPreview && type?.WellKnown is { } wellKnown)
        {
            output.Json.WriteRawValue(bytes.Count <= MaxWellKnownBytes
                ? JsonFormatter.Default.Format(wellKnown.Parser.ParseFrom(bytes.AsSpan()))
                : throw new FormatException($"a {wellKnown.Name} exceeds {MaxWellKnownBytes} bytes"));
            return;
        }

        var values = Split(bytes);
        var fields = (output.IsPreview ? values : Effective(type, values)).ToLookup(static value => value.Number);
        if (!output.IsPreview && type?.RequiredFields.Find(field => !fields.Contains(field.Number)) is { } missing)
        {
            throw new FormatException($"the required field {type.FullName}.{missing.Name} is missing");
        }

        output.Json.WriteStartObject();
        var numbers = WritesDefaults ? WithDefaults(type!, values, fields) : fields.Select(static group => group.Key);
        foreach (var number in numbers.TakeWhile(_ => output.HasRoom()))
        {
            var field = type?.Fields.GetValueOrDefault(number);
            output.Json.WritePropertyName((output.IsPreview ? field?.Name : field?.Descriptor.JsonName) ?? Format(number));
            WriteField(field, fields.Contains(number) || field!.IsRepeated ? fields[number] : [DefaultOf(field)]);
        }

        output.Json.WriteEndObject();
    }

    private List<Occurrence> Split(ArraySegment<byte> bytes)
    {
        var values = new List<Occurrence>();
        using var input = Open(bytes);

        // Each value takes more than four bytes of a preview, so later ones would not be shown.
        while (output.HasRoom() && !(output.IsPreview && values.Count > output.MaxBytes / 4) && input.ReadTag() is var tag and not 0)
        {
            var start = (int)input.Position - bytes.Offset;
            input.SkipLastField();
            var value = bytes[start..((int)input.Position - bytes.Offset)];
            var wire = WireFormat.GetTagWireType(tag);
            values.Add(new Occurrence((int)(tag >> 3), wire, wire switch
            {
                WireType.LengthDelimited => value[(value.AsSpan().IndexOfAnyInRange((byte)0, (byte)0x7f) + 1)..],
                WireType.StartGroup => value[..^CodedOutputStream.ComputeRawVarint32Size(tag)],
                > WireType.Fixed32 => throw new InvalidDataException($"{wire} is not a wire type"),
                _ => value,
            }));
        }

        return values;
    }

    /// <summary>Returns the fields to write, in order of their numbers. Unknown fields that end the message stay at its end.</summary>
    private static IEnumerable<int> WithDefaults(ProtobufType type, List<Occurrence> values, ILookup<int, Occurrence> fields)
    {
        var numbers = fields.Select(static group => group.Key).Union(type.Fields.Values.Where(HasDefault).Select(static one => one.Number));
        var trailing = values.Skip(values.FindLastIndex(value => type.Fields.ContainsKey(value.Number)) + 1)
            .Select(static value => value.Number).Where(fields.Contains).Distinct().ToList();
        return trailing is [] ? numbers.Order() : numbers.Except(trailing).Order().Concat(trailing);
    }

    /// <summary>Drops oneof members that a later member replaces, and unknown fields unless the result must round-trip.</summary>
    private IEnumerable<Occurrence> Effective(ProtobufType? type, List<Occurrence> values)
    {
        var kept = new Stack<Occurrence>(values.Count);
        var winners = new Dictionary<int, int>();
        for (var i = values.Count - 1; i >= 0; i--)
        {
            var field = type?.Fields.GetValueOrDefault(values[i].Number)?.Descriptor;
            if (field is null && !RoundTrips)
            {
                continue;
            }

            if (field is not { HasOneofIndex: true }
                || winners.TryAdd(field.OneofIndex, field.Number) || winners[field.OneofIndex] == field.Number)
            {
                kept.Push(values[i]);
            }
            else
            {
                winners[field.OneofIndex] = 0;
            }
        }

        return kept.OrderBy(static value => value.Number);
    }

    private void WriteField(ProtobufField? field, IEnumerable<Occurrence> values)
    {
        if (field is { IsMap: true } && values.All(static value => value.Wire == WireType.LengthDelimited))
        {
            WriteMap(field.Type!.Fields[1], field.Type.Fields[2], values);
        }
        else if (field is { IsRepeated: true } || ((output.IsPreview || field is null) && values.Count() > 1))
        {
            output.Json.WriteStartArray();
            foreach (var value in values.TakeWhile(_ => output.HasRoom()))
            {
                WriteValue(field, value);
            }

            output.Json.WriteEndArray();
        }
        else if (field?.Kind is FieldKind.Message or FieldKind.Group && values.Count() > 1)
        {
            // Occurrences of a singular message are merged, which is the same as concatenating them.
            WriteValue(field, values.Last() with { Bytes = values.SelectMany(static value => value.Bytes).ToArray() });
        }
        else
        {
            WriteValue(field, values.Last());
        }
    }

    private void WriteMap(ProtobufField keyField, ProtobufField valueField, IEnumerable<Occurrence> entries)
    {
        var pairs = entries.Select(entry => Split(entry.Bytes)).Select(parts => (
            Key: KeyOf(keyField, parts.FindLast(static part => part.Number == 1) ?? DefaultOf(keyField)),
            Value: parts.FindLast(static part => part.Number == 2)));
        output.Json.WriteStartObject();
        var shown = output.IsPreview ? pairs : pairs.GroupBy(static pair => pair.Key, static (_, duplicates) => duplicates.Last());
        foreach (var (key, value) in shown.TakeWhile(_ => output.HasRoom()))
        {
            output.Json.WritePropertyName(key);
            WriteValue(valueField, value ?? DefaultOf(valueField));
        }

        output.Json.WriteEndObject();
    }

    private static bool HasDefault(ProtobufField field) => !field.Descriptor.HasExtendee && (field.IsRepeated || field.OmitsDefault);

    private static Occurrence DefaultOf(ProtobufField field) =>
        new(field.Number, field.Wire, new byte[
            field.Wire switch { WireType.Varint => 1, WireType.Fixed32 => 4, WireType.Fixed64 => 8, _ => 0 }]);

    private string KeyOf(ProtobufField field, Occurrence key)
    {
        using var input = Open(key.Bytes);
        return key.Wire != field.Wire && !output.IsPreview ? throw Mismatch(field, key)
            : key.Wire == WireType.LengthDelimited ? output.TextOf(key.Bytes)
            : field.Kind == FieldKind.Bool ? (input.ReadBool() ? "true" : "false")
            : Format(ReadInteger(field.Kind, input));
    }

    private void WriteValue(ProtobufField? field, Occurrence value)
    {
        if (field is { IsPackable: true } && value.Wire == WireType.LengthDelimited)
        {
            using var input = Open(value.Bytes);
            while (!input.IsAtEnd && output.HasRoom())
            {
                WriteScalar(field, input);
            }
        }
        else if (field is null && RoundTrips)
        {
            WriteExactly(value);
        }
        else if (field is null or { Kind: FieldKind.Message, Type: null } || value.Wire != field.Wire)
        {
            WriteUnknown(output.IsPreview ? value : throw Mismatch(field!, value));
        }
        else if (field.Kind is FieldKind.Message or FieldKind.Group)
        {
            WriteMessage(field.Type, value.Bytes);
        }
        else if (field.Kind is FieldKind.String or FieldKind.Bytes)
        {
            output.Json.WriteStringValue(field.Kind == FieldKind.String ? output.TextOf(value.Bytes)
                : output.IsPreview ? output.HexOf(value.Bytes)
                : Convert.ToBase64String(output.Clip(value.Bytes)));
        }
        else
        {
            using var input = Open(value.Bytes);
            WriteScalar(field, input);
        }
    }

    private void WriteScalar(ProtobufField field, CodedInputStream input)
    {
        switch (field.Kind)
        {
            case FieldKind.Double:
                output.Real(input.ReadDouble());
                break;
            case FieldKind.Float:
                output.Real(input.ReadFloat());
                break;
            case FieldKind.Bool:
                output.Json.WriteBooleanValue(input.ReadBool());
                break;
            case FieldKind.Enum:
                WriteEnum(field.Type!, input.ReadEnum());
                break;
            case FieldKind.Int64 or FieldKind.Uint64 or FieldKind.Sint64 or FieldKind.Fixed64 or FieldKind.Sfixed64 when !output.IsPreview:
                output.Json.WriteStringValue(Format(ReadInteger(field.Kind, input)));
                break;
            default:
                output.Json.WriteNumberValue(ReadInteger(field.Kind, input));
                break;
        }
    }

    private void WriteEnum(ProtobufType type, int number)
    {
        if (type.IsNullValue && !output.IsPreview)
        {
            output.Json.WriteNullValue();
        }
        else if (type.Enum!.Value.FirstOrDefault(value => value.Number == number) is { } known)
        {
            output.Json.WriteStringValue(known.Name);
        }
        else
        {
            output.Json.WriteNumberValue(number);
        }
    }

    private static decimal ReadInteger(FieldKind kind, CodedInputStream input) => kind switch
    {
        FieldKind.Int32 => input.ReadInt32(),
        FieldKind.Uint32 => input.ReadUInt32(),
        FieldKind.Sint32 => input.ReadSInt32(),
        FieldKind.Fixed32 => input.ReadFixed32(),
        FieldKind.Sfixed32 => input.ReadSFixed32(),
        FieldKind.Uint64 => input.ReadUInt64(),
        FieldKind.Sint64 => input.ReadSInt64(),
        FieldKind.Fixed64 => input.ReadFixed64(),
        FieldKind.Sfixed64 => input.ReadSFixed64(),
        _ => input.ReadInt64(),
    };

    /// <summary>The wire format does not distinguish text, messages and bytes, so this shows the first that fits.</summary>
    private void WriteUnknown(Occurrence value)
    {
        using var input = Open(value.Bytes);
        switch (value.Wire)
        {
            case WireType.Varint:
                output.Json.WriteNumberValue(input.ReadInt64());
                break;
            case WireType.Fixed64:
                output.Real(input.ReadDouble());
                break;
            case WireType.Fixed32:
                output.Real(input.ReadFloat());
                break;
            case WireType.LengthDelimited when PayloadBytes.IsText(value.Bytes):
                output.Json.WriteStringValue(output.TextOf(value.Bytes));
                break;
            case var _ when IsMessage(value.Bytes):
                WriteMessage(null, value.Bytes);
                break;
            default:
                output.Json.WriteStringValue(output.HexOf(value.Bytes));
                break;
        }
    }

    /// <summary>Writes an unknown field with its wire type. A preview omits the wire type if the value implies it.</summary>
    private void WriteExactly(Occurrence value)
    {
        using var input = Open(value.Bytes);
        var bytes = value.Bytes.AsSpan();
        switch (value.Wire, output.IsPreview)
        {
            case (WireType.Varint, true):
                output.Json.WriteNumberValue(input.ReadInt64());
                return;
            case (WireType.Fixed64, true) when BinaryPrimitives.ReadDoubleLittleEndian(bytes) is var real && double.IsFinite(real):
                // Without ".0" it would be read as a varint. The writer would not indent it as a raw value.
                var digits = real.ToString(CultureInfo.InvariantCulture);
                JsonElement.Parse(digits.AsSpan().ContainsAny('.', 'E') ? digits : $"{digits}.0").WriteTo(output.Json);
                return;
            case (WireType.LengthDelimited, true) when PayloadBytes.IsText(bytes) && !bytes.StartsWith("0x"u8):
                output.Json.WriteStringValue(output.TextOf(bytes));
                return;
            case (WireType.LengthDelimited, true):
                WriteFieldsOrBytes(value.Bytes);
                return;
        }

        output.Json.WriteStartObject();
        switch (value.Wire)
        {
            case WireType.Varint:
                output.Json.WriteString("varint", Format(input.ReadInt64()));
                break;
            case WireType.Fixed64:
                output.Json.WriteString("fixed64", Format(input.ReadFixed64()));
                break;
            case WireType.Fixed32 when output.IsPreview && float.IsFinite(BinaryPrimitives.ReadSingleLittleEndian(bytes)):
                output.Json.WriteNumber("float", input.ReadFloat());
                break;
            case WireType.Fixed32:
                output.Json.WriteNumber("fixed32", input.ReadFixed32());
                break;
            default:
                output.Json.WritePropertyName(value.Wire == WireType.StartGroup ? "group" : "bytes");
                WriteFieldsOrBytes(value.Bytes);
                break;
        }

        output.Json.WriteEndObject();
    }

    private void WriteFieldsOrBytes(ArraySegment<byte> bytes)
    {
        if (!output.IsPreview)
        {
            output.Json.WriteBase64StringValue(bytes);
        }
        else if (output.Json.CurrentDepth < MaxGuessedDepth && IsMessage(bytes) && IsCanonical(Split(bytes), bytes.Count))
        {
            WriteMessage(null, bytes);
        }
        else
        {
            output.Json.WriteStringValue(output.HexOf(bytes));
        }
    }

    /// <summary>Returns whether the fields encode to the same bytes: no number is padded, and repetitions are adjacent.</summary>
    private static bool IsCanonical(List<Occurrence> values, int length)
    {
        var (seen, previous) = (new HashSet<int>(), 0);
        foreach (var (number, wire, bytes) in values)
        {
            var isPadded = wire == WireType.Varint && bytes.AsSpan() is [_, .., 0] or { Length: 10 } and [.., > 1];
            if (isPadded || (number != previous && !seen.Add(number)))
            {
                return false;
            }

            previous = number;
            length -= (CodedOutputStream.ComputeTagSize(number) * (wire == WireType.StartGroup ? 2 : 1)) + bytes.Count
                + (wire == WireType.LengthDelimited ? CodedOutputStream.ComputeLengthSize(bytes.Count) : 0);
        }

        return length == 0;
    }

    private bool IsMessage(ArraySegment<byte> bytes)
    {
        try
        {
            Split(bytes);
            return true;
        }
        catch (Exception problem) when (problem is InvalidProtocolBufferException or InvalidDataException)
        {
            return false;
        }
    }

    private static FormatException Mismatch(ProtobufField field, Occurrence value) =>
        new($"the field '{field.Name}' is declared as {field.Kind} but encoded as {value.Wire}");

    private static string Format(decimal number) => number.ToString(CultureInfo.InvariantCulture);

    private static CodedInputStream Open(ArraySegment<byte> bytes) => new(bytes.Array, bytes.Offset, bytes.Count);

    /// <param name="Bytes">The value without its tag and length.</param>
    private sealed record Occurrence(int Number, WireType Wire, ArraySegment<byte> Bytes);
}
