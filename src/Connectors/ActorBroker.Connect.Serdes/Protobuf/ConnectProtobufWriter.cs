using System.Globalization;
using System.Numerics;
using System.Text;
using ActorBroker.Connect.Data;
using ActorBroker.Schemas;
using static ActorBroker.Connect.Serdes.ConnectProtobufNames;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Connect.Serdes;

/// <summary>Writes Connect values as a message type, matching fields by name. Not thread-safe.</summary>
internal sealed class ConnectProtobufWriter(ProtobufConverterOptions options, ProtobufWireBuffer output)
{
    private const int NotInUnion = -1;

    private readonly Dictionary<(ProtobufType, ConnectSchema), (ProtobufField Target, int Index, int Member)[]> layouts = [];

    public void WriteMessage(ProtobufType type, ConnectSchema schema, object value)
    {
        switch (value)
        {
            case ConnectStruct fields:
                foreach (var (target, index, member) in LayoutOf(type, schema))
                {
                    if ((member == NotInUnion ? fields : fields[index]) is ConnectStruct parent)
                    {
                        var position = member == NotInUnion ? index : member;
                        WriteField(target, parent.Schema.Fields[position].Schema, parent.Values[position], parent.Schema.IsChangeEvent);
                    }
                }

                break;
            case KeyValuePair<object?, object?> entry:
                WriteField(FieldOf(type, "key"), schema.KeySchema!, entry.Key);
                WriteField(FieldOf(type, "value"), schema.ValueSchema!, entry.Value);
                break;
            case var _ when IsWrapper(type):
                WriteField(type.Fields[1], schema, value);
                break;
            default:
                foreach (var (index, part) in Split(type, schema, value).Index())
                {
                    WriteTagged(type.Fields[index + 1], schema, part);
                }

                break;
        }
    }

    /// <summary>Returns the fields of the message for a logical type.</summary>
    private static object[] Split(ProtobufType type, ConnectSchema schema, object value) => (LogicalTypeOf(type), value) switch
    {
        (ConnectLogicalType.Decimal, ConnectDecimal number) =>
            [number.ToBytes(), BigInteger.Abs(number.Unscaled).ToString(CultureInfo.InvariantCulture).Length, number.Scale],
        (ConnectLogicalType.Date, ConnectInstant instant) when new JavaCalendar(isIso: true).ToDate(instant.Days) is var date =>
            [date.Year, date.Month, date.Day],
        (ConnectLogicalType.Time, ConnectInstant(var ms)) => [ms / 3_600_000, ms / 60_000 % 60, ms / 1000 % 60, ms % 1000 * 1_000_000],
        (ConnectLogicalType.Timestamp, ConnectInstant(var ms)) =>
            [JavaCalendar.FloorDiv(ms, 1000), JavaCalendar.FloorMod(ms, 1000) * 1_000_000],
        _ => throw new ConnectDataException($"Cannot write {schema} as the message {type.LocalName}."),
    };

    private static ProtobufField FieldOf(ProtobufType type, string name) => type.FieldsByName.GetValueOrDefault(name)
        ?? throw new ConnectDataException($"The message {type.LocalName} has no field '{name}'. Add it, or exclude it with ReplaceField.");

    private static ConnectDataException Mismatch(ProtobufField field, object? value) =>
        new($"Field '{field.Name}' is {(field.IsRepeated ? "repeated " : "")}{field.TypeName} "
            + $"and cannot hold {ConnectValues.Describe(value)}.");

    private static long BitsOf(ProtobufField field, ConnectSchema schema, object value) => (field.Kind, value) switch
    {
        (FieldKind.Double, _) => BitConverter.DoubleToInt64Bits((double)JavaNumbers.Cast(value, ConnectType.Float64)),
        (FieldKind.Float, _) => BitConverter.SingleToUInt32Bits((float)JavaNumbers.Cast(value, ConnectType.Float32)),
        (FieldKind.Bool, bool flag) => flag ? 1 : 0,
        (FieldKind.Enum, string symbol) => NumberOf(field, symbol),
        (_, ConnectInstant instant) => BitsOf(field, ConnectValues.Encode(schema, instant)),
        (_, sbyte or short or int or long) => BitsOf(field, Convert.ToInt64(value, CultureInfo.InvariantCulture)),
        _ => throw Mismatch(field, value),
    };

    private static int NumberOf(ProtobufField field, string symbol) =>
        field.Type!.Enum!.Value.FirstOrDefault(known => known.Name == symbol)?.Number
        ?? throw new ConnectDataException($"The value of field '{field.Name}' is not a symbol of {field.TypeName}.");

    private static long BitsOf(ProtobufField field, long number) => field.Kind switch
    {
        FieldKind.Int64 or FieldKind.Uint64 or FieldKind.Fixed64 or FieldKind.Sfixed64 => number,
        FieldKind.Int32 or FieldKind.Sfixed32 or FieldKind.Enum when number == (int)number => number,
        FieldKind.Uint32 or FieldKind.Fixed32 when number == (uint)number => number,
        FieldKind.Sint32 or FieldKind.Sint64 when number == (int)number || field.Kind == FieldKind.Sint64 => (number << 1) ^ (number >> 63),
        _ => throw new ConnectDataException($"The integer in field '{field.Name}' does not fit {field.TypeName}."),
    };

    private (ProtobufField Target, int Index, int Member)[] LayoutOf(ProtobufType type, ConnectSchema schema) =>
        layouts.TryGetValue((type, schema), out var layout) ? layout : layouts[(type, schema)] = CreateLayout(type, schema);

    private (ProtobufField Target, int Index, int Member)[] CreateLayout(ProtobufType type, ConnectSchema schema)
    {
        var layout = schema.Fields
            .SelectMany(static (field, index) => IsUnion(field.Schema)
                ? field.Schema.Fields.Select((inner, member) => (inner.Name, index, member))
                : [(field.Name, index, NotInUnion)])
            .Select(one => (Target: FieldOf(type, Identifier(one.Name, options)), one.index, one.member))
            .OrderBy(static one => one.Target.Number).ToArray();
        return type.RequiredFields.Except(layout.Select(static one => one.Target)).FirstOrDefault() is { } missing
            ? throw new ConnectDataException($"The record has no field '{missing.Name}', which {type.LocalName} requires.")
            : layout;
    }

    private void WriteField(ProtobufField field, ConnectSchema schema, object? value, bool isColumn = false)
    {
        var keepsNull = schema.IsOptional && (options.IgnoreDefaultForNullables ?? isColumn);
        switch (value ??= ConnectValues.ResolveNull(schema, !keepsNull, field.Name))
        {
            case null when field.Descriptor.Label != Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label.Required:
                break;
            case ConnectMap map when field.IsRepeated:
                foreach (var entry in map.Entries)
                {
                    WriteTagged(field, schema, entry);
                }

                break;
            case IReadOnlyList<object?> list when field.IsRepeated:
                WriteItems(field, schema.ValueSchema!, list);
                break;
            default:
                WriteTagged(field, schema, value);
                break;
        }
    }

    private void WriteItems(ProtobufField field, ConnectSchema items, IReadOnlyList<object?> list)
    {
        if (!field.IsPacked || list.Count == 0)
        {
            foreach (var item in list)
            {
                WriteTagged(field, items, item);
            }

            return;
        }

        output.Tag(field.Number, WireType.LengthDelimited);
        var start = output.Written.Length;
        foreach (var item in list)
        {
            output.Number(BitsOf(field, items, item ?? throw Mismatch(field, null)), field.Wire);
        }

        output.Delimit(start);
    }

    private void WriteTagged(ProtobufField field, ConnectSchema schema, object? value)
    {
        var tagStart = output.Written.Length;
        output.Tag(field.Number, field.Wire);
        var start = output.Written.Length;
        switch (field.Kind, value)
        {
            case (FieldKind.Message, not null):
                WriteMessage(field.Type!, schema, value);
                break;
            case (FieldKind.String, string text):
                Encoding.UTF8.GetBytes(text, output.Append(Encoding.UTF8.GetByteCount(text)));
                break;
            case (FieldKind.Bytes, byte[] or ConnectDecimal):
                var bytes = value as byte[] ?? ConnectValues.Encode(schema, (ConnectDecimal)value);
                bytes.CopyTo(output.Append(bytes.Length));
                break;
            default:
                output.Number(BitsOf(field, schema, value ?? throw Mismatch(field, null)), field.Wire);
                break;
        }

        if (field.Wire == WireType.LengthDelimited)
        {
            output.Delimit(start);
        }

        // Every default value is encoded as zeros.
        if (field.OmitsDefault && !field.Descriptor.Proto3Optional && !output.Written[start..].ContainsAnyExcept((byte)0))
        {
            output.Truncate(tagStart);
        }
    }
}
