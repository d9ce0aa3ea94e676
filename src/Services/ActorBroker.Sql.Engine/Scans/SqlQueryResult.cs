using System.Runtime.CompilerServices;
using ActorBroker.Model;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

internal enum SqlQueryKind
{
    Pull,
    Push,
    Print,
    Insert,
}

internal readonly record struct SqlResultRow(object?[] Values, bool IsTombstone = false);

/// <param name="Sources">The names of the topics, streams and tables.</param>
/// <param name="ExplainAsync">Returns the plan as text. Call it instead of reading the rows.</param>
internal sealed record SqlStandardPlan(
    IReadOnlyList<string> Sources, IReadOnlyList<string> Topics, Func<CancellationToken, Task<string>> ExplainAsync)
{
    /// <summary>Gets the records that follow the columns of each row, if any.</summary>
    public SqlCarriedRecords? Carried { get; init; }
}

/// <summary>A validated transient query. It runs while its rows are read, so a slow reader slows it down.</summary>
/// <param name="chunks">The rows. Each chunk is computed lazily from input that has already arrived.</param>
internal sealed class SqlQueryResult(
    SqlQueryKind kind,
    IReadOnlyList<SqlSourceColumn> columns,
    SqlQueryProgress progress,
    TimeProvider time,
    IAsyncEnumerable<IEnumerable<SqlResultRow>> chunks) : IAsyncDisposable
{
    public const string BuiltInEngine = "built-in";

    private const int BatchBytes = 256 << 10;
    private const int TimeSliceMs = 20;

    private readonly CancellationTokenSource closed = new();
    private long count;

    public SqlQueryKind Kind => kind;

    public IReadOnlyList<SqlSourceColumn> Columns => columns;

    /// <summary>Gets the column headings for people, such as <c>COUNT(*)</c> for KSQL_COL_0. Null means the column names.</summary>
    public IReadOnlyList<string>? Labels { get; init; }

    /// <summary>Gets the indexes of the BIGINT columns that people see as times. By default, the labels decide.</summary>
    public IReadOnlyList<int> TimeColumns { get => field ??= SqlHeadings.FindTimes(columns, Labels, isWindowed: false); init; }

    /// <summary>Gets how DuckDB runs the query, or null if the built-in engine does.</summary>
    public SqlStandardPlan? StandardPlan { get; init; }

    public string Engine => StandardPlan is null ? BuiltInEngine : "DuckDB";

    /// <summary>Gets what the query holds even if it is never read.</summary>
    public IAsyncDisposable? Resources { get; init; }

    public SqlQueryProgress Progress => progress;

    /// <summary>Gets the plan, if the query runs as a topology.</summary>
    public SqlQueryPlan? Plan { get; init; }

    /// <summary>Gets the query's LIMIT.</summary>
    public long? Limit { get; init; }

    /// <summary>Gets the number of rows beyond which the query fails.</summary>
    public SqlLimit? MaxRows { get; set; }

    public bool LimitReached => count >= Limit;

    /// <summary>Describes how a query that is not a topology runs. Call it instead of reading the rows.</summary>
    public async Task<string> ExplainAsync(string source, CancellationToken cancellation) => this switch
    {
        { StandardPlan: { } standard } => await standard.ExplainAsync(cancellation),
        { Kind: SqlQueryKind.Push } => $"Follow {source}",
        { Progress.Total: { } total } => $"Scan up to {total} offsets of {source}",
        _ => $"Read the state store of {source}",
    };

    /// <summary>Runs the query and returns its rows in non-empty batches. Call it once.</summary>
    public async IAsyncEnumerable<IReadOnlyList<SqlResultRow>> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, closed.Token);
        await using var reader = chunks.GetAsyncEnumerator(linked.Token);
        for (var sliceStartMs = time.NowMs(); !LimitReached && await reader.MoveNextAsync();)
        {
            using var rows = reader.Current.GetEnumerator();
            while (TakeBatch(rows, linked.Token) is [_, ..] batch)
            {
                yield return batch;
            }

            // A scan whose input is always ready would otherwise keep a thread that the broker needs too.
            if (time.NowMs() - sliceStartMs >= TimeSliceMs)
            {
                await Task.Yield();
                sliceStartMs = time.NowMs();
            }
        }
    }

    /// <summary>Cancels any read in progress. The read's enumerator owns the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        await closed.CancelAsync();
        await (Resources?.DisposeAsync() ?? default);
    }

    private List<SqlResultRow> TakeBatch(IEnumerator<SqlResultRow> rows, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        List<SqlResultRow> batch = [];
        for (long bytes = 0; bytes < BatchBytes && !LimitReached && rows.MoveNext();)
        {
            count++;
            MaxRows?.Check(count, "The result");
            batch.Add(rows.Current);
            bytes += SqlValues.EstimateSize(rows.Current.Values, BatchBytes);
        }

        return batch;
    }
}
