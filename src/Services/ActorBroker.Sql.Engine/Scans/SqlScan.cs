using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Expressions;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>The FROM and WHERE of a query on one topic, stream or table that runs without a topology.</summary>
internal sealed class SqlScan
{
    private readonly SelectStatement query;
    private readonly SqlOffsetRange[] ranges;
    private readonly Action<SqlValueException> onError;
    private SqlCompiledExpression? condition;

    // Set when reading stops at a number that the sampled types cannot hold.
    private SqlScanSource? wider;

    private SqlScan(SelectStatement query, SqlScanSource source, SqlOffsetRange[] ranges, SqlQueryContext context)
    {
        (this.query, Source, this.ranges, Context) = (query, source, ranges, context);
        Progress = new(context.OnError) { Total = IsPush || source.Source.IsTable ? null : ranges.Sum(static range => range.Length) };
        onError = Progress.Report;
        SelectList = SqlSelectList.Expand(query, source, context);
        condition = CompileCondition();
    }

    public SqlQueryContext Context { get; }

    /// <summary>Gets the source. It is replaced when a record needs wider types than the sample did.</summary>
    public SqlScanSource Source { get; private set; }

    public SqlSelectList SelectList { get; }

    public SqlQueryProgress Progress { get; }

    /// <summary>Gets or sets whether malformed records are skipped even if the query reads only their raw value.</summary>
    public bool RequiresValidValues { get; set; }

    private bool IsPush => query.Emit != SqlEmit.None;

    public static async Task<SqlScan> OpenAsync(SelectStatement query, SqlQueryContext context, CancellationToken cancellation)
    {
        if (query.Joins is [var join, ..])
        {
            throw new SqlException("A join requires EMIT CHANGES.", join.Span);
        }

        var (name, isPush) = (query.From.Name, query.Emit != SqlEmit.None);
        query = isPush ? query : query with { Where = new SqlBounds(context).Normalize(query.Where) };
        if (context.Catalog.Sources.TryGetValue(name.Value, out var declared) && declared.IsTable)
        {
            CheckTable(query, declared, context);
            return new(query, new(declared), [], context);
        }

        var scanner = new SqlTopicScanner(context);
        var topic = await (declared is null ? scanner.FindAsync(name, cancellation) : scanner.FindAsync(declared, cancellation));
        var all = await scanner.GetRangesAsync(topic, cancellation);
        var wanted = isPush
            ? SqlTopicTail.StartAt(all, context.FromBeginning)
            : await scanner.PruneAsync(all, query.Where, declared?.TimestampColumn is null, cancellation);
        var source = declared is null
            ? await new SqlTopicInference(context).InferAsync(name.Value, all, wanted, cancellation)
            : new(declared);
        return new(query, source, wanted, context);
    }

    /// <summary>Returns the query's result with a select list, and with some slots of the source's row appended.</summary>
    public SqlQueryResult Select(SqlSelectList list, int[] carried, SqlLimit? maxRows)
    {
        var pipeline = new SqlScanPipeline(list, this, carried);
        var rows = Source.Source.IsTable ? pipeline.RunAsync(ReadTableAsync()) : RunAsync(pipeline, () => new(list, this, carried));
        return new(IsPush ? SqlQueryKind.Push : SqlQueryKind.Pull, pipeline.Columns, Progress, Context.Time, rows)
        {
            Limit = query.Limit,
            MaxRows = IsPush ? null : maxRows,
        };
    }

    private static void CheckTable(SelectStatement query, SqlSource table, SqlQueryContext context)
    {
        var problem = context.Catalog.MaterializerOf(table.Name) is null
            ? $"No query materialises {table.Name}. Add EMIT CHANGES, or use CREATE SOURCE TABLE or CREATE TABLE AS SELECT."
            : SqlSelectList.IsGrouped(query) ? "A pull query on a table cannot aggregate or use WINDOW. Add EMIT CHANGES."
            : context.Tables is null ? $"Only a node's SQL service can read table {table.Name}."
            : null;
        if (problem is not null)
        {
            throw new SqlException(problem, query.From.Name.Span);
        }
    }

    private SqlCompiledExpression? CompileCondition() =>
        query.Where is null ? null : Context.CreateCompiler(Source.Resolve, Source.IsTopic).CompileCondition(query.Where);

    /// <summary>After a type is widened, a query that groups or sorts starts again. Any other continues at the same record.</summary>
    private async IAsyncEnumerable<IEnumerable<SqlResultRow>> RunAsync(
        SqlScanPipeline pipeline, Func<SqlScanPipeline> compile, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var positions = new long[ranges.Select(static range => range.Partition.Partition + 1).DefaultIfEmpty().Max()];
        while (true)
        {
            var chunks = pipeline.RunAsync(ReadTopicAsync(pipeline.Scope, positions, cancellation), cancellation);
            await foreach (var chunk in chunks)
            {
                yield return chunk;
                if (wider is not null)
                {
                    break;
                }
            }

            if (wider is null)
            {
                yield break;
            }

            (Source, wider, var previous) = (wider, null, pipeline);
            try
            {
                (condition, pipeline) = (CompileCondition(), compile());
            }
            catch (SqlException error) when (Progress.Current is { } record)
            {
                throw new SqlException(
                    $"A number in {record.Partition} at offset {record.Offset} is not a BIGINT. {error.Message}", error.Span, error);
            }

            pipeline.Replace(previous);
            if (pipeline.IsBlocking)
            {
                Array.Clear(positions);
                Progress.Rewind();
            }
        }
    }

    private async IAsyncEnumerable<IEnumerable<object?[]>> ReadTableAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var lookup = SqlTableLookup.For(Source.Source, query.Where, Context);
        var rows = Context.Tables!(Context.Catalog.MaterializerOf(Source.Source.Name)!, lookup, cancellation);
        await foreach (var chunk in rows.Chunk(100))
        {
            yield return chunk.Where(row =>
            {
                cancellation.ThrowIfCancellationRequested();
                Progress.Advance(null);
                return condition?.Test(row, onError) != false;
            });
        }
    }

    /// <param name="positions">The next offset of each partition, which this method advances.</param>
    private async IAsyncEnumerable<IEnumerable<object?[]>> ReadTopicAsync(
        SqlScanScope scope, long[] positions, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        // The condition's columns are decoded first, and the others only for records that match. A query on the raw
        // value must see malformed records, since that is how they are found and repaired.
        var tested = condition?.Columns ?? [];
        var isRaw = !RequiresValidValues && scope.Reads.Concat(tested)
            .Any(slot => slot >= Source.RawSlot && Source.Fields[slot].Name is "ROWVAL" or "ROWVAL_BYTES");
        var testsValue = tested.Intersect(Source.Source.SlotsOf(SqlColumnRole.Value)).Any();
        var first = new SqlRecordDecoder(Source, tested, validates: testsValue, Context.Registry);
        var rest = new SqlRecordDecoder(Source, scope.Reads.Except(tested), validates: !testsValue && !isRaw, Context.Registry);
        var row = new object?[scope.Width];
        Action<FormatException> onMalformed = WidenOrReport;
        var unread = Array.ConvertAll(ranges, range => range with { Start = Math.Max(range.Start, positions[range.Partition.Partition]) });
        await foreach (var records in IsPush
            ? new SqlTopicTail(Context, unread).ReadAsync(cancellation)
            : new SqlTopicScanner(Context).ReadAsync(unread, cancellation))
        {
            yield return Filter(records);
        }

        Progress.Current = null;

        void WidenOrReport(FormatException error)
        {
            wider = Progress.Current is { } record ? Source.Widen(record) : null;
            if (wider is null)
            {
                Progress.Report(error);
            }
        }

        IEnumerable<object?[]> Filter(List<ConsumeResult> records)
        {
            foreach (var record in records)
            {
                cancellation.ThrowIfCancellationRequested();
                Progress.Current = record;
                var matches = first.TryRead(record, row, onMalformed) && condition?.Test(row, onError) != false
                    && rest.TryRead(record, row, onMalformed);
                if (wider is not null)
                {
                    yield break;
                }

                Progress.Advance(record);
                positions[record.Partition.Partition] = record.Offset + 1;
                if (matches)
                {
                    yield return row;
                }
            }
        }
    }
}
