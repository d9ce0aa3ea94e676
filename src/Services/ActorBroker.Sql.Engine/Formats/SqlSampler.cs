using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Schemas;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Detects the format and the columns of a topic from some of its records. A minority of bad records is ignored.</summary>
internal static class SqlSampler
{
    private const int MaxColumns = 1000;
    private const int MaxSchemas = 16;

    /// <param name="samples">The keys or values that are not null.</param>
    public static async Task<SqlRecordPart> DetectAsync(
        string topic, bool isKey, IReadOnlyList<ReadOnlyMemory<byte>> samples, IConverterRegistry? registry, CancellationToken cancellation)
    {
        var part = new SqlRecordPart(topic, isKey, new(SqlFormatKind.Kafka), []);
        samples = [.. samples.Where(static sample => !sample.Span.Trim(" \t\r\n"u8).IsEmpty)];
        try
        {
            return (registry is null ? null : await FromRegistryAsync(part, samples, registry, cancellation))
                ?? FromJson(part, samples)
                ?? part with { Columns = [new(part.BareName, PrimitiveOf(samples))] };
        }
        catch (Exception error) when (error is ConnectDataException or FormatException or RetriableConnectException)
        {
            // Without a framed record, nothing suggests that the topic has a schema.
            return samples.Count == 0 || PrimitiveOf(samples) == SqlType.BigInt
                ? part with { Columns = [new(part.BareName, PrimitiveOf(samples))] }
                : throw new SqlException($"Failed to load the schema of {part.Subject}: {error.Message}", default, error);
        }
    }

    /// <summary>Returns the part with numeric types that can read one more record, or null if no type changes.</summary>
    public static SqlRecordPart? Widen(SqlRecordPart part, ReadOnlyMemory<byte>? record)
    {
        var root = new SampledJsonType();
        return part.IsSampled && record is { } bytes && TryAdd(root, JsonRowReader.Unframe(bytes.Span))
            && root.Widen(part.Columns) is var columns && !columns.SequenceEqual(part.Columns) ? part with { Columns = columns } : null;
    }

    private static async Task<SqlRecordPart?> FromRegistryAsync(
        SqlRecordPart part, IReadOnlyList<ReadOnlyMemory<byte>> samples, IConverterRegistry registry, CancellationToken cancellation)
    {
        var framed = samples.Select(static sample => (Id: ConfluentFraming.ReadId(sample.Span) ?? 0, Bytes: sample))
            .Where(static sample => sample.Id > 0).ToList();
        if (2 * framed.Count < samples.Count)
        {
            return null;
        }

        // A BIGINT also starts with a zero byte.
        if (samples.All(static sample => sample.Length == sizeof(long)))
        {
            var latest = await SqlSchemas.FindLatestAsync(part, registry, cancellation);
            if (latest is null || samples.Count == 0)
            {
                return latest is null ? null : Describe(part, latest.Parsed, null);
            }
        }

        var versions = new List<SqlRecordPart>();
        foreach (var (id, bytes) in framed.DistinctBy(static one => one.Id).Take(MaxSchemas).OrderByDescending(static one => one.Id))
        {
            try
            {
                var schema = (await registry.GetByIdAsync(id, part.Subject, cancellation)).Parsed;
                var payload = bytes[ConfluentFraming.IdPrefixBytes..];
                var indexes = schema is ProtobufSchema ? ConfluentFraming.ReadMessageIndexes(payload).Indexes : null;
                versions.Add(Describe(part, schema, indexes));
            }
            catch (ConnectDataException error) when (SqlSchemas.IsNotFound(error))
            {
                // The record only looks framed.
            }
        }

        var columns = versions.Where(version => version.Format == versions[0].Format)
            .SelectMany(static version => version.Columns).DistinctBy(static column => column.Name).ToList();
        return columns.Count == 0 ? null : versions[0] with { Columns = columns };
    }

    private static SqlRecordPart Describe(SqlRecordPart part, ParsedSchema schema, int[]? messageIndexes)
    {
        var format = SqlSchemaCodec.FormatOf(schema);
        var mapped = SqlSchemaCodec.Create(schema, format, messageIndexes).Schema;
        part = part with { Format = format with { WrapSingleValue = mapped.Type == ConnectType.Struct ? null : false } };
        return part with { Columns = SqlSchemas.ColumnsOf(part, mapped) };
    }

    private static SqlRecordPart? FromJson(SqlRecordPart part, IReadOnlyList<ReadOnlyMemory<byte>> samples)
    {
        var root = new SampledJsonType();
        var objects = samples.Count(sample => TryAdd(root, JsonRowReader.Unframe(sample.Span)));
        var format = new SqlFormat(SqlFormatKind.Json) { WrapSingleValue = part.IsKey ? true : null };
        var spellings = root.ListSpellings().DistinctBy(static one => one.Name);
        return 2 * objects >= samples.Count && root.Fields is { Count: > 0 and <= MaxColumns } columns
            ? part with { Format = format, Columns = columns, IsSampled = true, Spellings = spellings.ToDictionary() }
            : null;
    }

    private static bool TryAdd(SampledJsonType root, ReadOnlySpan<byte> json)
    {
        if (json is not [(byte)'{', ..] || SqlJsonScanner.SkipValue(json, 0, depth: 0) != json.Length)
        {
            return false;
        }

        try
        {
            root.Add(JsonElement.Parse(json));
            return true;
        }
        catch (InvalidOperationException)
        {
            // A property name is not valid Unicode.
            return false;
        }
    }

    private static SqlType PrimitiveOf(IReadOnlyList<ReadOnlyMemory<byte>> samples) => samples switch
    {
        _ when 2 * samples.Count(static sample => IsText(sample.Span)) >= samples.Count => SqlType.String,
        _ when samples.All(static sample => sample.Length == sizeof(int)) => SqlType.Int,
        _ when samples.All(static sample => sample.Length == sizeof(long)) => SqlType.BigInt,
        _ => SqlType.Bytes,
    };

    private static bool IsText(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)'\b');
}
