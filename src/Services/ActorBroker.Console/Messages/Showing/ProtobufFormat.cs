using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>
/// Reads Protobuf: with its schema fields by their names, as <c>{"id": 17, "note": "text"}</c>, else by their numbers. Without a schema the bytes do not say what is a text, a message or only bytes: the first that fits is shown.
/// </summary>
internal static class ProtobufFormat
{
    private const int MaxFieldNumber = 536_870_911;

    /// <summary>More fields of one message would not be shown.</summary>
    private const int MaxFields = ValueText.MaxBytes / 4;

    private enum WireType
    {
        Varint = 0,
        Fixed64 = 1,
        Bytes = 2,
        Fixed32 = 5,
    }

    /// <summary>Reads what registries' serializers write before the message: which type of the schema it is. Nearly always the first, written as one zero.</summary>
    /// <returns>Null when the schema has no such type.</returns>
    public static ProtobufType? ReadType(ref ByteReader reader, ProtobufSchema? schema)
    {
        var path = new int[reader.ZigZag() is >= 0 and <= ProtobufParser.MaxDepth and var count ? count : throw new FormatException("types do not stand so deep in each other")];
        for (var i = 0; i < path.Length; i++)
        {
            path[i] = (int)Math.Clamp(reader.ZigZag(), -1, int.MaxValue);
        }

        return schema?.Find(path.Length == 0 ? [0] : path);
    }

    /// <param name="type">Null for none that is known.</param>
    /// <exception cref="FormatException">These bytes are something else.</exception>
    public static void WriteMessage(ReadOnlySpan<byte> message, ProtobufType? type, StructureWriter writer) =>
        WriteFields(message, TryReadFields(message) ?? throw new FormatException("this is no message of Protobuf"), type, writer);

    private static void WriteFields(ReadOnlySpan<byte> message, List<Field> fields, ProtobufType? type, StructureWriter writer)
    {
        writer.BeginObject();
        foreach (var field in fields.GroupBy(static field => field.Number))
        {
            var known = type?.Fields.GetValueOrDefault(field.Key);
            writer.Name(known?.Name ?? field.Key.ToString(CultureInfo.InvariantCulture));
            if (known is { IsMap: true } && field.All(static one => one.Type == WireType.Bytes))
            {
                WriteMap(message, field, known.Type!, writer);
                continue;
            }

            var isList = known?.IsRepeated == true || field.Skip(1).Any();
            if (isList)
            {
                writer.BeginArray();
            }

            foreach (var one in field.TakeWhile(_ => !writer.IsFull))
            {
                WriteField(one.Of(message), one.Type, known, writer);
            }

            if (isList)
            {
                writer.EndArray();
            }
        }

        writer.EndObject();
    }

    private static void WriteMap(ReadOnlySpan<byte> message, IEnumerable<Field> entries, ProtobufType type, StructureWriter writer)
    {
        writer.BeginObject();
        foreach (var entry in entries.TakeWhile(_ => !writer.IsFull))
        {
            var bytes = entry.Of(message);
            var fields = TryReadFields(bytes) ?? throw new FormatException("an entry of a map is damaged");
            writer.Name(fields.FindLast(static field => field.Number == 1) is { Number: 1 } key ? KeyOf(key.Of(bytes), key.Type, type.Fields[1]) : "");
            if (fields.FindLast(static field => field.Number == 2) is { Number: 2 } value)
            {
                WriteField(value.Of(bytes), value.Type, type.Fields[2], writer);
            }
            else
            {
                writer.Null();
            }
        }

        writer.EndObject();
    }

    private static string KeyOf(ReadOnlySpan<byte> bytes, WireType type, ProtobufField field)
    {
        if (type == WireType.Bytes)
        {
            return Encoding.UTF8.GetString(bytes);
        }

        using var writer = new StructureWriter();
        WriteField(bytes, type, field, writer);
        return writer.ToString();
    }

    /// <summary>One value, or all of a list of numbers that stand together.</summary>
    private static void WriteField(ReadOnlySpan<byte> bytes, WireType type, ProtobufField? field, StructureWriter writer)
    {
        var expected = field is null ? type : WireTypeOf(field);
        if (field is not null && (type == expected || (type == WireType.Bytes && field.IsRepeated)) && expected != WireType.Bytes)
        {
            var reader = new ByteReader(bytes);
            while (!reader.IsAtEnd && !writer.IsFull)
            {
                WriteNumber(ref reader, field, writer);
            }
        }
        else if (field is null || type != expected || (field.Type is null && field.TypeName is not ("string" or "bytes")))
        {
            WriteUnknown(bytes, type, writer);
        }
        else if (field.Type is { } message)
        {
            WriteMessage(bytes, message, writer);
        }
        else if (field.TypeName == "string")
        {
            writer.Text(bytes);
        }
        else
        {
            writer.Bytes(bytes);
        }
    }

    private static WireType WireTypeOf(ProtobufField field) => field.TypeName switch
    {
        _ when field.Type is { } type => type.Names is null ? WireType.Bytes : WireType.Varint,
        "double" or "fixed64" or "sfixed64" => WireType.Fixed64,
        "float" or "fixed32" or "sfixed32" => WireType.Fixed32,
        "int32" or "int64" or "uint32" or "uint64" or "sint32" or "sint64" or "bool" => WireType.Varint,
        _ => WireType.Bytes,
    };

    private static void WriteNumber(ref ByteReader reader, ProtobufField field, StructureWriter writer)
    {
        switch (field.TypeName)
        {
            case "double":
                writer.Number(reader.Double(smallestFirst: true));
                break;
            case "float":
                writer.Number(reader.Single(smallestFirst: true));
                break;
            case "fixed64":
                writer.Number(BinaryPrimitives.ReadUInt64LittleEndian(reader.Take(8)));
                break;
            case "sfixed64":
                writer.Number(BinaryPrimitives.ReadInt64LittleEndian(reader.Take(8)));
                break;
            case "fixed32":
                writer.Number((long)BinaryPrimitives.ReadUInt32LittleEndian(reader.Take(4)));
                break;
            case "sfixed32":
                writer.Number((long)BinaryPrimitives.ReadInt32LittleEndian(reader.Take(4)));
                break;
            case "sint32" or "sint64":
                writer.Number(reader.ZigZag());
                break;
            case "bool":
                writer.Truth(reader.Varint() != 0);
                break;
            case "uint32" or "uint64":
                writer.Number(reader.Varint());
                break;
            default:
                var number = (long)reader.Varint();
                if (field.Type?.Names?.GetValueOrDefault(number) is { } name)
                {
                    writer.Text(name);
                }
                else
                {
                    writer.Number(number);
                }

                break;
        }
    }

    private static void WriteUnknown(ReadOnlySpan<byte> bytes, WireType type, StructureWriter writer)
    {
        var reader = new ByteReader(bytes);
        switch (type)
        {
            case WireType.Varint:
                writer.Number((long)reader.Varint());
                break;
            case WireType.Fixed64:
                writer.Number(reader.Double(smallestFirst: true));
                break;
            case WireType.Fixed32:
                writer.Number(reader.Single(smallestFirst: true));
                break;
            default:
                if (ValueText.IsReadable(bytes))
                {
                    writer.Text(bytes);
                }
                else if (TryReadFields(bytes) is { } fields)
                {
                    WriteFields(bytes, fields, null, writer);
                }
                else
                {
                    writer.Bytes(bytes);
                }

                break;
        }
    }

    /// <returns>Null when the bytes cannot be read to their end as fields.</returns>
    private static List<Field>? TryReadFields(ReadOnlySpan<byte> message)
    {
        var fields = new List<Field>();
        var reader = new ByteReader(message);
        try
        {
            while (!reader.IsAtEnd && fields.Count < MaxFields)
            {
                var tag = reader.Varint();
                var type = (WireType)(tag & 7);
                if (tag >> 3 is 0 or > MaxFieldNumber)
                {
                    return null;
                }

                var length = type == WireType.Bytes ? (long)reader.Varint() : 0;
                var start = message.Length - reader.Left;
                _ = type switch
                {
                    WireType.Varint => (long)reader.Varint(),
                    WireType.Fixed64 => reader.Take(8).Length,
                    WireType.Fixed32 => reader.Take(4).Length,
                    WireType.Bytes => reader.Take(length).Length,
                    _ => throw new FormatException("Protobuf has no such type"),
                };
                fields.Add(new Field((int)(tag >> 3), type, start, message.Length - reader.Left - start));
            }
        }
        catch (FormatException)
        {
            return null;
        }

        return fields;
    }

    /// <param name="Start">Where its value begins in the message.</param>
    private readonly record struct Field(int Number, WireType Type, int Start, int Length)
    {
        public ReadOnlySpan<byte> Of(ReadOnlySpan<byte> message) => message.Slice(Start, Length);
    }
}
