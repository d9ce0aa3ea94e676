using System.Data.Common;
using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Polls one table or query, and remembers how far it has been read.</summary>
internal sealed class TablePoller(
    JdbcSourceOptions options, SqlDatabase database, TableQuery query, CommitHorizon clock, PluginContext context)
{
    private const int MaxRepeatingPolls = 5;

    private readonly string topic = options.TopicPrefix + query.Table?.Name;
    private readonly Dictionary<string, object?> partition =
        query.Table is null ? new() { ["query"] = "query" } : PartitionOf($"{query.Table}");

    private readonly LateRowAudit audit = new(options, database, query, context.Time);
    private readonly UncommittedRows? uncommitted = database is MySqlDatabase && options is { WaitsForTransactions: true, Mode: not "bulk" }
        ? new(options, database, query, context.Time)
        : null;

    private SourceRowDecoder? decoder;
    private SourceRowNames? names;
    private TableCursor? cursor;
    private bool isPartial;
    private int repeatingPolls;
    private long finalId = long.MinValue;
    private (long Id, long SeenAt)? candidate;

    /// <summary>Gets the number of consecutive failed polls.</summary>
    public int Failures { get; private set; }

    /// <summary>Gets why the last poll failed, or null. After a permanent error, the table must not be polled again.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Gets whether a restart repeats even a finished poll, because of a failure in a later table.</summary>
    public bool IsPartOfRound { get; init; }

    public bool IsHalted => Failure is PermanentConnectException;

    /// <summary>Gets the size of a batch's rows in memory. The worker and the producer hold further copies.</summary>
    private long MaxBatchBytes => Math.Min(context.BufferLimitBytes / 8, 4 << 20);

    public override string ToString() => query.ToString();

    /// <summary>Records the end of a poll, with its error if it has failed.</summary>
    public void EndPoll(Exception? error)
    {
        // The next poll repeats the rows that share the last position. In bulk mode, every poll is meant to.
        var repeats = error is not (null or PermanentConnectException) && isPartial && options.Mode != "bulk";
        if (repeats && ++repeatingPolls >= (database.IsTransient(error!) ? MaxRepeatingPolls : 2))
        {
            error = new PermanentConnectException(
                $"Failed to read {this}: {error!.Message.TrimEnd('.')}. {repeatingPolls} polls have written the same rows.", error);
        }

        (Failure, Failures, isPartial) = (error, error is null ? 0 : Failures + 1, false);
    }

    /// <summary>Streams the result of one query. After a failure, the next poll continues from the last batch's position.</summary>
    public async IAsyncEnumerable<SourceBatch> PollAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (cursor is null)
        {
            names = await SourceRowNames.CreateAsync(database, query, await query.DescribeAsync(cancellationToken), cancellationToken);
            cursor = await LoadCursorAsync(task, cancellationToken);
        }

        if (options.UsesTimestamp && cursor == default(TableCursor) && options.InitialTimestamp is { } initial)
        {
            // Stored immediately, or a restart before the first row would move "now" forward.
            var start = initial == -1 ? (await database.ReadClockAsync(cancellationToken)).Now : SqlTime.Multiply(initial, 1000);
            yield return CreateBatch([], new(SqlTime.ToLocal(start, query.Zone), null), 0, isLast: true);
        }

        await audit.CheckAsync(task, cancellationToken);
        var horizon = options.UsesTimestamp ? (await clock.ReadAsync(query, cancellationToken)).Horizon : 0;
        long? maxId = options.Mode == "incrementing" && clock.CanLag ? await FindFinalIdAsync(cancellationToken) : null;
        var from = query.MajorOf(cursor.Value);
        var pending = uncommitted is null ? null : await uncommitted.FindBoundAsync(from, task, cancellationToken);
        if (maxId <= (cursor.Value.Id ?? long.MinValue) || (uncommitted is not null && pending is null))
        {
            yield break;
        }

        // The transaction keeps the columns from changing between the description and the query.
        await database.BeginAsync(options.Isolation == "DEFAULT" ? null : options.Isolation.Replace('_', ' '), cancellationToken);
        var columns = await query.DescribeAsync(cancellationToken);
        if (decoder is null || !decoder.Columns.SequenceEqual(columns))
        {
            names = decoder is null ? names : await SourceRowNames.CreateAsync(database, query, columns, cancellationToken);
            decoder = new(options, database, query.Table?.Name, columns);
        }

        await using var command = query.CreateCommand(cursor.Value, horizon, maxId, pending);
        await foreach (var batch in ReadRowsAsync(command, decoder, task, cancellationToken))
        {
            yield return batch;
        }
    }

    private static Dictionary<string, object?> PartitionOf(string table) => new() { ["protocol"] = "1", ["table"] = table };

    private async IAsyncEnumerable<SourceBatch> ReadRowsAsync(
        DbCommand command, SourceRowDecoder rows, SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (records, bytes, number) = (new List<ConnectRecord>(), 0L, 0L);
        var start = cursor!.Value;
        var (current, complete) = (start, start);
        await foreach (var reader in SourceRowStream.ReadAsync(database, command, options.MaxBatchRows, cancellationToken))
        {
            (ConnectStruct? row, ConnectDataException? failure, var rowBytes) = (null, null, 0L);
            try
            {
                // A position is complete only once a row with another one follows.
                if (query.ReadCursor(reader) is var next && next != current)
                {
                    (complete, current) = (current, next);
                }

                row = rows.Decode(reader, ref rowBytes);
            }
            catch (ConnectDataException error)
            {
                failure = error;
            }

            if (records.Count > 0 && (failure is not null || records.Count >= options.MaxBatchRows || bytes > MaxBatchBytes))
            {
                yield return CreateBatch(records, complete, number, isLast: false);
                (records, bytes) = ([], 0);
            }

            number++;
            if (failure is not null)
            {
                task.Report(names!.Of(reader, number), failure);
                continue;
            }

            records.Add(new() { Topic = topic, Value = row });
            bytes += rowBytes;
        }

        // Before the last batch, so that a paused task holds no locks.
        await database.CommitAsync(cancellationToken);
        audit.Add(start, current, number);
        if (records.Count > 0 || current != cursor || isPartial)
        {
            yield return CreateBatch(records, current, number, isLast: true);
        }
    }

    /// <param name="lastNumber">The place of the last record in the result.</param>
    private SourceBatch CreateBatch(List<ConnectRecord> records, TableCursor position, long lastNumber, bool isLast)
    {
        var (hasAdvanced, rows) = (position != cursor, names!);
        (cursor, isPartial) = (position, !hasAdvanced && !isLast);
        repeatingPolls = isPartial ? repeatingPolls : 0;
        return new(records, hasAdvanced ? [new SourcePosition(partition, position.ToOffset(query.Zone))] : [])
        {
            IsPartial = isPartial || IsPartOfRound,
            DescribeRecord = index => rows.Of((ConnectStruct)records[index].Value.Value!, lastNumber - records.Count + index + 1),
            OnRejected = error => Failure = new PermanentConnectException(error.Message, error),
        };
    }

    private async Task<TableCursor> LoadCursorAsync(SourceTaskContext task, CancellationToken cancellationToken)
    {
        if (options.Mode == "bulk")
        {
            return default;
        }

        // In the Java connector, the name's form depends on its version and on the driver's.
        var offset = await task.GetOffsetAsync(partition, cancellationToken);
        if (query.Table is { } table)
        {
            offset ??= await task.GetOffsetAsync(PartitionOf($"{database.Catalog}.{table}"), cancellationToken)
                ?? await task.GetOffsetAsync(new Dictionary<string, object?> { ["table"] = table.Name }, cancellationToken);
        }

        return offset is null ? default : TableCursor.FromOffset(offset, query.Zone);
    }

    /// <summary>An id is final once the horizon has passed the time when it was seen: every lower id was assigned before then.</summary>
    private async Task<long> FindFinalIdAsync(CancellationToken cancellationToken)
    {
        var max = await query.ReadMaxIdAsync(cancellationToken);
        var (now, horizon) = await clock.ReadAsync(query, cancellationToken);
        if (candidate is { } earlier && earlier.SeenAt <= horizon)
        {
            (finalId, candidate) = (earlier.Id, null);
        }

        finalId = now <= horizon ? max : finalId;
        candidate ??= max > finalId ? (max, now) : null;
        return finalId;
    }
}
