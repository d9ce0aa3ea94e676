using System.Data.Common;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>
/// Stores each partition's next offset in the database. A transaction locks its partitions' rows before it writes, so
/// neither a replay, a commit whose response was lost, nor a second instance of the task writes a record twice.
/// </summary>
internal sealed class SinkOffsetTable(SqlDatabase database, SqlTableName name, string connector)
{
    private const int KeyCount = 3;

    private static readonly SqlColumn[] Columns =
    [
        new("connector", SqlKind.Text) { CastType = "text" },
        new("topic", SqlKind.Text) { CastType = "text" },
        new("kafka_partition", SqlKind.Int32) { CastType = "int4" },
        new("next_offset", SqlKind.Int64) { CastType = "int8" },
    ];

    public async Task CreateAsync(CancellationToken cancellationToken)
    {
        if (await database.DescribeTableAsync(name, cancellationToken) is not null)
        {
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
    public async Task<Dictionary<SinkPartition, long>> LockAsync(IEnumerable<SinkPartition> partitions, CancellationToken cancellationToken)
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

        var sql = $"SELECT topic, kafka_partition, next_offset FROM {database.Quote(name)} "
            + $"WHERE connector = {database.Parameter(0)} AND next_offset IS NOT NULL";
        return (await database.QueryAsync(sql, [connector], cancellationToken)).ToDictionary(
            static row => new SinkPartition(row[0], (int)SqlDatabase.ParseInteger(row[1])), static row => SqlDatabase.ParseInteger(row[2]));
    }

    /// <summary>Stores offsets. Null forgets one.</summary>
    public Task StoreAsync(IReadOnlyDictionary<SinkPartition, long?> offsets, CancellationToken cancellationToken) => offsets.Count == 0
        ? Task.CompletedTask
        : database.WriteAsync(
            new(SqlOperation.Upsert, name, Columns, KeyCount),
            [.. offsets.Select(object?[] (entry) => [.. KeyOf(entry.Key), entry.Value])],
            cancellationToken);

    private object?[] KeyOf(SinkPartition partition) => [connector, partition.Topic, (long)partition.Partition];
}
