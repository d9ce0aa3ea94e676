using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Infers a topic's columns from its oldest and newest records.</summary>
internal sealed class SqlTopicInference(SqlQueryContext context)
{
    private const int SampleRecords = 1000;
    private const int SampleBytes = 4 << 20;
    private const int SamplePartitions = 32;

    /// <param name="wanted">The ranges that the query reads, whose first records are sampled too.</param>
    public async Task<SqlScanSource> InferAsync(string name, SqlOffsetRange[] all, SqlOffsetRange[] wanted, CancellationToken cancellation)
    {
        var oldest = Sample(all, static (range, count) => range with { End = Math.Min(range.End, range.Start + count) });
        var newest = Sample(all, static (range, count) => range with { Start = Math.Max(range.Start + count, range.End - count) });
        var first = Sample(wanted, static (range, count) => range with { End = Math.Min(range.End, range.Start + count) }).Except(oldest);
        var parts = await Task.WhenAll(ReadAsync(oldest, cancellation), ReadAsync(newest, cancellation), ReadAsync(first, cancellation));
        List<ConsumeResult> records = [.. parts.SelectMany(static part => part).DistinctBy(static one => (one.Partition, one.Offset))];

        // Compaction and aborted transactions can leave the sampled offsets without values.
        if (!records.Exists(static record => record.Value is not null))
        {
            records = await ReadAsync(all, cancellation);
        }

        records = [.. records.OrderBy(static record => (record.Partition.Partition, record.Offset))];
        var topic = all[0].Partition.Topic;
        var keys = records.Select(static record => RecordFrame.Of(record, isKey: true)).OfType<RecordFrame>().ToList();
        var values = records.Select(static record => RecordFrame.Of(record, isKey: false)).OfType<RecordFrame>().ToList();
        var value = await SqlSampler.DetectAsync(topic, isKey: false, values, context.Registry, cancellation);
        var key = keys.Count == 0
            ? new(topic, true, new(SqlFormatKind.Kafka), [])
            : await SqlSampler.DetectAsync(topic, isKey: true, keys, context.Registry, cancellation);

        HashSet<string> taken = [.. SqlSource.PseudoColumns.Select(static column => column.Name)];
        var valueColumns = ColumnsOf(value, taken);
        return new(new(name, false, topic, [.. ColumnsOf(key, taken), .. valueColumns], key.Format, value.Format), key, value)
        {
            Samples = values.Count,
            SchemaId = values.Max(static frame => frame.LikelyPointer is { Guid: null } pointer ? pointer.Id : default(int?)),
        };
    }

    private static SqlOffsetRange[] Sample(SqlOffsetRange[] ranges, Func<SqlOffsetRange, int, SqlOffsetRange> narrow)
    {
        var largest = ranges.Where(static range => range.Length > 0)
            .OrderBy(static range => -range.Length).Take(SamplePartitions).ToArray();
        return Array.ConvertAll(largest, range => narrow(range, SampleRecords / largest.Length));
    }

    private static List<SqlSourceColumn> ColumnsOf(SqlRecordPart part, HashSet<string> taken)
    {
        return [.. part.Columns.Select(column =>
            new SqlSourceColumn(Unique(column.Name), column.Type, part.IsKey ? SqlColumnRole.Key : SqlColumnRole.Value))];

        string Unique(string name) => taken.Add(name) ? name : Unique($"{part.BareName}_{name}");
    }

    private async Task<List<ConsumeResult>> ReadAsync(IEnumerable<SqlOffsetRange> ranges, CancellationToken cancellation)
    {
        List<ConsumeResult> sample = [];
        long bytes = 0;
        await foreach (var records in new SqlTopicScanner(context).ReadAsync(ranges, cancellation))
        {
            sample.AddRange(records);
            bytes += records.Sum(static record => (long)(record.Key?.Length ?? 0) + (record.Value?.Length ?? 0));
            if (bytes >= SampleBytes || sample.Count >= SampleRecords)
            {
                break;
            }
        }

        return sample;
    }
}
