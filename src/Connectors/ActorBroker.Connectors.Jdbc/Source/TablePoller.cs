using System.Data.Common;
using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Polls one table or query, and remembers how far it has been read.</summary>
internal sealed class TablePoller(
    JdbcSourceOptions options, SqlDatabase database, TableQuery query, CommitHorizon clock, long maxBatchBytes)
{
    private readonly string topic = options.TopicPrefix + query.Table?.Name;
    private readonly Dictionary<string, object?> partition =
        query.Table is null ? new() { ["query"] = "query" } : PartitionOf($"{query.Table}");

    private SourceRowDecoder? decoder;
    private TableCursor? cursor;
    private long finalId = long.MinValue;
    private (long Id, long SeenAt)? candidate;

    /// <summary>Gets or sets the number of consecutive failed polls.</summary>
    public int Failures { get; set; }

    public override string ToString() => query.ToString();

    /// <summary>Streams the result of one query. After a failure, the next poll continues from the last batch's position.</summary>
    public async IAsyncEnumerable<SourceBatch> PollAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (cursor is null)
        {
            await query.DescribeAsync(cancellationToken);
            cursor = await LoadCursorAsync(task, cancellationToken);
        }

        if (options.UsesTimestamp && cursor == default(TableCursor) && options.InitialTimestamp is { } initial)
        {
            // Stored immediately, or a restart before the first row would move "now" forward.
            var start = initial == -1 ? (await database.ReadClockAsync(cancellationToken)).Now : SqlTime.Multiply(initial, 1000);
            yield return CreateBatch([], new(SqlTime.ToLocal(start, query.Zone), null));
        }

        var horizon = options.UsesTimestamp ? (await clock.ReadAsync(cancellationToken)).Horizon : 0;
        long? maxId = options.Mode == "incrementing" && clock.CanLag ? await FindFinalIdAsync(cancellationToken) : null;
        if (maxId <= (cursor.Value.Id ?? long.MinValue))
        {
            yield break;
        }

        // The transaction keeps the columns from changing between the description and the query.
        await database.BeginAsync(options.Isolation == "DEFAULT" ? null : options.Isolation.Replace('_', ' '), cancellationToken);
        var columns = await query.DescribeAsync(cancellationToken);
        if (decoder is null || !decoder.Columns.SequenceEqual(columns))
        {
            decoder = new(options, database, query.Table?.Name, columns);
        }

        await using var command = query.CreateCommand(cursor.Value, horizon, maxId);
        await foreach (var batch in ReadRowsAsync(command, decoder, cancellationToken))
        {
            yield return batch;
        }
    }

    private static Dictionary<string, object?> PartitionOf(string table) => new() { ["protocol"] = "1", ["table"] = table };

    private async IAsyncEnumerable<SourceBatch> ReadRowsAsync(
        DbCommand command, SourceRowDecoder rows, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (records, bytes) = (new List<ConnectRecord>(), 0L);
        var (current, complete) = (cursor!.Value, cursor.Value);
        await foreach (var reader in SourceRowStream.ReadAsync(database, command, options.MaxBatchRows, cancellationToken))
        {
            // A position is complete only once a row with another one follows.
            if (query.ReadCursor(reader) is var next && next != current)
            {
                (complete, current) = (current, next);
            }

            if (records.Count >= options.MaxBatchRows || bytes > maxBatchBytes)
            {
                yield return CreateBatch(records, complete);
                (records, bytes) = ([], 0);
            }

            records.Add(new() { Topic = topic, Value = rows.Decode(reader, ref bytes) });
        }

        // Before the last batch, so that a paused task holds no locks.
        await database.CommitAsync(cancellationToken);
        if (records.Count > 0)
        {
            yield return CreateBatch(records, current);
        }
    }

    private SourceBatch CreateBatch(List<ConnectRecord> records, TableCursor position)
    {
        var hasAdvanced = position != cursor;
        cursor = position;
        return hasAdvanced ? new(records, new SourcePosition(partition, position.ToOffset(query.Zone))) : new(records);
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
        var (now, horizon) = await clock.ReadAsync(cancellationToken);
        if (candidate is { } earlier && earlier.SeenAt <= horizon)
        {
            (finalId, candidate) = (earlier.Id, null);
        }

        finalId = now <= horizon ? max : finalId;
        candidate ??= max > finalId ? (max, now) : null;
        return finalId;
    }
}
