using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Reads each record with the schema that wrote it, and matches its fields to the columns by name.</summary>
internal sealed class SchemaRowReader(SqlRecordPart part, int[] slots, IConverterRegistry? registry) : SqlRowReader(slots)
{
    private const int MaxCachedSchemas = 1000;

    // An unknown id costs one request per interval instead of one per record.
    private const int FailureTtlMs = 1000;

    private readonly Dictionary<(int Id, string? Message), (PayloadReader Read, long ExpiresMs)> readers = [];
    private readonly Lock gate = new();

    private delegate bool PayloadReader(ReadOnlySpan<byte> payload, object?[] row);

    public override bool Read(ReadOnlySpan<byte> bytes, object?[] row)
    {
        var (id, indexes) = (0, (int[]?)null);
        if (part.Format.UsesRegistry)
        {
            id = ConfluentFraming.ReadId(bytes)
                ?? throw new FormatException($"Unknown magic byte: the record has no schema id, so it is not {part.Format.Name}.");
            bytes = bytes[ConfluentFraming.IdPrefixBytes..];
        }

        if (part.Format.Kind == SqlFormatKind.Protobuf)
        {
            (indexes, var payload) = ConfluentFraming.ReadMessageIndexes(bytes.ToArray());
            bytes = payload.Span;
        }

        try
        {
            lock (gate)
            {
                return GetReader(id, indexes)(bytes, row);
            }
        }
        catch (ConnectDataException error)
        {
            throw new FormatException(error.Message, error);
        }
    }

    private PayloadReader GetReader(int id, int[]? indexes)
    {
        var key = (id, indexes is null or [0] ? null : string.Join('.', indexes));
        if (readers.TryGetValue(key, out var known) && Environment.TickCount64 < known.ExpiresMs)
        {
            return known.Read;
        }

        if (readers.Count >= MaxCachedSchemas)
        {
            readers.Clear();
        }

        return (readers[key] = Load(id, indexes)).Read;
    }

    private (PayloadReader Read, long ExpiresMs) Load(int id, int[]? indexes)
    {
        try
        {
            var schema = part.Format.UsesRegistry
                ? SqlSchemas.Wait(registry, (source, timeout) => source.GetByIdAsync(id, part.Subject, timeout)).Parsed
                : SqlSchemaCodec.Derive(part);
            return (Bind(SqlSchemaCodec.Create(schema, part.Format, indexes)), long.MaxValue);
        }
        catch (Exception error) when (error is ConnectDataException or FormatException)
        {
            return ((_, _) => throw new FormatException(error.Message, error), Environment.TickCount64 + FailureTtlMs);
        }
    }

    private PayloadReader Bind(SqlSchemaCodec codec)
    {
        if (codec is SqlJsonSchemaCodec { IsPlain: true })
        {
            return new JsonRowReader(part, Slots).Read;
        }

        var isBare = part.IsBare;
        if (!isBare && codec.Schema.Type != ConnectType.Struct)
        {
            throw new FormatException("The record's schema has no fields. For bare values, set WRAP_SINGLE_VALUE=false.");
        }

        int[] sources = [.. part.Columns.Select((column, i) => Slots[i] < 0 ? -1 : SqlConnectTypes.IndexOf(codec.Schema, column.Name))];
        var decode = codec.CreateDecoder(isBare ? null : [.. Enumerable.Range(0, codec.Schema.Fields.Length).Select(sources.Contains)]);
        return (payload, row) =>
        {
            Clear(row);
            var decoded = decode(payload.ToArray());
            for (var i = 0; i < Slots.Length && decoded is not null; i++)
            {
                Set(row, i, isBare ? decoded : sources[i] < 0 ? null : ((ConnectStruct)decoded).Values[sources[i]]);
            }

            return decoded is not null;
        };
    }

    private void Set(object?[] row, int column, object? value)
    {
        try
        {
            if (Slots[column] >= 0)
            {
                row[Slots[column]] = SqlConnectValues.ToSql(value, part.Columns[column].Type);
            }
        }
        catch (FormatException error)
        {
            throw InColumn(part.Columns[column], error);
        }
    }
}
