using System.Globalization;
using System.Text;
using ActorBroker.Connect.Data;
using ActorBroker.Schemas;
using static ActorBroker.Connect.Serdes.ConnectProtobufNames;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace ActorBroker.Connect.Serdes;

/// <summary>Maps the Protobuf types that become primitive or logical Connect types.</summary>
internal static class ProtobufScalarMapping
{
    public static ConnectSchema SchemaOf(ProtobufField field, string? connectType) => field.Kind switch
    {
        FieldKind.Int32 or FieldKind.Sint32 or FieldKind.Sfixed32 when connectType is "int8" or "int16" =>
            connectType == "int8" ? ConnectSchema.Int8 : ConnectSchema.Int16,
        FieldKind.Int32 => ConnectSchema.Int32,
        FieldKind.Int64 => ConnectSchema.Int64,
        FieldKind.Float => ConnectSchema.Float32,
        FieldKind.Double => ConnectSchema.Float64,
        FieldKind.Bool => ConnectSchema.Boolean,
        FieldKind.String => ConnectSchema.String,
        FieldKind.Bytes => ConnectSchema.Bytes,
        FieldKind.Sint32 or FieldKind.Sfixed32 => ConnectSchema.Int32.WithParameter(TypeParameter, field.TypeName),
        FieldKind.Group => throw new FormatException($"the field '{field.Name}' is a group, which Connect does not support"),
        _ => ConnectSchema.Int64.WithParameter(TypeParameter, field.TypeName),
    };

    public static object Read(FieldKind kind, ConnectType type, ProtobufWireValue value) => kind switch
    {
        FieldKind.Float => BitConverter.Int32BitsToSingle((int)value.Bits),
        FieldKind.Double => BitConverter.Int64BitsToDouble(value.Bits),
        FieldKind.Bool => ConnectValues.Box(value.Bits != 0),
        FieldKind.String => Encoding.UTF8.GetString(value.Bytes),
        FieldKind.Bytes => value.Bytes.AsSpan().ToArray(),
        FieldKind.Sint32 or FieldKind.Sint64 => JavaNumbers.FromInteger((value.Bits >>> 1) ^ -(value.Bits & 1), type),
        FieldKind.Uint32 => (long)(uint)value.Bits,
        _ => JavaNumbers.FromInteger(value.Bits, type),
    };

    /// <summary>Encodes what an absent field stands for: zero, the first symbol of an enum, or proto2's declared default.</summary>
    public static ProtobufWireValue DefaultOf(ProtobufField field)
    {
        var text = field.Descriptor.DefaultValue;
        var bits = field.Kind switch
        {
            FieldKind.Enum => field.Type!.Enum!.Value.MaxBy(symbol => symbol.Name == text)?.Number ?? 0,
            _ when text.Length == 0 || field.Kind is FieldKind.String or FieldKind.Bytes => 0,
            FieldKind.Bool => text == "true" ? 1 : 0,
            FieldKind.Float => BitConverter.SingleToInt32Bits((float)(ProtoLiterals.ParseReal(text) ?? 0)),
            FieldKind.Double => BitConverter.DoubleToInt64Bits(ProtoLiterals.ParseReal(text) ?? 0),
            _ => (long)(ProtoLiterals.ParseInteger(text, field.Kind) ?? 0),
        };
        var bytes = text.Length > 0 ? (ProtoLiterals.ParseDefault(text, field.Kind) as ProtoString)?.Bytes.ToByteArray() : null;
        bits = field.Kind is FieldKind.Sint32 or FieldKind.Sint64 ? (bits << 1) ^ (bits >> 63) : bits;
        return new(0, bits, bytes ?? default(ArraySegment<byte>));
    }

    public static ProtobufMapping? Logical(ProtobufType type, Dictionary<string, string> metadata) => LogicalTypeOf(type) switch
    {
        ConnectLogicalType.Decimal => Decimal(metadata),
        ConnectLogicalType.Date => new(ConnectSchema.Date, static date =>
            ConnectInstant.FromDays((int)new JavaCalendar(isIso: true).ToDays(date.Last(1).Bits, date.Last(2).Bits, date.Last(3).Bits))),
        ConnectLogicalType.Time => new(ConnectSchema.Time, static time =>
            Instant((time.Last(1).Bits * 3600) + (time.Last(2).Bits * 60) + time.Last(3).Bits, time.Last(4).Bits)),
        ConnectLogicalType.Timestamp => new(ConnectSchema.Timestamp, static stamp => Instant(stamp.Last(1).Bits, stamp.Last(2).Bits)),
        _ => null,
    };

    /// <summary>Returns the parameters in a field's <c>confluent.field_meta</c> option.</summary>
    public static Dictionary<string, string> MetadataOf(ProtobufType owner, ProtobufField field)
    {
        var metadata = new Dictionary<string, string>();
        var written = owner.File.WrittenOptions?.GetValueOrDefault(field.Descriptor) ?? [];
        Collect(written.Where(static option => option.Path[0].EndsWith("field_meta)", StringComparison.Ordinal)));
        return metadata;

        void Collect(IEnumerable<ProtoOption> options)
        {
            foreach (var entry in options.SelectMany(static option => option.Value.AsItems()).OfType<ProtoAggregate>())
            {
                metadata[Text(entry, "key")] = Text(entry, "value");
                Collect(entry.Fields);
            }
        }

        static string Text(ProtoAggregate entry, string name) =>
            (entry.Fields.FirstOrDefault(member => member.Name == name)?.Value as ProtoString)?.Bytes.ToStringUtf8() ?? "";
    }

    private static ConnectInstant Instant(long seconds, long nanoseconds) => new((seconds * 1000) + (nanoseconds / 1_000_000));

    private static ProtobufMapping Decimal(Dictionary<string, string> metadata)
    {
        var schema = ConnectSchema.Decimal(
            int.TryParse(metadata.GetValueOrDefault("scale"), CultureInfo.InvariantCulture, out var scale) ? scale : 0);
        return new(
            metadata.TryGetValue("precision", out var precision) ? schema.WithParameter(PrecisionParameter, precision) : schema,
            static number => new ConnectDecimal(new(number.Last(1).Bytes.AsSpan(), isBigEndian: true), (int)number.Last(3).Bits));
    }
}
