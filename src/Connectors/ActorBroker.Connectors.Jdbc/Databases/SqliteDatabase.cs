using System.Data.Common;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Connect;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>SQLite. It runs inside the worker, so a statement is confined to the one database file, and can be interrupted.</summary>
internal sealed partial class SqliteDatabase : SqlDatabase
{
    /// <summary>SQLite has no comments on columns, but a type can have any further words.</summary>
    public const string DocumentFieldSuffix = " DOCUMENT_FIELD";

    private const string Tables = "SELECT name, upper(type) FROM sqlite_master WHERE type IN ('table', 'view')";
    private const double UnixEpochJulianDay = 2_440_587.5;

    private readonly string path;
    private readonly bool isSource;
    private readonly string? journalMode;
    private readonly SqliteConnectionStringBuilder settings;
    private CancellationToken interruption;

    public SqliteDatabase(JdbcUrl url, JdbcOptions options, PluginContext context, bool isSource)
        : base(options, context)
    {
        this.isSource = isSource;
        path = url.Location.StartsWith("file:", StringComparison.Ordinal) ? Uri.UnescapeDataString(url.Location[5..]) : url.Location;
        if (path is "" or [':', ..])
        {
            throw JdbcUrl.Invalid("Expected a database file, as in jdbc:sqlite:/data/shop.db.");
        }

        if (!string.IsNullOrEmpty(options.User + options.Password))
        {
            throw JdbcUrl.Invalid("SQLite has no users or passwords. Remove connection.user and connection.password.");
        }

        journalMode = isSource ? null : url.Take("journal_mode", "WAL", "DELETE", "TRUNCATE", "PERSIST");
        settings = new()
        {
            DataSource = ResolvePath(path),
            Mode = isSource ? SqliteOpenMode.ReadOnly : SqliteOpenMode.ReadWriteCreate,
            ForeignKeys = url.Take("foreign_keys", "true", "on", "false", "off") is "true" or "on",
            // The driver takes 0 to mean no timeout.
            DefaultTimeout = Math.Max(1, url.TakeAsSeconds("busy_timeout") ?? 3),
            Pooling = false,
        };
    }

    /// <summary>Transactions are serializable, which satisfies every level. The token interrupts the statements that follow.</summary>
    public override Task BeginAsync(string? isolation, CancellationToken cancellationToken)
    {
        interruption = cancellationToken;
        return ExecuteAsync(isSource ? "BEGIN" : "BEGIN IMMEDIATE", [], cancellationToken);
    }

    public override Task RollbackAsync(CancellationToken cancellationToken) =>
        raw.sqlite3_get_autocommit(((SqliteConnection)Connection).Handle) == 0 ? base.RollbackAsync(cancellationToken) : Task.CompletedTask;

    public override bool IsTransient(Exception error) =>
        error is SqliteException { SqliteErrorCode: raw.SQLITE_BUSY or raw.SQLITE_LOCKED or raw.SQLITE_FULL or raw.SQLITE_IOERR };

    public override bool IsBadRow(Exception error) =>
        error is SqliteException { SqliteErrorCode: raw.SQLITE_CONSTRAINT or raw.SQLITE_MISMATCH or raw.SQLITE_TOOBIG };

    public override SqlTableName ParseTableName(string name) =>
        new(null, NormalizeName(name.StartsWith("main.", StringComparison.Ordinal) ? name[5..] : name));

    public override string Literal(object value) => value switch
    {
        byte[] bytes => $"x'{Convert.ToHexString(bytes)}'",
        long number => ToText(number),
        _ => $"'{ToText(value).Replace("'", "''", StringComparison.Ordinal)}'",
    };

    public override string TypeOf(SqlColumn column, bool isKey) => column.IsArray ? "TEXT" : column.Kind switch
    {
        _ when column.Unit is { } unit => $"NUMERIC {unit.Name}",
        >= SqlKind.Boolean and <= SqlKind.Int64 or SqlKind.Interval => "INTEGER",
        SqlKind.Float32 or SqlKind.Float64 => "REAL",
        SqlKind.Decimal or SqlKind.Date or SqlKind.Time or SqlKind.Timestamp => "NUMERIC",
        SqlKind.Bytes or SqlKind.Bits => "BLOB",
        _ => "TEXT",
    };

    public override async Task<List<SqlTableEntry>> ListTablesAsync(CancellationToken cancellationToken) =>
        (await QueryAsync(Tables + " AND name NOT GLOB 'sqlite_*'", [], cancellationToken))
            .ConvertAll(static row => new SqlTableEntry(new(null, row[0]), row[1]));

    public override async Task<SqlTable?> DescribeTableAsync(SqlTableName name, CancellationToken cancellationToken)
    {
        const string KeysSql = """
            SELECT i.name, c.name FROM pragma_index_list(@p0) i, pragma_index_info(i.name) c WHERE i."unique" AND NOT i.partial
            UNION ALL SELECT '', name FROM pragma_table_xinfo(@p0) WHERE pk > 0
            """;
        if (await QueryAsync(Tables + " AND name = @p0 COLLATE NOCASE", [name.Name], cancellationToken) is not [[_, var type]])
        {
            return null;
        }

        const string ColumnsSql = "SELECT name, type, hidden, \"notnull\", dflt_value FROM pragma_table_xinfo(@p0)";
        var columns = (await QueryAsync(ColumnsSql, [name.Name], cancellationToken)).ConvertAll(static row =>
            ParseColumn(row[0], row[1]) with
            {
                DeclaredType = row[1],
                IsComputed = row[2] != "0",
                IsNullable = row[3] == "0",
                Default = row[4] is "" ? null : row[4],
                IsDocumentField = row[1].EndsWith(DocumentFieldSuffix, StringComparison.Ordinal),
                Unit = SqlTimeUnit.Parse(row[1]),
            });
        var keys = (await QueryAsync(KeysSql, [name.Name], cancellationToken)).GroupBy(static row => row[0], static row => row[1]);
        return new(name, type, columns, [.. keys.Select(static index => new SqlUniqueKey([.. index]))]);
    }

    public override async Task<List<SqlColumn>> DescribeSourceAsync(string source, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand($"SELECT * FROM {source} LIMIT 0", []);
        await using var reader = (SqliteDataReader)await command.ExecuteReaderAsync(cancellationToken);
        var columns = new List<SqlColumn>();
        for (var index = 0; index < reader.FieldCount; index++)
        {
            var name = reader.GetName(index);
            var type = raw.sqlite3_column_decltype(reader.Handle, index).utf8_to_string()
                ?? await InferTypeAsync(source, Quote(name), cancellationToken);
            var origin = await QueryAsync(
                "SELECT \"notnull\", pk > 0 AND upper(type) = 'INTEGER' FROM pragma_table_xinfo(@p0) WHERE name = @p1",
                [
                    raw.sqlite3_column_table_name(reader.Handle, index).utf8_to_string(),
                    raw.sqlite3_column_origin_name(reader.Handle, index).utf8_to_string(),
                ],
                cancellationToken);
            columns.Add(ParseColumn(name, type) with { IsNullable = origin is [] or [["0", "0"]], IsAutoIncrement = origin is [[_, "1"]] });
        }

        return columns;
    }

    public override async Task<int> WriteAsync(SqlWrite write, IReadOnlyList<object?[]> rows, CancellationToken cancellationToken)
    {
        await using var command = CreateCommand(RowStatement(write), rows[0]);
        var affected = 0;
        foreach (var row in rows)
        {
            for (var index = 0; index < row.Length; index++)
            {
                command.Parameters[index].Value = row[index] ?? DBNull.Value;
            }

            affected += await command.ExecuteNonQueryAsync(cancellationToken);
        }

        return affected;
    }

    public override Task<SqlClock> ReadClockAsync(CancellationToken cancellationToken) =>
        Task.FromResult(new SqlClock(SqlTime.From(Context.Time.GetUtcNow().UtcDateTime)));

    public override object? ReadValue(DbDataReader reader, int ordinal, SqlKind kind) => (kind, reader.GetValue(ordinal)) switch
    {
        (SqlKind.Text, _) => reader.GetString(ordinal),
        (SqlKind.Bytes, _) => reader.GetFieldValue<byte[]>(ordinal),
        (SqlKind.Boolean, var value) => Convert.ToBoolean(value, CultureInfo.InvariantCulture),
        (SqlKind.Float64, long number) => (double)number,
        (SqlKind.Decimal, var value) => ConnectDecimal.Parse(ToText(value)),
        (SqlKind.Time, string text) => SqlTime.ParseTime(text),
        (SqlKind.Time or SqlKind.Date, long milliseconds) => SqlTime.Multiply(milliseconds, 1000),
        (SqlKind.Date or SqlKind.Timestamp, var value) => ToLocalMicros(value),
        (_, var value) => value,
    };

    /// <summary>A column can mix several text formats and numbers, which SQLite itself does not sort by time.</summary>
    public override string TimestampKey(string expression) => $"connect_micros({expression})";

    public override object TimestampParameter(long micros) => micros;

    public override long ReadTimestampKey(DbDataReader reader, int ordinal) => reader.GetInt64(ordinal);

    protected override DbConnection CreateConnection()
    {
        settings.DataSource = ResolvePath(path);
        return new SqliteConnection(settings.ConnectionString);
    }

    protected override async Task InitializeAsync(CancellationToken cancellationToken)
    {
        if (journalMode is not null)
        {
            await ExecuteAsync($"PRAGMA journal_mode = {journalMode}", [], cancellationToken);
        }

        var connection = (SqliteConnection)Connection;
        interruption = cancellationToken;
        connection.CreateFunction<object?, long?>("connect_micros", ToLocalMicros, isDeterministic: true);
        connection.EnableExtensions(false);
        raw.sqlite3_limit(connection.Handle, raw.SQLITE_LIMIT_ATTACHED, 0);
        raw.sqlite3_limit(connection.Handle, raw.SQLITE_LIMIT_LENGTH, int.CreateSaturating(Math.Max(Context.BufferLimitBytes, 1 << 20)));
        raw.sqlite3_set_authorizer(connection.Handle, (strdelegate_authorizer)Authorize, null);
        raw.sqlite3_progress_handler(connection.Handle, 10_000, _ => interruption.IsCancellationRequested ? 1 : 0, null);
    }

    // VACUUM INTO is an ATTACH too. Some pragmas name directories, or affect the whole process.
    private static int Authorize(object state, int action, string first, string second, string database, string trigger) => action switch
    {
        raw.SQLITE_ATTACH => raw.SQLITE_DENY,
        raw.SQLITE_PRAGMA when first is not ("table_xinfo" or "index_list" or "index_info" or "data_version") => raw.SQLITE_DENY,
        raw.SQLITE_FUNCTION when second is "load_extension" or "fts3_tokenizer" => raw.SQLITE_DENY,
        _ => raw.SQLITE_OK,
    };

    private static SqlColumn ParseColumn(string name, string declared)
    {
        var kind = declared switch
        {
            _ when Has("INT") => SqlKind.Int64,
            _ when Has("BOOL") => SqlKind.Boolean,
            _ when Has("BLOB") || Has("BINARY") => SqlKind.Bytes,
            _ when Has("REAL") || Has("FLOA") || Has("DOUB") => SqlKind.Float64,
            _ when Has("NUM") || Has("DEC") => SqlKind.Decimal,
            _ when Has("DATETIME") || Has("TIMESTAMP") => SqlKind.Timestamp,
            _ when Has("DATE") => SqlKind.Date,
            _ when Has("TIME") => SqlKind.Time,
            _ => SqlKind.Text,
        };
        return Digits().Match(declared) is { Success: true, Groups: var size }
            ? new(name, kind) { Precision = (int)ParseInteger(size[1].Value), Scale = (int)ParseInteger("0" + size[2].Value) }
            : new(name, kind);

        bool Has(string part) => declared.Contains(part, StringComparison.OrdinalIgnoreCase);
    }

    [GeneratedRegex(@"\( *([0-9]{1,3}) *(?:, *([0-9]{1,3}) *)?\)")]
    private static partial Regex Digits();

    /// <summary>An expression has no declared type. Alphabetical order picks the widest: text, then real, then integer.</summary>
    private async Task<string> InferTypeAsync(string source, string column, CancellationToken cancellationToken) => (await QueryAsync(
        $"SELECT max(t) FROM (SELECT typeof({column}) AS t FROM {source} WHERE {column} IS NOT NULL LIMIT 1000)",
        [],
        cancellationToken))[0][0];

    private long? ToLocalMicros(object? value) => value switch
    {
        null or DBNull => null,
        long milliseconds => SqlTime.ToLocal(SqlTime.Multiply(milliseconds, 1000), Zone),
        double julianDay => ToLocalMicros((long)Math.Round((julianDay - UnixEpochJulianDay) * TimeSpan.MillisecondsPerDay)),
        string text when SqlTime.TryParse(text, out var micros, out var hasOffset) => hasOffset ? SqlTime.ToLocal(micros, Zone) : micros,
        _ => throw new FormatException("A timestamp is not ISO text, milliseconds since 1970 or a Julian day."),
    };
}
