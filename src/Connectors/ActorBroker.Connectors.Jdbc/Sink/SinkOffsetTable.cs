using System.Data.Common;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>
/// Stores each partition's next offset in the database. A transaction locks its partitions' rows before it writes, so
/// neither a replay, a commit whose response was lost, nor a second instance of the task writes a record twice.
/// </summary>
internal sealed class SinkOffsetTable(SqlDatabase database, SqlTableName name, string connector)
{
    private const int KeyCount = 3;

    private static readonly SqlColumn PositionColumn = new("log_position", SqlKind.Text) { CastType = "text" };
    private static readonly SqlColumn[] Columns =
    [
        new("connector", SqlKind.Text) { CastType = "text" },
        new("topic", SqlKind.Text) { CastType = "text" },
        new("kafka_partition", SqlKind.Int32) { CastType = "int4" },
        new("next_offset", SqlKind.Int64) { CastType = "int8" },
        PositionColumn,
    ];

    /// <summary>The positions that this task has stored, for a table without <see cref="PositionColumn"/>.</summary>
    private readonly Dictionary<SinkPartition, LogPosition> remembered = [];

    /// <summary>Gets why the table has no <see cref="PositionColumn"/>; null if it has one.</summary>
    public string? Problem { get; private set; }

    public async Task CreateAsync(CancellationToken cancellationToken)
    {
        if (await database.DescribeTableAsync(name, cancellationToken) is { } table)
        {
            Problem = HasPositions(table) ? null : await AddPositionsAsync(cancellationToken);
            return;
        }

        var columns = string.Join(", ", Columns.Select(column => $"{column.Name} {database.TypeOf(column, isKey: true)}"));
        var sql = $"CREATE TABLE IF NOT EXISTS {database.Quote(name)} ({columns}, PRIMARY KEY ({database.Quote(Columns[..KeyCount])}))";
        try
        {
            await database.ExecuteAsync(sql, [], cancellationToken);
        }
        catch (DbException error) when (error.SqlState is "23505" or "42P07" or "42710")
        {
            // Another task has just created it. PostgreSQL's IF NOT EXISTS does not cover that race.
        }
    }

    /// <summary>Locks the partitions until the transaction ends, and returns the offsets of those that have one.</summary>
    public async Task<Dictionary<SinkPartition, LogPosition>> LockAsync(
        IEnumerable<SinkPartition> partitions, CancellationToken cancellationToken)
    {
        var keys = partitions.OrderBy(static partition => partition.Topic, StringComparer.Ordinal)
            .ThenBy(static partition => partition.Partition).Select(KeyOf).ToList();
        if (keys.Count == 0)
        {
            return [];
        }

        await database.WriteAsync(new(SqlOperation.Upsert, name, Columns[..KeyCount], KeyCount), keys, cancellationToken);
        if (database is PostgresSqlDatabase)
        {
            // DO NOTHING takes no lock on an existing row.
            await database.WriteAsync(new(SqlOperation.Update, name, Columns[..KeyCount], KeyCount), keys, cancellationToken);
        }

        var positionColumn = Problem is null ? PositionColumn.Name : "''";
        var sql = $"SELECT topic, kafka_partition, next_offset, {positionColumn} FROM {database.Quote(name)} "
            + $"WHERE connector = {database.Parameter(0)} AND next_offset IS NOT NULL";
        return (await database.QueryAsync(sql, [connector], cancellationToken)).Select(ReadRow).ToDictionary();
    }

    /// <summary>Stores positions. Null forgets one.</summary>
    public Task StoreAsync(Dictionary<SinkPartition, LogPosition?> positions, CancellationToken cancellationToken)
    {
        var columns = Problem is null ? Columns : Columns[..^1];
        List<object?[]> rows = [];
        foreach (var (partition, position) in positions)
        {
            object?[] row = [.. KeyOf(partition), position?.Offset, position?.ToString()];
            rows.Add(row[..columns.Length]);
            remembered[partition] = position ?? LogPosition.At(0);
        }

        return rows is []
            ? Task.CompletedTask
            : database.WriteAsync(new(SqlOperation.Upsert, name, columns, KeyCount), rows, cancellationToken);
    }

    private static bool HasPositions(SqlTable? table) =>
        table?.Columns.Exists(static column => column.Name.Equals(PositionColumn.Name, StringComparison.OrdinalIgnoreCase)) == true;

    /// <summary>An operator or an earlier release changes only the offset, which voids the position next to it.</summary>
    private (SinkPartition, LogPosition) ReadRow(string[] row)
    {
        var partition = new SinkPartition(row[0], (int)SqlDatabase.ParseInteger(row[1]));
        var bare = LogPosition.At(SqlDatabase.ParseInteger(row[2]));
        var position = LogPosition.Parse(row[3]) ?? remembered.GetValueOrDefault(partition, bare);
        return (partition, position.Offset == bare.Offset ? position : bare);
    }

    /// <summary>Upgrades an earlier release's table. Returns the reason if that fails.</summary>
    private async Task<string?> AddPositionsAsync(CancellationToken cancellationToken)
    {
        var sql = $"ALTER TABLE {database.Quote(name)} ADD {PositionColumn.Name} {database.TypeOf(PositionColumn, isKey: true)}";
        try
        {
            await database.ExecuteAsync(sql, [], cancellationToken);
            return null;
        }
        catch (DbException error) when (!database.IsTransient(error))
        {
            // Another task may have just added it.
            return HasPositions(await database.DescribeTableAsync(name, cancellationToken))
                ? null
                : $"Failed to add a column, so a restart cannot detect a truncated or recreated topic: {error.Message}. Run {sql}.";
        }
    }

    private object?[] KeyOf(SinkPartition partition) => [connector, partition.Topic, (long)partition.Partition];
}
