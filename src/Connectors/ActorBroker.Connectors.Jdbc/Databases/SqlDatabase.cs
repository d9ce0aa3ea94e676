using System.Data;
using System.Data.Common;
using System.Globalization;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>One connection, and the SQL dialect spoken on it. Disposing closes the connection, which can be opened again.</summary>
internal abstract class SqlDatabase(JdbcOptions options, PluginContext context) : IAsyncDisposable
{
    /// <summary>How long a source waits for a locked table before it polls its other tables.</summary>
    protected const int SourceLockTimeoutSeconds = 5;

    /// <summary>How long a sink's transaction may be idle. A frozen worker would otherwise keep its row locks from its successor.</summary>
    protected const int SinkIdleTimeoutSeconds = 30;

    private DbConnection? connection;

    /// <summary>Gets the zone of <see cref="SqlKind.Timestamp"/> columns.</summary>
    public TimeZoneInfo Zone { get; } = SqlTime.FindZone(options.TimeZone);

    /// <summary>Gets the name of the database in the URL.</summary>
    public string Catalog { get; protected init; } = "";

    public bool IsOpen => connection?.State == ConnectionState.Open;

    protected PluginContext Context => context;

    protected DbConnection Connection => connection ?? throw new InvalidOperationException("The database connection is not open.");

    /// <summary>Validates the connection settings without connecting.</summary>
    public static SqlDatabase Create(JdbcOptions options, PluginContext context, bool isSource)
    {
        var url = new JdbcUrl(options);
        var (database, dialect) = url.Scheme switch
        {
            "postgresql" => ((SqlDatabase)new PostgresSqlDatabase(url, options, context, isSource), "PostgreSqlDatabaseDialect"),
            "sqlite" => (new SqliteDatabase(url, options, context, isSource), "SqliteDatabaseDialect"),
            _ => (new MySqlDatabase(url, options, context, isSource), "MySqlDatabaseDialect"),
        };
        url.CheckOtherParameters(context);
        if (options.KeyPassword is not null && database is not PostgresSqlDatabase)
        {
            throw new PluginSettingsException("connection.sslpassword", "This setting is for PostgreSQL only. Remove it.");
        }

        return options.Dialect.Length == 0 || options.Dialect == dialect
            ? database
            : throw new PluginSettingsException("dialect.name", $"The URL needs {dialect}. Remove this setting.");
    }

    /// <summary>Connects, unless the connection is open.</summary>
    public async Task OpenAsync(CancellationToken cancellationToken, bool retry = true)
    {
        for (var attempt = 1; connection is null; attempt++)
        {
            try
            {
                connection = CreateConnection();
                await connection.OpenAsync(cancellationToken);
                await InitializeAsync(cancellationToken);
            }
            catch (Exception error)
            {
                await DisposeAsync();
                if (!retry || attempt >= options.ConnectionAttempts || !IsTransient(error))
                {
                    throw;
                }

                context.Logger.ConnectionFailed(attempt, options.ConnectionAttempts, error.Message);
                await Task.Delay(options.ConnectionBackoff, context.Time, cancellationToken);
            }
        }
    }

    /// <summary>Closes the connection, which rolls back an open transaction.</summary>
    public virtual ValueTask DisposeAsync() => Interlocked.Exchange(ref connection, null)?.DisposeAsync() ?? default;

    /// <summary>Creates a command whose text refers to the values by <see cref="Parameter"/>.</summary>
    public virtual DbCommand CreateCommand(string sql, IReadOnlyList<object?> values)
    {
        var command = Connection.CreateCommand();
        command.CommandText = sql;
        foreach (var (index, value) in values.Index())
        {
            var parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (Parameter(index), value ?? DBNull.Value);
            command.Parameters.Add(parameter);
        }

        return command;
    }

    public async Task<int> ExecuteAsync(string sql, IReadOnlyList<object?> values, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(sql, values);
        return await command.ExecuteNonQueryAsync(cancellationToken);
    }

    /// <summary>Returns a small result as text, with an empty string for NULL.</summary>
    public async Task<List<string[]>> QueryAsync(string sql, IReadOnlyList<object?> values, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(sql, values);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var rows = new List<string[]>();
        while (await reader.ReadAsync(cancellationToken))
        {
            rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(index => ToText(reader.GetValue(index)))]);
        }

        return rows;
    }

    /// <param name="isolation">A level such as <c>READ COMMITTED</c>, or null for the database's default.</param>
    public abstract Task BeginAsync(string? isolation, CancellationToken cancellationToken);

    public virtual Task CommitAsync(CancellationToken cancellationToken) => ExecuteAsync("COMMIT", [], cancellationToken);

    /// <summary>Rolls back the transaction, if one is open.</summary>
    public virtual Task RollbackAsync(CancellationToken cancellationToken) => ExecuteAsync("ROLLBACK", [], cancellationToken);

    /// <summary>Returns whether the same operation can succeed later.</summary>
    public abstract bool IsTransient(Exception error);

    /// <summary>Returns whether a row's content caused the error.</summary>
    public abstract bool IsBadRow(Exception error);

    /// <summary>Returns whether a row may have caused an error after which the connection is closed, so that no savepoint helps.</summary>
    public virtual bool IsFatalRow(Exception error) => false;

    public static bool ViolatesForeignKey(Exception error) => error is DbException { SqlState: "23503" }
        or MySqlConnector.MySqlException { Number: 1451 or 1452 }
        or Microsoft.Data.Sqlite.SqliteException { SqliteExtendedErrorCode: SQLitePCL.raw.SQLITE_CONSTRAINT_FOREIGNKEY };

    public virtual string Parameter(int index) => $"@p{index}";

    public virtual string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    public string Quote(SqlTableName table) => table.Schema is null ? Quote(table.Name) : $"{Quote(table.Schema)}.{Quote(table.Name)}";

    public string Quote(IEnumerable<SqlColumn> columns) => string.Join(", ", columns.Select(column => Quote(column.Name)));

    /// <summary>Returns a name from a record as the database would store it.</summary>
    public virtual string NormalizeName(string name) => name.Length > 0 && !name.Contains('\0')
        ? name
        : throw new ConnectDataException("A table or column name is empty, or contains a NUL character.");

    public virtual SqlTableName ParseTableName(string name) => name.Split('.') switch
    {
        [var table] => new(null, NormalizeName(table)),
        [var schema, var table] => new(NormalizeName(schema), NormalizeName(table)),
        [var catalog, var schema, var table] when catalog == Catalog => new(NormalizeName(schema), NormalizeName(table)),
        _ => throw new InvalidOperationException(
            $"'{name}' is not of the form table or schema.table. Set table.name.format, or shorten the topic with RegexRouter."),
    };

    /// <summary>Escapes a column's default, which cannot be a parameter.</summary>
    public abstract string Literal(object value);

    /// <summary>Returns the type of a new column.</summary>
    public abstract string TypeOf(SqlColumn column, bool isKey);

    public abstract Task<List<SqlTableEntry>> ListTablesAsync(CancellationToken cancellationToken);

    /// <summary>Returns null if the table does not exist.</summary>
    public abstract Task<SqlTable?> DescribeTableAsync(SqlTableName name, CancellationToken cancellationToken);

    /// <summary>Returns the columns of a quoted table name or a subquery with an alias.</summary>
    public abstract Task<List<SqlColumn>> DescribeSourceAsync(string source, CancellationToken cancellationToken);

    /// <summary>Returns the number of rows that an update or delete matched.</summary>
    public abstract Task<int> WriteAsync(SqlWrite write, IReadOnlyList<object?[]> rows, CancellationToken cancellationToken);

    /// <summary>Returns whether the database's upsert statement matches rows by this key only.</summary>
    public virtual bool CanUpsert(SqlTable table, SqlUniqueKey key) => key.SupportsUpsert;

    public abstract Task<SqlClock> ReadClockAsync(CancellationToken cancellationToken);

    /// <summary>Reads the clock with only the transactions that may hold an id of a table, or of any table if it is null.</summary>
    public virtual Task<SqlClock> ReadWriterClockAsync(SqlTableName? table, CancellationToken cancellationToken) =>
        ReadClockAsync(cancellationToken);

    /// <summary>Returns a non-null column as a bool, long, double, string, bytes or decimal. Dates and times are microseconds.</summary>
    public abstract object? ReadValue(DbDataReader reader, int ordinal, SqlKind kind);

    /// <summary>Returns an expression that sorts by time, and can be compared with a <see cref="TimestampParameter"/>.</summary>
    public virtual string TimestampKey(string expression) => expression;

    public virtual object TimestampParameter(long micros) => SqlTime.FormatTimestamp(micros);

    public virtual long ReadTimestampKey(DbDataReader reader, int ordinal) => (long)(ReadValue(reader, ordinal, SqlKind.Timestamp) ?? 0L);

    public static long ParseInteger(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    protected static string ToText(object value) => Convert.ToString(value, CultureInfo.InvariantCulture)!;

    protected abstract DbConnection CreateConnection();

    protected abstract Task InitializeAsync(CancellationToken cancellationToken);

    protected string? ResolvePath(string? path) => path is null ? null : context.ResolvePath(JdbcUrl.Setting, path);

    protected string OnConflict(SqlWrite write) => write.Operation != SqlOperation.Upsert ? ""
        : $" ON CONFLICT ({Quote(write.Keys)}) DO " + (write.NonKeys.Any()
            ? "UPDATE SET " + string.Join(", ", write.NonKeys.Select(column => $"{Quote(column.Name)} = excluded.{Quote(column.Name)}"))
            : "NOTHING");

    /// <summary>Returns a SET list. With key columns only, it assigns those, so that the statement still counts its matches.</summary>
    protected string Assignments(SqlWrite write, Func<int, string> value) => string.Join(", ", write.Columns
        .Select((column, index) => $"{Quote(column.Name)} = {value(index)}").Skip(write.NonKeys.Any() ? write.KeyCount : 0));

    protected string KeyCondition(SqlWrite write, Func<int, string> value, string qualifier = "") =>
        string.Join(" AND ", write.Keys.Select((column, index) => $"{qualifier}{Quote(column.Name)} = {value(index)}"));

    protected string ParameterRow(int first, int count) => $"({string.Join(", ", Enumerable.Range(first, count).Select(Parameter))})";

    /// <summary>Returns the statement for one row.</summary>
    protected string RowStatement(SqlWrite write) => write.Operation switch
    {
        SqlOperation.Delete => $"DELETE FROM {Quote(write.Table)} WHERE {KeyCondition(write, Parameter)}",
        SqlOperation.Update => $"UPDATE {Quote(write.Table)} SET {Assignments(write, Parameter)} WHERE {KeyCondition(write, Parameter)}",
        _ => $"INSERT INTO {Quote(write.Table)} ({Quote(write.Columns)}) VALUES {ParameterRow(0, write.Columns.Length)}{OnConflict(write)}",
    };
}
