using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.History;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Opens a consistent view of the tables, and reads the position and the definitions that belong to it.</summary>
internal sealed class SnapshotStart(CaptureScope scope, CaptureIo io, MySqlSession session) : IDisposable
{
    private const string BeginView = "START TRANSACTION WITH CONSISTENT SNAPSHOT";

    private const string LongQueries = "SELECT 1 FROM information_schema.processlist "
        + "WHERE command IN ('Query', 'Execute') AND info IS NOT NULL AND time > 0 AND user <> 'system user' LIMIT 1";

    private readonly MySqlCdcSettings settings = scope.Settings;
    private MySqlSession? locker;
    private bool isLockGlobal;

    public MySqlCatalog Catalog { get; } = scope.Server.CreateCatalog();

    /// <summary>Gets the statements that create the catalog, in Debezium's order.</summary>
    public List<SchemaChange> Statements { get; } = [];

    public async Task<BinlogPosition> OpenAsync(bool mayLock)
    {
        await session.QueryAsync("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        if (mayLock && settings.Options.LockingMode != "none")
        {
            await new BoundedLock(io.Task, settings.Context.Time, settings.Options.LockTimeoutMs)
                .AcquireAsync("the snapshot", "set snapshot.locking.mode=none", TryLockAsync, io.Cancellation);
        }

        var position = await BeginAsync();
        await ReadDefinitionsAsync();
        if (settings.Options.LockingMode != "extended")
        {
            Dispose();
        }

        return position;
    }

    /// <summary>Returns the start of the oldest binlog. Its GTIDs are the purged ones, or a restart would ask for them.</summary>
    public async Task<BinlogPosition> FindOldestAsync()
    {
        AddServerCharset();
        var file = (await session.QueryAsync("SHOW BINARY LOGS"))[0][0]!;
        var gtids = !scope.Server.HasGtids ? null
            : await session.ScalarAsync(scope.Server.IsMariaDb
                ? $"SELECT BINLOG_GTID_POS({MySqlSession.Literal(file)}, 4)"
                : "SELECT @@global.gtid_purged");
        return new(file, 4, gtids);
    }

    public void Dispose() => locker?.Dispose();

    private async Task<bool> TryLockAsync(int waitMs)
    {
        locker = await io.OpenAsync();
        await locker.QueryAsync($"SET lock_wait_timeout = {Math.Max(1, waitMs / 1000)}");

        var tables = (await ListTablesAsync()).Where(settings.Captures).Select(static name => name.Quoted + " READ").ToList();
        if (await AttemptAsync(tables.Count > 0 ? "LOCK TABLES " + string.Join(", ", tables) : "DO 0") is not { } error)
        {
            return true;
        }

        // The global lock waits for every running query. Even after a timeout, that query's tables stay blocked until it ends.
        var isBusy = await locker.ScalarAsync(LongQueries) is not null;
        var global = isBusy ? null : await AttemptAsync("FLUSH TABLES WITH READ LOCK");
        isLockGlobal = !isBusy && global is null;
        if (isLockGlobal)
        {
            return true;
        }

        locker.Dispose();
        locker = null;
        if (error.IsDenied && global is { IsTransient: false })
        {
            throw new PluginSettingsException(
                "snapshot.locking.mode",
                $"{error.Message}. Grant RELOAD or LOCK TABLES, or set the mode to none and run no DDL meanwhile.");
        }

        return false;
    }

    /// <returns>Why the lock was not granted, or null.</returns>
    private async Task<MySqlServerException?> AttemptAsync(string statement)
    {
        try
        {
            await locker!.QueryAsync(statement);
            return null;
        }
        catch (MySqlServerException error) when (!error.IsTransient
            || error.Number is MySqlErrorNumber.LockTimeout or MySqlErrorNumber.Deadlock)
        {
            return error;
        }
    }

    // Without a lock, MySQL's position is taken before the view, so that a change can be repeated but not lost.
    private async Task<BinlogPosition> BeginAsync()
    {
        var position = await scope.Server.ReadPositionAsync(session);
        await session.QueryAsync(BeginView);
        if (!scope.Server.IsMariaDb)
        {
            return position;
        }

        var status = await session.QueryAsync("SHOW STATUS LIKE 'binlog\\_snapshot\\_%'");
        var (file, offset) = (status[0][1]!, MySqlServerInfo.Number(status[1][1]));
        return (file, offset) == (position.File, position.Offset) && isLockGlobal
            ? position
            : new(file, offset, await session.ScalarAsync($"SELECT BINLOG_GTID_POS({MySqlSession.Literal(file)}, {offset})"));
    }

    private async Task<List<MySqlTableName>> ListTablesAsync() =>
    [
        .. (await session.QueryAsync(
            "SELECT table_schema, table_name FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')"))
            .Select(static row => new MySqlTableName(row[0]!, row[1]!)).Where(name => settings.Tracks(name.Database))
            .OrderBy(static name => name.ToString(), StringComparer.OrdinalIgnoreCase),
    ];

    private async Task ReadDefinitionsAsync()
    {
        AddServerCharset();
        var tables = await ListTablesAsync();
        tables.ForEach(name => Add(name.Database, $"DROP TABLE IF EXISTS {name.Quoted}"));
        var byDatabase = tables.ToLookup(static name => name.Database);
        var databases = await session.QueryAsync(
            "SELECT schema_name, default_character_set_name, default_collation_name FROM information_schema.schemata ORDER BY 1");
        foreach (var row in databases.Where(row => settings.Tracks(row[0]!)))
        {
            var (database, quoted) = (row[0]!, MySqlSession.Quote(row[0]!));
            Add(database, $"DROP DATABASE IF EXISTS {quoted}");
            Add(database, $"CREATE DATABASE {quoted} CHARSET {row[1]} COLLATE {row[2]}");
            Statements.Add(new(database, null, $"USE {quoted}"));
            foreach (var name in byDatabase[database])
            {
                await ReadTableAsync(name);
            }
        }

        if (!tables.Exists(settings.Includes))
        {
            settings.Logger.NothingCaptured();
        }
    }

    private async Task ReadTableAsync(MySqlTableName name)
    {
        try
        {
            if (Add(name.Database, (await session.QueryAsync($"SHOW CREATE TABLE {name.Quoted}"))[0][1]!) is { } failure
                && settings.Captures(name))
            {
                throw new BinlogException(
                    $"Failed to read the definition of {name}: {failure.Reason}. Add the table to table.exclude.list.");
            }
        }
        catch (MySqlServerException error) when (error.Number == MySqlErrorNumber.UnknownTable
            || (!error.IsTransient && !settings.Captures(name)))
        {
            settings.Logger.EventSkipped(name.ToString(), error.Message);
        }
    }

    private void AddServerCharset()
    {
        var variables = scope.Server.Variables;
        Add("", $"SET character_set_server={variables["character_set_server"]}, collation_server={variables["collation_server"]}");
    }

    private DdlStatement.Unreadable? Add(string database, string ddl)
    {
        var context = new DdlSession(database, scope.Server.IsMariaDb);
        Statements.AddRange(
            Catalog.ApplyOrForget(DdlParser.Parse(ddl, context), context, out var failure).Select(change => change with { Ddl = ddl }));
        return failure;
    }
}
