using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Records;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Reads the records that another engine selected, so that a copy keeps their bytes, headers and timestamps.</summary>
internal static class SqlCarriedRecords
{
    /// <summary>Gets the columns with which each of that engine's rows ends.</summary>
    public static IReadOnlyList<string> Names { get; } =
        ["ROWPARTITION", "ROWOFFSET", "ROWTIME", "ROWKEY_BYTES", "ROWVAL_BYTES", "ROWHEADERS"];

    public static async IAsyncEnumerable<IEnumerable<object?[]>> ReadAsync(
        SqlQueryResult input, SqlScan scan, SqlScanScope scope, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var decoder = new SqlRecordDecoder(scan.Source, scope.Reads, validates: false, scan.Context.Registry);
        var row = new object?[scope.Width];
        await foreach (var batch in input.ReadAsync(cancellation))
        {
            yield return from selected in batch
                         where decoder.TryRead(ToRecord(scan.Source.Source.Topic, selected.Values), row, scan.Progress.Report)
                         select row;
        }
    }

    public static RecordHeader[] ToHeaders(object? headers) => Array.ConvertAll((object?[])headers!, static header =>
        new RecordHeader((string)((SqlStruct)header!).Values[0]!, SqlRowInserter.ToMemory((byte[]?)((SqlStruct)header).Values[1])));

    private static ConsumeResult ToRecord(string topic, object?[] row) => new(
        new(topic, (int)row[^6]!),
        (long)row[^5]!,
        (long)row[^4]!,
        SqlRowInserter.ToMemory((byte[]?)row[^3]),
        SqlRowInserter.ToMemory((byte[]?)row[^2]),
        ToHeaders(row[^1]),
        LeaderEpoch: -1);
}
