using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Schemas;
using Avro.IO;

namespace ActorBroker.Connectors.Iceberg.Format;

/// <summary>An Avro record whose values are found by their Iceberg field ids. Ints are held as longs, and arrays as lists.</summary>
internal sealed class AvroRow
{
    private readonly Dictionary<int, object?> values = [];

    public object? this[int id] { get => values.GetValueOrDefault(id); set => values[id] = value; }

    public long? Number(int id) => (long?)this[id];
}

/// <summary>
/// Reads and writes the Avro container files of manifests. The header keeps the schema's original text, with its field
/// ids.
/// </summary>
internal static class AvroRows
{
    private const int SyncBytes = 16;
    private const int MaxBlockBytes = 256 << 20;

    public static byte[] Write(string schema, Dictionary<string, string> header, IReadOnlyCollection<AvroRow> rows)
    {
        using var block = new MemoryStream();
        using (var deflate = new BufferedStream(new DeflateStream(block, CompressionLevel.Fastest, leaveOpen: true)))
        {
            var (type, values) = (Parse(schema), new BinaryEncoder(deflate));
            foreach (var row in rows)
            {
                Encode(values, type, row);
            }
        }

        using var output = new MemoryStream();
        var (file, sync) = (new BinaryEncoder(output), RandomNumberGenerator.GetBytes(SyncBytes));
        output.Write("Obj\u0001"u8);
        file.SetItemCount(header.Count + 2);
        foreach (var (key, value) in header.Append(new("avro.schema", schema)).Append(new("avro.codec", "deflate")))
        {
            file.WriteString(key);
            file.WriteString(value);
        }

        file.WriteMapEnd();
        file.WriteFixed(sync);
        if (rows.Count > 0)
        {
            file.WriteLong(rows.Count);
            file.WriteBytes(block.ToArray());
            file.WriteFixed(sync);
        }

        return output.ToArray();
    }

    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static IEnumerable<AvroRow> Read(byte[] content)
    {
        if (!content.AsSpan().StartsWith("Obj\u0001"u8))
        {
            throw new InvalidDataException("The manifest is not an Avro file.");
        }

        using var input = new MemoryStream(content, 4, content.Length - 4);
        var (file, header, sync, marker) =
            (new BinaryDecoder(input), new Dictionary<string, string>(), new byte[SyncBytes], new byte[SyncBytes]);
        for (var count = file.ReadMapStart(); count > 0; count = count > 1 ? count - 1 : file.ReadMapNext())
        {
            header[file.ReadString()] = Encoding.UTF8.GetString(file.ReadBytes());
        }

        file.ReadFixed(sync);
        var type = Parse(header["avro.schema"]);
        while (input.Position < input.Length)
        {
            var count = file.ReadLong();
            using var block = new MemoryStream(Decompress(header.GetValueOrDefault("avro.codec"), file.ReadBytes()));
            file.ReadFixed(marker);
            var values = marker.AsSpan().SequenceEqual(sync) ? new BinaryDecoder(block)
                : throw new InvalidDataException("The manifest is damaged.");
            for (; count > 0; count--)
            {
                yield return (AvroRow)Decode(values, type)!;
            }
        }
    }

    private static AvroType Parse(string schema) => AvroSchema.Parse(new(schema) { Lenient = true }).Root;

    private static int IdOf(AvroField field) =>
        (int?)Array.Find(field.Properties, static property => property.Key == "field-id").Value
        ?? throw new InvalidDataException($"The manifest's field {field.Name} has no field-id.");

    private static byte[] Decompress(string? codec, byte[] block)
    {
        if (codec is null or "null" or "snappy")
        {
            return codec == "snappy" ? Snappier.Snappy.DecompressToArray(block.AsSpan()[..^sizeof(uint)]) : block;
        }

        using var output = new MemoryStream();
        using Stream input = codec switch
        {
            "deflate" => new DeflateStream(new MemoryStream(block), CompressionMode.Decompress),
            "zstandard" => new ZstdSharp.DecompressionStream(new MemoryStream(block)),
            _ => throw new NotSupportedException($"The manifest's codec {codec} is not supported."),
        };
        var chunk = new byte[16 << 10];
        while (input.Read(chunk) is > 0 and var length)
        {
            output.Write(
                chunk, 0, output.Length < MaxBlockBytes ? length : throw new InvalidDataException("The manifest's block is too large."));
        }

        return output.ToArray();
    }

    private static object? Decode(BinaryDecoder input, AvroType type)
    {
        switch (type.Kind)
        {
            case AvroKind.Record:
                var row = new AvroRow();
                foreach (var field in type.Fields.Values)
                {
                    row[IdOf(field)] = Decode(input, field.Type);
                }

                return row;
            case AvroKind.Array:
                var items = new List<object?>();
                for (var count = input.ReadArrayStart(); count > 0; count = count > 1 ? count - 1 : input.ReadArrayNext())
                {
                    items.Add(Decode(input, type.Element));
                }

                return items;
            case AvroKind.Fixed:
                var bytes = new byte[type.Size];
                input.ReadFixed(bytes);
                return bytes;
        }

        return type.Kind switch
        {
            AvroKind.Null => null,
            AvroKind.Union => Decode(input, type.Children[input.ReadUnionIndex()]),
            AvroKind.Boolean => input.ReadBoolean(),
            AvroKind.Int or AvroKind.Long => input.ReadLong(),
            AvroKind.Float => (double)input.ReadFloat(),
            AvroKind.Double => input.ReadDouble(),
            AvroKind.String => input.ReadString(),
            AvroKind.Bytes => input.ReadBytes(),
            _ => throw new InvalidDataException($"A manifest cannot contain the Avro type {type}."),
        };
    }

    private static void Encode(BinaryEncoder output, AvroType type, object? value)
    {
        switch (type.Kind, value)
        {
            case (AvroKind.Union, _):
                output.WriteUnionIndex(value is null ? 0 : 1);
                Encode(output, type.Children[value is null ? 0 : 1], value);
                break;
            case (AvroKind.Record, AvroRow row):
                foreach (var field in type.Fields.Values)
                {
                    Encode(output, field.Type, row[IdOf(field)]);
                }

                break;
            case (AvroKind.Array, List<object?> items):
                output.SetItemCount(items.Count);
                items.ForEach(item => Encode(output, type.Element, item));
                output.WriteArrayEnd();
                break;
            case (AvroKind.Null, _): break;
            case (AvroKind.Boolean, bool flag): output.WriteBoolean(flag); break;
            case (AvroKind.Int or AvroKind.Long, long number): output.WriteLong(number); break;
            case (AvroKind.Float, double number): output.WriteFloat((float)number); break;
            case (AvroKind.Double, double number): output.WriteDouble(number); break;
            case (AvroKind.String, string text): output.WriteString(text); break;
            case (AvroKind.Bytes, byte[] bytes): output.WriteBytes(bytes); break;
            case (AvroKind.Fixed, byte[] bytes) when bytes.Length == type.Size: output.WriteFixed(bytes); break;
            default: throw new InvalidDataException(
                $"A manifest has {value?.GetType().Name ?? "no value"} where it needs the type {type}.");
        }
    }
}
