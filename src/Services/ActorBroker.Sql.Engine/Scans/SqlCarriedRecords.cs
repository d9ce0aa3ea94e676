using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Records;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Reads the records that another engine selected, so that a copy keeps their bytes, headers and timestamps.</summary>
/// <param name="Source">The topic or stream that has the records.</param>
/// <param name="Kept">The names of the result's columns that are the source's own. The other engine computes the rest.</param>
/// <param name="HasWildcard">Whether the query selects <c>*</c>, perhaps with exceptions.</param>
internal sealed record SqlCarriedRecords(SqlScanSource Source, IReadOnlySet<string> Kept, bool HasWildcard)
{
    /// <summary>Gets the columns with which each of that engine's rows ends.</summary>
    public static IReadOnlyList<string> Names { get; } =
        ["ROWPARTITION", "ROWOFFSET", "ROWTIME", "ROWKEY_BYTES", "ROWVAL_BYTES", "ROWHEADERS"];

    /// <summary>Returns the select list with which the built-in engine would have made the same copy.</summary>
    public IEnumerable<SelectItem> SelectItemsOf(IReadOnlyList<SqlSourceColumn> columns, SqlSpan span)
    {
        HashSet<int> all = [.. Source.AllNames.Select(Source.IndexOf)];
        var selectsAll = HasWildcard && all.IsSubsetOf(columns.Select(column => Source.IndexOf(column.Name)));
        var listed = from one in columns.Index()
                     let name = one.Item.Name
                     where !(selectsAll && Kept.Contains(name) && all.Contains(Source.IndexOf(name)))
                     let column = new SqlColumnReference(null, Kept.Contains(name) ? name : SqlScanSource.InputName(one.Index))
                     select (SelectItem)new SelectExpression(column with { Span = span }, name) { Span = span };
        return selectsAll ? listed.Prepend(new SelectAllColumns(null) { Span = span }) : listed;
    }

    public static async IAsyncEnumerable<IEnumerable<object?[]>> ReadAsync(
        SqlQueryResult input, SqlScan scan, SqlScanScope scope, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var decoder = new SqlRecordDecoder(scan.Source, scope.Reads, scan.RequiresValidValues, scan.Context.Registry);
        var row = new object?[scope.Width];
        await foreach (var batch in input.ReadAsync(cancellation))
        {
            yield return from selected in batch
                         where decoder.TryRead(ToRecord(scan.Source.Source.Topic, selected.Values), row, scan.Progress.Report)
                         select WithInputs(selected.Values);
        }

        object?[] WithInputs(object?[] values)
        {
            Array.Copy(values, 0, row, scan.Source.InputSlot, input.Columns.Count);
            return row;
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
