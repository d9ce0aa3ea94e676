using ActorBroker.Client.Serdes;
using ActorBroker.Connect;
using ActorBroker.Model;
using ActorBroker.Schemas;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Reads each record with the schema that wrote it, and matches its fields to the columns by name.</summary>
internal sealed class SchemaRowReader(SqlRecordPart part, int[] slots, RecordCodec? registry) : SqlRowReader(slots)
{
    private const int MaxCachedSchemas = 1000;

    // An unknown id costs one request per interval instead of one per record.
    private const int FailureTtlMs = 1000;

    private readonly Dictionary<(SchemaPointer? Pointer, string? Message), (PayloadReader Read, long? ExpiresMs)> readers = [];
    private readonly Lock gate = new();

    private delegate bool PayloadReader(ReadOnlyMemory<byte> payload, object?[] row);

    public override bool Read(ReadOnlySpan<byte> bytes, object?[] row) => Read(new RecordFrame(bytes.ToArray()), row);

    public override bool Read(RecordFrame frame, object?[] row)
    {
        var pointer = !part.Format.UsesRegistry ? default(SchemaPointer?) : frame.Pointer
            ?? throw new FormatException($"Unknown magic byte: the record has no schema id, so it is not {part.Format.Name}.");
        var (payload, indexes) = pointer is null ? (frame.Data, null) : frame.Open(part.Format.SchemaFormat);
        try
        {
            lock (gate)
            {
                return GetReader(pointer, indexes)(payload, row);
            }
        }
        catch (ConnectDataException error)
        {
            throw new FormatException(error.Message, error);
        }
    }

    private PayloadReader GetReader(SchemaPointer? pointer, int[]? indexes)
    {
        var key = (pointer, indexes is null or [0] ? null : string.Join('.', indexes));
        if (readers.TryGetValue(key, out var known) && (known.ExpiresMs is null || registry?.Time.NowMs() < known.ExpiresMs))
        {
            return known.Read;
        }

        if (readers.Count >= MaxCachedSchemas)
        {
            readers.Clear();
        }

        return (readers[key] = Load(pointer, indexes)).Read;
    }

    private (PayloadReader Read, long? ExpiresMs) Load(SchemaPointer? pointer, int[]? indexes)
    {
        try
        {
            var schema = pointer is { } named
                ? SqlSchemas.Wait(registry, (codec, timeout) => codec.GetAsync(part.Field, named, timeout).AsTask()).Parsed
                : SqlSchemaCodec.Derive(part);
            return (Bind(SqlSchemaCodec.Create(schema, part.Format, indexes)), null);
        }
        catch (Exception error) when (error is ConnectDataException or FormatException)
        {
            return ((_, _) => throw new FormatException(error.Message, error), registry?.Time.NowMs() + FailureTtlMs);
        }
    }

    private PayloadReader Bind(SqlSchemaCodec codec)
    {
        if (codec is SqlJsonSchemaCodec { IsPlain: true })
        {
            var json = new JsonRowReader(part, Slots);
            return (payload, row) => json.Read(payload.Span, row);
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
            var decoded = decode(payload);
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
