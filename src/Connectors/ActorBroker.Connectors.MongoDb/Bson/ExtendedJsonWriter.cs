using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using ActorBroker.Connect.Data;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Bson;

/// <summary>The forms of Extended JSON in Debezium's records. The driver's writer produces none of them.</summary>
internal enum JsonDialect
{
    /// <summary>Version 1, strict, without a space after commas: <c>before</c> and <c>after</c>.</summary>
    Document,

    /// <summary>Version 2, relaxed, without a space after commas.</summary>
    Key,

    /// <summary>Version 2, relaxed: <c>updatedFields</c>.</summary>
    Update,

    /// <summary>Version 2, canonical and indented: the payload of an outbox event.</summary>
    Payload,
}

/// <summary>Writes BSON as the Java driver does. Not thread-safe.</summary>
internal sealed class ExtendedJsonWriter(JsonDialect dialect)
{
    private const int MaxScannedFields = 48;
    private const byte OldBinarySubtype = 2;
    private const long LastIsoDateMs = 253_402_300_799_999;

    private readonly JsonTextBuffer text = new();

    // The fields of the documents that are being written, the innermost last.
    private readonly List<RawElement> fields = [];
    private int depth;
    private bool isFirst;

    public string? Write(RawDocument document) =>
        document.Exists ? Write(new RawElement(BsonType.Document, default, document.Bytes)) : null;

    public string Write(RawElement element)
    {
        Value(element);
        return text.Take();
    }

    private void Value(RawElement element)
    {
        var bytes = element.Value.Span;
        switch (element.Type)
        {
            case BsonType.String:
                text.AppendString(element.Utf8);
                break;
            case BsonType.Int32 when dialect == JsonDialect.Payload:
                Tagged("$numberInt"u8, element.Number);
                break;
            case BsonType.Int64 when dialect is JsonDialect.Document or JsonDialect.Payload:
                Tagged("$numberLong"u8, element.Number);
                break;
            case BsonType.Int32 or BsonType.Int64:
                text.AppendNumber(element.Number);
                break;
            case BsonType.Double:
                Double(BinaryPrimitives.ReadDoubleLittleEndian(bytes));
                break;
            case BsonType.Boolean:
                text.Append(bytes[0] == 0 ? "false"u8 : "true"u8);
                break;
            case BsonType.Null:
                text.Append("null"u8);
                break;
            case BsonType.Document:
                Document(element.Children);
                break;
            case BsonType.Array:
                Open((byte)'[');
                foreach (var item in element.Children)
                {
                    Separate();
                    Value(item);
                }

                Close((byte)']');
                break;
            default:
                Open((byte)'{');
                Members(element);
                Close((byte)'}');
                break;
        }
    }

    // The types that JSON lacks are objects.
    private void Members(RawElement element)
    {
        var bytes = element.Value.Span;
        switch (element.Type)
        {
            case BsonType.ObjectId:
                Name("$oid"u8).AppendHex(bytes);
                break;
            case BsonType.DateTime:
                Date(element.Number);
                break;
            case BsonType.Decimal128:
                var (low, high) = (BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));
                Name("$numberDecimal"u8).AppendQuoted(Decimal128.FromIEEEBits(high, low).ToString());
                break;
            case BsonType.Binary:
                // The old binary subtype repeats the length.
                Binary(bytes[4], bytes[(bytes[4] == OldBinarySubtype && bytes.Length >= 9 ? 9 : 5)..]);
                break;
            case BsonType.RegularExpression:
                Regex(bytes[..bytes.IndexOf((byte)0)], bytes[(bytes.IndexOf((byte)0) + 1)..^1]);
                break;
            case BsonType.Timestamp:
                OpenMember("$timestamp"u8);
                Name("t"u8).AppendNumber(element.Number >>> 32);
                Name("i"u8).AppendNumber((uint)element.Number);
                Close((byte)'}');
                break;
            case BsonType.JavaScript or BsonType.Symbol:
                Name(element.Type == BsonType.Symbol ? "$symbol"u8 : "$code"u8).AppendString(element.Utf8);
                break;
            case BsonType.JavaScriptWithScope:
                var scope = 8 + BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
                Name("$code"u8).AppendString(bytes[8..(scope - 1)]);
                Name("$scope"u8);
                Document(new(element.Value[scope..]));
                break;
            case BsonTypes.DbPointer:
                Name("$ref"u8).AppendString(bytes[4..^13]);
                Name("$id"u8);
                Value(new(BsonType.ObjectId, default, element.Value[^12..]));
                break;
            case BsonType.Undefined:
                Name("$undefined"u8).Append("true"u8);
                break;
            default:
                Name(element.Type == BsonType.MinKey ? "$minKey"u8 : "$maxKey"u8).AppendNumber(1);
                break;
        }
    }

    private void Document(RawDocument document)
    {
        var start = fields.Count;
        Collect(document, start);
        Open((byte)'{');
        for (int i = start, end = fields.Count; i < end; i++)
        {
            var field = fields[i];
            Separate();
            text.AppendString(field.Name.Span);
            text.Append(": "u8);
            Value(field);
        }

        Close((byte)'}');
        fields.RemoveRange(start, fields.Count - start);
    }

    // A repeated name keeps its first position and its last value.
    private void Collect(RawDocument document, int start)
    {
        Dictionary<string, int>? positions = null;
        foreach (var field in document)
        {
            var position = start;
            if (fields.Count - start < MaxScannedFields)
            {
                var known = CollectionsMarshal.AsSpan(fields);
                while (position < known.Length
                    && (known[position].Name.Length != field.Name.Length || !known[position].Name.Span.SequenceEqual(field.Name.Span)))
                {
                    position++;
                }
            }
            else
            {
                positions ??= IndexFields(start);
                var name = field.NameText;
                position = positions.TryAdd(name, fields.Count) ? fields.Count : positions[name];
            }

            CollectionsMarshal.SetCount(fields, Math.Max(fields.Count, position + 1));
            fields[position] = field;
        }
    }

    private Dictionary<string, int> IndexFields(int start) =>
        Enumerable.Range(start, fields.Count - start).DistinctBy(i => fields[i].NameText).ToDictionary(i => fields[i].NameText);

    private void Double(double value)
    {
        if (dialect == JsonDialect.Payload || (dialect != JsonDialect.Document && !double.IsFinite(value)))
        {
            Open((byte)'{');
            Name("$numberDouble"u8).AppendQuoted(JavaNumbers.Format(value));
            Close((byte)'}');
        }
        else
        {
            text.AppendNumber(value);
        }
    }

    private void Date(long ms)
    {
        Name("$date"u8);
        if (dialect == JsonDialect.Document)
        {
            text.AppendNumber(ms);
        }
        else if (dialect == JsonDialect.Payload || ms is < 0 or > LastIsoDateMs)
        {
            Tagged("$numberLong"u8, ms);
        }
        else
        {
            text.AppendQuoted(
                DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-ddTHH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture));
        }
    }

    private void Binary(byte subtype, ReadOnlySpan<byte> content)
    {
        if (dialect == JsonDialect.Document)
        {
            Name("$binary"u8).AppendBase64(content);
            Name("$type"u8).AppendQuoted(Convert.ToHexString([subtype]));
            return;
        }

        OpenMember("$binary"u8);
        Name("base64"u8).AppendBase64(content);
        Name("subType"u8).AppendQuoted(Convert.ToHexString([subtype]));
        Close((byte)'}');
    }

    private void Regex(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> flags)
    {
        var options = flags.ToArray();
        Array.Sort(options);
        if (dialect == JsonDialect.Document)
        {
            Name("$regex"u8).AppendString(pattern);
            Name("$options"u8).AppendString(options);
            return;
        }

        OpenMember("$regularExpression"u8);
        Name("pattern"u8).AppendString(pattern);
        Name("options"u8).AppendString(options);
        Close((byte)'}');
    }

    private void Tagged(ReadOnlySpan<byte> tag, long number)
    {
        Open((byte)'{');
        Name(tag).Append((byte)'"');
        text.AppendNumber(number);
        text.Append((byte)'"');
        Close((byte)'}');
    }

    private void OpenMember(ReadOnlySpan<byte> name)
    {
        Name(name);
        Open((byte)'{');
    }

    private JsonTextBuffer Name(ReadOnlySpan<byte> name)
    {
        Separate();
        text.Append((byte)'"');
        text.Append(name);
        text.Append("\": "u8);
        return text;
    }

    private void Open(byte bracket)
    {
        text.Append(bracket);
        (depth, isFirst) = (depth + 1, true);
    }

    private void Close(byte bracket)
    {
        depth--;
        if (!isFirst)
        {
            Indent();
        }

        text.Append(bracket);
        isFirst = false;
    }

    private void Separate()
    {
        if (!isFirst)
        {
            text.Append(dialect == JsonDialect.Update ? ", "u8 : ","u8);
        }

        isFirst = false;
        Indent();
    }

    private void Indent()
    {
        for (var level = 0; dialect == JsonDialect.Payload && level <= depth; level++)
        {
            text.Append(level == 0 ? "\n"u8 : "  "u8);
        }
    }
}
