using System.Text.Unicode;
using ActorBroker.Client.Serdes;
using ActorBroker.Connect;
using ActorBroker.Schemas;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Detects the format and the columns of a topic from some of its records. A minority of bad records is ignored.</summary>
internal static class SqlSampler
{
    public const int MaxSchemas = 256;

    /// <param name="frames">The keys or values that are not null.</param>
    public static async Task<SqlRecordPart> DetectAsync(
        string topic, bool isKey, IReadOnlyList<RecordFrame> frames, RecordCodec? registry, CancellationToken cancellation)
    {
        var part = new SqlRecordPart(topic, isKey, new(SqlFormatKind.Kafka), []);
        frames = [.. frames.Where(static frame => frame.Header is not null || !frame.Data.Span.Trim(" \t\r\n"u8).IsEmpty)];
        List<ReadOnlyMemory<byte>> samples = [.. frames.Select(static frame => frame.Data)];
        try
        {
            return (registry is null ? null : await FromRegistryAsync(part, frames, registry, cancellation))
                ?? FromJson(part, samples)
                ?? part with { Columns = [new(part.BareName, PrimitiveOf(samples))] };
        }
        catch (Exception error) when (error is ConnectDataException or FormatException or SchemaRegistryException)
        {
            // Without a framed record, nothing suggests that the topic has a schema.
            return samples.Count == 0 || AreLongs(frames)
                ? part with { Columns = [new(part.BareName, PrimitiveOf(samples))] }
                : throw new SqlException($"Failed to load the schema of {part.Subject}: {error.Message}", default, error);
        }
    }

    /// <summary>Returns a part of plain text with the columns of its lines, if they are CSV.</summary>
    public static SqlRecordPart DetectCsv(SqlRecordPart part, IEnumerable<RecordFrame> frames)
    {
        List<ReadOnlyMemory<byte>> lines = [.. frames.Select(static frame => frame.Data).Where(static line => !line.IsEmpty)];
        if (part is not { Format.Kind: SqlFormatKind.Kafka, Columns: [{ Type.Kind: SqlTypeKind.String }] }
            || SampledCsvLayout.Detect(lines) is not { } layout)
        {
            return part;
        }

        var shape = new SampledJsonShape(layout);
        lines.ForEach(line => shape.Add(line.Span));
        return shape.Describe(part);
    }

    private static async Task<SqlRecordPart?> FromRegistryAsync(
        SqlRecordPart part, IReadOnlyList<RecordFrame> samples, RecordCodec registry, CancellationToken cancellation)
    {
        var framed = samples.Where(static sample => sample.LikelyPointer is not null).ToList();
        if (2 * framed.Count < samples.Count)
        {
            return null;
        }

        // A BIGINT also starts with a zero byte.
        if (AreLongs(samples))
        {
            var latest = await SqlSchemas.FindAsync(part, registry, cancellation);
            if (latest is null || samples.Count == 0)
            {
                return latest is null ? null : Describe(part, latest.Parsed, null);
            }
        }

        var found = new List<(int Id, int Records, SqlRecordPart Part)>();
        foreach (var group in framed.GroupBy(static one => one.RequirePointer()).OrderByDescending(Enumerable.Count).Take(MaxSchemas))
        {
            // A record may only look framed, or have damaged message indexes.
            if (await registry.FindAsync(part.Field, group.Key, loadedOnly: false, cancellation) is { } schema
                && group.Select(frame => IndexesOf(frame, schema)).FirstOrDefault(static indexes => indexes is not null) is { } message)
            {
                try
                {
                    found.Add((schema.Id, group.Count(), Describe(part, schema.Parsed, message)));
                }
                catch (Exception error) when (error is ConnectDataException or FormatException && 2 * group.Count() < framed.Count
                    && found.Count > 0)
                {
                    // The scan reports these few records as skipped.
                }
            }
        }

        var records = found.ToLookup(static one => one.Part.Format.Kind, static one => one.Records);
        var versions = found.OrderByDescending(one => records[one.Part.Format.Kind].Sum()).ThenByDescending(static one => one.Id)
            .Select(static one => one.Part).ToList();
        var columns = Merge(versions.Where(version => version.Format == versions[0].Format).SelectMany(static version => version.Columns));
        return columns.Count == 0 ? null : versions[0] with { Columns = columns };
    }

    private static bool AreLongs(IEnumerable<RecordFrame> samples) =>
        samples.All(static sample => sample is { Data.Length: sizeof(long), Header: null });

    /// <summary>Returns the path to a record's Protobuf message, which is empty for other formats and null if it is damaged.</summary>
    private static int[]? IndexesOf(RecordFrame frame, RegistrySchema schema)
    {
        var file = schema.Parsed as ProtobufSchema;
        try
        {
            return frame.Open(schema.Format).Indexes is not { } indexes ? [] : file!.Find(indexes) is null ? null : indexes;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static SqlRecordPart Describe(SqlRecordPart part, ParsedSchema schema, int[]? messageIndexes)
    {
        var format = SqlSchemaCodec.FormatOf(schema);
        var mapped = SqlSchemaCodec.Create(schema, format, messageIndexes).Schema;
        part = part with { Format = format with { WrapSingleValue = mapped.Type == ConnectType.Struct ? null : false } };

        // The columns of a JSON object without declared properties come from the records.
        return mapped.Type == ConnectType.Map && schema is JsonValueSchema && mapped.KeySchema?.Type == ConnectType.String
            ? part
            : part with { Columns = SqlSchemas.ColumnsOf(part, mapped) };
    }

    private static SqlRecordPart? FromJson(SqlRecordPart part, IReadOnlyList<ReadOnlyMemory<byte>> samples)
    {
        var shape = new SampledJsonShape();
        foreach (var sample in samples)
        {
            shape.Add(sample.Span);
        }

        return 2 * shape.Objects >= samples.Count && !shape.HasTooManyColumns && shape.Describe(part) is { Columns.Count: > 0 } described
            ? described
            : null;
    }

    /// <summary>Merges the fields of schema versions, newest first. A nested field that only an older one has is kept.</summary>
    private static List<SqlField> Merge(IEnumerable<SqlField> fields) =>
    [
        .. fields.GroupBy(static field => field.Name, static field => field.Type)
            .Select(static types => new SqlField(types.Key, types.Aggregate(Merge))),
    ];

    private static SqlType Merge(SqlType newer, SqlType older) => (newer.Kind, older.Kind) switch
    {
        (SqlTypeKind.Struct, SqlTypeKind.Struct) => SqlType.Struct(Merge([.. newer.Fields, .. older.Fields])),
        (SqlTypeKind.Array, SqlTypeKind.Array) => SqlType.Array(Merge(newer.Element, older.Element)),
        (SqlTypeKind.Map, SqlTypeKind.Map) => SqlType.Map(newer.Key, Merge(newer.Value, older.Value)),
        (not SqlTypeKind.String, SqlTypeKind.String) => older,
        _ => newer.IsNumeric && older.IsNumeric && older.Kind > newer.Kind ? older : newer,
    };

    private static SqlType PrimitiveOf(IReadOnlyList<ReadOnlyMemory<byte>> samples) => samples switch
    {
        _ when 2 * samples.Count(static sample => IsText(sample.Span)) >= samples.Count => SqlType.String,
        _ when samples.All(static sample => sample.Length == sizeof(int)) => SqlType.Int,
        _ when samples.All(static sample => sample.Length == sizeof(long)) => SqlType.BigInt,
        _ => SqlType.Bytes,
    };

    private static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)'\b');
}
