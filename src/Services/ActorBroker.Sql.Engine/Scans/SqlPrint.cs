using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>PRINT: shows every record of a topic as text, whatever its format.</summary>
internal sealed class SqlPrint(string topic, SqlQueryContext context)
{
    private const int MaxFormats = 1000;

    private static readonly SqlSourceColumn[] Columns =
    [
        new("ROWTIME", SqlType.Timestamp, SqlColumnRole.Value),
        new("ROWPARTITION", SqlType.Int, SqlColumnRole.Value),
        new("ROWOFFSET", SqlType.BigInt, SqlColumnRole.Value),
        new("KEY", SqlType.String, SqlColumnRole.Value),
        new("VALUE", SqlType.String, SqlColumnRole.Value),
    ];

    private readonly SqlQueryProgress progress = new(context.OnError);
    private readonly Dictionary<(bool IsKey, SchemaPointer? Pointer, int Width), (SqlRecordPart, SqlRowReader)> formats = [];
    private readonly SqlSource? declared = context.Catalog.Sources.Values.FirstOrDefault(source => source.Topic == topic);

    private Serde<SqlKey>? Keys => field ??= declared is null ? null : SqlKeySerdes.ForTopic(declared, context.Registry);

    public static async Task<SqlQueryResult> OpenAsync(PrintStatement statement, SqlQueryContext context, CancellationToken cancellation)
    {
        if (statement.Interval < 1)
        {
            throw new SqlException("INTERVAL must be at least 1.", statement.Span);
        }

        var scanner = new SqlTopicScanner(context);
        var topic = await scanner.FindAsync(statement.Topic, cancellation);
        var ranges = SqlTopicTail.StartAt(await scanner.GetRangesAsync(topic, cancellation), statement.FromBeginning);
        var print = new SqlPrint(topic.Name, context);
        var rows = print.RunAsync(ranges, statement.Interval ?? 1, CancellationToken.None);
        return new(SqlQueryKind.Print, Columns, print.progress, context.Time, rows) { Limit = statement.Limit };
    }

    private static string Hex(ReadOnlyMemory<byte> bytes) => $"0x{Convert.ToHexString(bytes.Span)}";

    private async IAsyncEnumerable<IEnumerable<SqlResultRow>> RunAsync(
        SqlOffsetRange[] ranges, long interval, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var records in new SqlTopicTail(context, ranges).ReadAsync(cancellation))
        {
            List<SqlResultRow> rows = [];
            foreach (var record in records)
            {
                if (progress.Records % interval == 0)
                {
                    rows.Add(new(await ToRowAsync(record, cancellation)));
                }

                progress.Advance(record);
            }

            yield return rows;
        }
    }

    private async ValueTask<object?[]> ToRowAsync(ConsumeResult record, CancellationToken cancellation) =>
    [
        record.TimestampMs is >= 0 and var ms && ms <= SqlTimes.ToMillis(DateTime.MaxValue) ? SqlTimes.TimestampFromMillis(ms) : null,
        record.Partition.Partition,
        record.Offset,
        await ToTextAsync(record, isKey: true, cancellation),
        await ToTextAsync(record, isKey: false, cancellation),
    ];

    private async ValueTask<string?> ToTextAsync(ConsumeResult record, bool isKey, CancellationToken cancellation)
    {
        if (RecordFrame.Of(record, isKey) is not { Data: var bytes } frame)
        {
            return null;
        }

        if (frame.Header is null && Utf8.IsValid(bytes.Span) && !bytes.Span.ContainsAnyInRange((byte)0, (byte)'\b'))
        {
            return Encoding.UTF8.GetString(bytes.Span);
        }

        try
        {
            if (isKey && Keys?.Deserialize(bytes.Span, record.Headers) is { } key)
            {
                var text = string.Join('|', key.Values.Select(SqlValues.ToText));
                return declared!.Window is null ? text : $"[{text}@{key.StartMs}/{key.EndMs}]";
            }

            var (part, reader) = await DetectAsync(frame, isKey, cancellation);
            var (row, type) = (new object?[part.Columns.Count], SqlType.Struct(part.Columns));
            reader.Read(frame, row);
            return !part.IsBare ? SqlJson.ToText(new SqlStruct(type, row), type) : row[0] is byte[] ? Hex(bytes) : SqlValues.ToText(row[0]);
        }
        catch (FormatException)
        {
            return Hex(bytes);
        }
    }

    private async ValueTask<(SqlRecordPart, SqlRowReader)> DetectAsync(RecordFrame frame, bool isKey, CancellationToken cancellation)
    {
        var shape = (isKey, frame.LikelyPointer, frame.Data.Length is sizeof(int) or sizeof(long) ? frame.Data.Length : 0);
        if (formats.TryGetValue(shape, out var known))
        {
            return known;
        }

        if (formats.Count == MaxFormats)
        {
            formats.Clear();
        }

        // A damaged record says nothing about the other records of its schema.
        var part = await SqlSampler.DetectAsync(topic, isKey, [frame], context.Registry, cancellation);
        var isDamaged = part.Format.Kind == SqlFormatKind.Kafka && frame.LikelyPointer is { } pointer && context.Registry is { } codec
            && await codec.FindAsync(part.Field, pointer, loadedOnly: true, cancellation) is { Format: SchemaFormat.Protobuf };
        var format = (part, part.CreateReader(context.Registry));
        return isDamaged ? format : formats[shape] = format;
    }
}
