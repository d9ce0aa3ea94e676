using System.Text;
using System.Text.Json;
using Avro.IO;

namespace ActorBroker.Schemas;

/// <summary>Streams Avro to JSON. The library's datum readers allocate whatever length a payload declares, so they are not used.</summary>
internal sealed class AvroDecoder(ArraySegment<byte> payload, MemoryStream stream, JsonSink output, bool roundTrips = false)
{
    private readonly BinaryDecoder input = new(stream);

    public static void Decode(AvroType schema, ArraySegment<byte> payload, JsonSink output, bool roundTrips = false)
    {
        using var stream = new MemoryStream(payload.Array!, payload.Offset, payload.Count, writable: false);
        new AvroDecoder(payload, stream, output, roundTrips).Write(schema);
        if (output.HasRoom() && stream.Position < stream.Length)
        {
            throw new FormatException($"unexpected data after the value, at byte {stream.Position}");
        }
    }

    private void Write(AvroType schema)
    {
        switch (schema.Kind)
        {
            case AvroKind.Record:
                WriteRecord(schema);
                break;
            case AvroKind.Union:
                WriteBranch(schema, Choose(schema.Children));
                break;
            case AvroKind.Enum:
                output.Json.WriteStringValue(Choose(schema.Symbols.Keys));
                break;
            case AvroKind.Array:
                output.Json.WriteStartArray();
                WriteBlocks(schema.Element, hasKeys: false);
                output.Json.WriteEndArray();
                break;
            case AvroKind.Map:
                output.Json.WriteStartObject();
                WriteBlocks(schema.Element, hasKeys: true);
                output.Json.WriteEndObject();
                break;
            case AvroKind.Fixed:
                WriteBytes(Take(schema.Size), schema);
                break;
            default:
                WritePrimitive(schema);
                break;
        }
    }

    private void WritePrimitive(AvroType schema)
    {
        switch (schema.Kind)
        {
            case AvroKind.Boolean:
                output.Json.WriteBooleanValue(output.IsPreview ? Take(1)[0] != 0 : input.ReadBoolean());
                break;
            case AvroKind.Int or AvroKind.Long:
                WriteInteger(ReadLong(), schema);
                break;
            case AvroKind.Float:
                output.Real(input.ReadFloat());
                break;
            case AvroKind.Double:
                output.Real(input.ReadDouble());
                break;
            case AvroKind.Bytes:
                WriteBytes(Take(ReadLong()), schema);
                break;
            case AvroKind.String:
                output.Json.WriteStringValue(output.TextOf(Take(ReadLong())));
                break;
            default:
                output.Json.WriteNullValue();
                break;
        }
    }

    private long ReadLong()
    {
        var start = stream.Position;
        var number = input.ReadLong();
        return stream.Position - start <= 10 ? number : throw new FormatException($"the varint at byte {start} is too long");
    }

    private ReadOnlySpan<byte> Take(long length)
    {
        var start = (int)stream.Position;
        if (length < 0 || length > payload.Count - start)
        {
            throw new FormatException($"expected {length} bytes at byte {start}, but {payload.Count - start} remain");
        }

        stream.Position += length;
        return payload.AsSpan(start, (int)length);
    }

    private T Choose<T>(IList<T> choices) => ReadLong() is var index && index >= 0 && index < choices.Count
        ? choices[(int)index]
        : throw new FormatException($"the union or enum index {index} before byte {stream.Position} is out of range");

    private void WriteRecord(AvroType record)
    {
        output.Json.WriteStartObject();
        for (var i = 0; output.HasRoom() && i < record.Fields.Count; i++)
        {
            output.Json.WritePropertyName(record.Fields.GetAt(i).Key);
            Write(record.Fields.GetAt(i).Value.Type);
        }

        output.Json.WriteEndObject();
    }

    private void WriteBranch(AvroType union, AvroType branch)
    {
        if (branch.Kind == AvroKind.Null || (output.IsPreview && (!roundTrips || IsImplied(union, branch))))
        {
            Write(branch);
            return;
        }

        output.Json.WriteStartObject();
        output.Json.WritePropertyName(branch.FullName);
        Write(branch);
        output.Json.WriteEndObject();
    }

    /// <summary>Returns whether the encoder would select the branch for the next value if it had no wrapper.</summary>
    private bool IsImplied(AvroType union, AvroType branch)
    {
        // An object with one property can be mistaken for a wrapper.
        if (union.Children.All(other => other == branch || other.Kind == AvroKind.Null)
            && branch is { Kind: not AvroKind.Map, Fields.Count: not 1 })
        {
            return true;
        }

        var start = stream.Position;
        var bare = JsonSink.Preview("Avro value", output.MaxBytes, sink => new AvroDecoder(payload, stream, sink).Write(branch));
        stream.Position = start;
        return bare.Truncated || (AvroBranches.Select(union, new(JsonElement.Parse(bare.Text)) { IsPreview = true }, new WorkBudget())
            is (var index, Wrapped: null) && index == Array.IndexOf(union.Children, branch));
    }

    private void WriteBlocks(AvroType item, bool hasKeys)
    {
        while (output.HasRoom() && input.ReadArrayNext() is var count and not 0)
        {
            for (; count != 0 && output.HasRoom(); count--)
            {
                if (hasKeys)
                {
                    output.Json.WritePropertyName(output.TextOf(Take(ReadLong())));
                }

                Write(item);
            }
        }
    }

    private void WriteInteger(long number, AvroType schema)
    {
        if (!output.IsPreview && schema.Kind == AvroKind.Int && number != (int)number)
        {
            throw new FormatException($"{number} before byte {stream.Position} does not fit an int");
        }

        if (output.IsPreview && AvroLogicalText.FormatTime(schema, number) is { } text)
        {
            output.Json.WriteStringValue(text);
        }
        else
        {
            output.Json.WriteNumberValue(number);
        }
    }

    private void WriteBytes(ReadOnlySpan<byte> bytes, AvroType schema) => output.Json.WriteStringValue(output.IsPreview
        ? AvroLogicalText.FormatDecimal(schema, bytes) ?? output.HexOf(bytes)
        : Encoding.Latin1.GetString(output.Clip(bytes)));
}
