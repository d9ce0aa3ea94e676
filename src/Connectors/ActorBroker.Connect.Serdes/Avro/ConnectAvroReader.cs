using System.Text;
using ActorBroker.Schemas;
using Avro;
using Avro.IO;

namespace ActorBroker.Connect.Serdes;

/// <summary>Decodes the payloads of one Avro schema. Thread-safe. Invalid input throws <see cref="ConnectDataException"/>.</summary>
internal sealed class ConnectAvroReader
{
    public const int MaxDepth = 64;

    private readonly AvroType root;

    /// <param name="version">The schema's version in the registry, used unless it has a <c>connect.version</c>.</param>
    public ConnectAvroReader(AvroSchema schema, AvroMappingOptions options, int? version = null)
    {
        root = schema.Root;
        var mapped = root.FullName == ConnectAvroNames.Schemaless ? null : new AvroToConnectSchema(options).Map(root);
        Schema = mapped is { Version: null } ? mapped with { Version = version } : mapped;
    }

    public ConnectSchema? Schema { get; }

    /// <param name="wanted">The top-level fields that the caller reads. The others may be left null.</param>
    public static object? Decode(AvroType type, ConnectSchema? schema, ArraySegment<byte> payload, bool[]? wanted = null) =>
        DecodeFirst(type, schema, payload, wanted).Value;

    /// <summary>Returns the length of the first of several values.</summary>
    public static int Measure(AvroType type, ArraySegment<byte> values) => DecodeFirst(type, null, values, null).Length;

    private static (object? Value, int Length) DecodeFirst(AvroType type, ConnectSchema? schema, ArraySegment<byte> payload, bool[]? wanted)
    {
        using var stream = new MemoryStream(payload.Array ?? [], payload.Offset, payload.Count, writable: false);
        try
        {
            return (new Cursor(payload, stream, type.Kind == AvroKind.Record ? wanted : null).Read(type, schema, 0), (int)stream.Position);
        }
        catch (Exception error) when (error is AvroException or IOException or OverflowException or FormatException)
        {
            throw new ConnectDataException($"The Avro value is invalid at byte {stream.Position}: {error.Message}", error);
        }
    }

    public ConnectData Read(ReadOnlyMemory<byte> payload) => new(Schema, Decode(root, Schema, payload.AsSegment()));

    private sealed class Cursor(ArraySegment<byte> payload, MemoryStream stream, bool[]? wanted)
    {
        private readonly BinaryDecoder input = new(stream);

        // Empty records occupy no bytes, so a few bytes could otherwise declare billions of them.
        private long remainingValues = 100_000 + (8L * payload.Count);

        public object? Read(AvroType type, ConnectSchema? schema, int depth)
        {
            if (--remainingValues < 0 || depth > 2 * MaxDepth)
            {
                throw new FormatException("It has too many elements or levels.");
            }

            return type.Kind switch
            {
                AvroKind.Null => null,
                AvroKind.Boolean => input.ReadBoolean(),
                AvroKind.Int or AvroKind.Long => ToInteger(input.ReadLong(), type, schema),
                AvroKind.Float => input.ReadFloat(),
                AvroKind.Double => input.ReadDouble(),
                AvroKind.String => ReadString(),
                AvroKind.Bytes => ToBytes(Take(input.ReadLong()), schema),
                AvroKind.Fixed => ToBytes(Take(type.Size), schema),
                AvroKind.Enum => type.Symbols.GetAt(ReadIndex(type.Symbols.Count)).Key,
                AvroKind.Union => ReadUnion(type, schema, depth),
                AvroKind.Record => ReadRecord(type, schema?.Resolved, depth + 1),
                AvroKind.Array when schema?.Type == ConnectType.Array || !type.Element.IsMapEntry() =>
                    ReadArray(type.Element, schema?.ValueSchema, depth + 1),
                _ => ReadMap(type, schema, depth + 1),
            };
        }

        private static object ToInteger(long number, AvroType type, ConnectSchema? schema) => schema switch
        {
            { LogicalType: ConnectLogicalType.Date } => ConnectInstant.FromDays(checked((int)number)),
            { LogicalType: ConnectLogicalType.Time or ConnectLogicalType.Timestamp } => new ConnectInstant(number),
            { Type: ConnectType.Int8 } => checked((sbyte)number),
            { Type: ConnectType.Int16 } => checked((short)number),
            _ when type.Kind == AvroKind.Int => checked((int)number),
            _ => number,
        };

        private static object ToBytes(ReadOnlySpan<byte> bytes, ConnectSchema? schema) =>
            schema?.LogicalType == ConnectLogicalType.Decimal ? ConnectDecimal.FromBytes(bytes, schema.Scale) : bytes.ToArray();

        private object? ReadUnion(AvroType type, ConnectSchema? schema, int depth)
        {
            var index = ReadIndex(type.Children.Length);
            var branch = type.Children[index];
            if (schema is null || branch.Kind == AvroKind.Null || type.OptionalBranch() is not null)
            {
                return Read(branch, schema, depth);
            }

            var field = type.Children.Take(index).Count(static other => other.Kind != AvroKind.Null);
            var values = new object?[schema.Fields.Length];
            remainingValues -= values.Length / 8;
            values[field] = Read(branch, schema.Fields[field].Schema, depth);
            return new ConnectStruct(schema, values);
        }

        private object? ReadRecord(AvroType type, ConnectSchema? schema, int depth)
        {
            var values = new object?[type.Fields.Count];
            for (var i = 0; i < values.Length; i++)
            {
                var field = type.Fields.GetAt(i).Value.Type;
                values[i] = depth == 1 && wanted?[i] == false && TrySkip(field) ? null : Read(field, schema?.Fields[i].Schema, depth);
            }

            return schema is null ? Array.Find(values, static value => value is not null) : new ConnectStruct(schema, values);
        }

        /// <summary>Skips a string or bytes, which are the costly scalars.</summary>
        private bool TrySkip(AvroType type)
        {
            if ((type.OptionalBranch() ?? type).Kind is not (AvroKind.String or AvroKind.Bytes))
            {
                return false;
            }

            if (type.Kind != AvroKind.Union || type.Children[ReadIndex(type.Children.Length)].Kind != AvroKind.Null)
            {
                Take(input.ReadLong());
            }

            return true;
        }

        private List<object?> ReadArray(AvroType type, ConnectSchema? schema, int depth)
        {
            var items = new List<object?>();
            for (long left = 0; HasNext(ref left);)
            {
                items.Add(Read(type, schema, depth));
            }

            return items;
        }

        private ConnectMap ReadMap(AvroType type, ConnectSchema? schema, int depth)
        {
            var entry = type.Element;
            var (keys, values) = type.Kind == AvroKind.Map ? (null, entry) : (entry.Fields["key"].Type, entry.Fields["value"].Type);
            var map = new ConnectMap();
            for (long left = 0; HasNext(ref left);)
            {
                map[keys is null ? ReadString() : Read(keys, schema?.KeySchema, depth)] = Read(values, schema?.ValueSchema, depth);
            }

            return map;
        }

        private bool HasNext(ref long leftInBlock)
        {
            leftInBlock = leftInBlock > 1 ? leftInBlock - 1 : input.ReadArrayNext();
            return leftInBlock != 0;
        }

        private string ReadString() => Encoding.UTF8.GetString(Take(input.ReadLong()));

        private int ReadIndex(int count) => input.ReadLong() is >= 0 and var index && index < count
            ? (int)index
            : throw new FormatException("A union or enum index is out of range.");

        private ReadOnlySpan<byte> Take(long length)
        {
            var start = (int)stream.Position;
            if (length < 0 || length > payload.Count - start)
            {
                throw new FormatException($"Expected {length} bytes, but {payload.Count - start} remain.");
            }

            stream.Position += length;
            return payload.AsSpan(start, (int)length);
        }
    }
}
