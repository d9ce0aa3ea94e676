using System.Data.Common;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Connect;
using Npgsql;
using Npgsql.Schema;
using NpgsqlTypes;

namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>PostgreSQL. Values travel as text, so that the server parses every type, including those of extensions.</summary>
internal sealed class PostgresSqlDatabase : SqlDatabase
{
    public const string PortableOutput = "SET TimeZone = 'UTC'; SET DateStyle = ISO; SET bytea_output = hex; SET extra_float_digits = 3";

    private const string SourceApplication = "ActorBroker JDBC source";
    private const string IdleTimeout = "idle_in_transaction_session_timeout";
    private const int MaxNameBytes = 63;

    private const string TableType = """
        CASE relkind WHEN 'r' THEN 'TABLE' WHEN 'p' THEN 'PARTITIONED TABLE' WHEN 'v' THEN 'VIEW'
        WHEN 'm' THEN 'MATERIALIZED VIEW' WHEN 'f' THEN 'FOREIGN TABLE' END
        """;

    private readonly NpgsqlConnectionStringBuilder settings;
    private readonly string password;
    private readonly bool isSource;
    private readonly bool foldsCase;
    private NpgsqlDataSource? dataSource;
    private bool needsIdleTimeout;

    public PostgresSqlDatabase(JdbcUrl url, JdbcOptions options, PluginContext context, bool isSource)
        : base(options, context)
    {
        var (servers, database) = url.ParseServers(5432);
        var user = url.Take("user") ?? options.User;
        if (string.IsNullOrEmpty(user))
        {
            throw new PluginSettingsException("connection.user", "PostgreSQL needs a user name.");
        }

        (this.isSource, foldsCase, Catalog) = (isSource, options.QuoteIdentifiers == "never", database.Length > 0 ? database : user);
        password = url.Take("password") ?? options.Password ?? "";
        var defaultMode = url.TakeFlag("ssl") == true ? "verify-full" : "prefer";
        var mode = url.Take("sslmode", "disable", "allow", "prefer", "require", "verify-ca", "verify-full") ?? defaultMode;
        settings = new()
        {
            Host = string.Join(',', servers.Select(static server => $"{server.Host}:{server.Port}")),
            Database = Catalog,
            Username = user,
            SslMode = Enum.Parse<SslMode>(mode.Replace("-", "", StringComparison.Ordinal), ignoreCase: true),
            RootCertificate = ResolvePath(url.Take("sslrootcert")),
            SslCertificate = ResolvePath(url.Take("sslcert")),
            SslKey = ResolvePath(url.Take("sslkey")),
            SslPassword = url.Take("sslpassword") ?? options.KeyPassword,
            SearchPath = url.Take("currentSchema"),
            Options = url.Take("options"),
            ApplicationName = url.Take("ApplicationName") ?? (isSource ? SourceApplication : "ActorBroker JDBC sink"),
            Timeout = Math.Min(new[] { url.TakeNumber("connectTimeout"), url.TakeNumber("loginTimeout") }.Max() ?? 30, 1024),
            CommandTimeout = url.TakeNumber("socketTimeout") ?? 0,
            TcpKeepAliveTime = url.TakeFlag("tcpKeepAlive") == false ? 0 : 30,
            ChannelBinding =
                Enum.Parse<ChannelBinding>(url.Take("channelBinding", "disable", "prefer", "require") ?? "prefer", ignoreCase: true),
            GssEncryptionMode = GssEncryptionMode.Disable,
            Pooling = false,
            Enlist = false,
        };
        if (servers.Count > 1 && url.Take("targetServerType", "any", "primary", "secondary", "preferSecondary") is { } target)
        {
            settings.TargetSessionAttributes =
                target switch { "secondary" => "standby", "preferSecondary" => "prefer-standby", _ => target };
        }

        // These values describe what the connector always does.
        url.Take("stringtype", "unspecified");
        url.Take("gssEncMode", "disable");
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await (Interlocked.Exchange(ref dataSource, null)?.DisposeAsync() ?? default);
    }

    /// <summary>Leaves parameters untyped, so that the server reads each in the type of the column that it is compared with.</summary>
    public override NpgsqlCommand CreateCommand(string sql, IReadOnlyList<object?> values)
    {
        var command = new NpgsqlCommand(sql, (NpgsqlConnection)Connection) { AllResultTypesAreUnknown = true };
        foreach (var value in values)
        {
            command.Parameters.Add(value is string?[]
                ? new NpgsqlParameter { Value = value }
                : new NpgsqlParameter { Value = Encode(value) ?? (object)DBNull.Value, NpgsqlDbType = NpgsqlDbType.Unknown });
        }

        return command;
    }

    public override Task BeginAsync(string? isolation, CancellationToken cancellationToken) =>
        ExecuteAsync(
            (isolation is null ? "BEGIN" : $"BEGIN ISOLATION LEVEL {isolation}")
                + (needsIdleTimeout ? $"; SET LOCAL {IdleTimeout} = '{SinkIdleTimeoutSeconds}s'" : ""),
            [],
            cancellationToken);

    // 25006 is a write to a standby, as during a failover.
    public override bool IsTransient(Exception error) => error is PostgresException server
        ? server.IsTransient || server.SqlState is ['5', '7', ..] or "25006" or "25P03"
        : error is NpgsqlException { IsTransient: true } or NpgsqlException { InnerException: AggregateException } or SocketException;

    // Cardinality, data, integrity, check option, an oversized row, and RAISE in a trigger.
    public override bool IsBadRow(Exception error) =>
        error is PostgresException { SqlState: ['2', '1' or '2' or '3', ..] or "44000" or "54000" or "P0001" };

    // Some extensions report invalid input as an internal error, and Npgsql closes the connection after one.
    public override bool IsFatalRow(Exception error) => error is PostgresException { SqlState: PostgresErrorCodes.InternalError };

    public override string Parameter(int index) => $"${index + 1}";

    public override string NormalizeName(string name)
    {
        Span<byte> stored = stackalloc byte[MaxNameBytes];
        Utf8.FromUtf16(base.NormalizeName(foldsCase ? name.ToLowerInvariant() : name), stored, out _, out var length);
        return Encoding.UTF8.GetString(stored[..length]);
    }

    public override string Literal(object value) => $"E'{Encode(value)!.Replace(@"\", @"\\").Replace("'", "''")}'";

    public override string TypeOf(SqlColumn column, bool isKey) => column.Kind switch
    {
        SqlKind.Int8 or SqlKind.Int16 => "SMALLINT",
        SqlKind.Int32 => "INT",
        SqlKind.Int64 => "BIGINT",
        SqlKind.Float32 => "REAL",
        SqlKind.Float64 => "DOUBLE PRECISION",
        SqlKind.Bytes => "BYTEA",
        SqlKind.ZonedTimestamp => "TIMESTAMPTZ",
        SqlKind.Json => "JSONB",
        SqlKind.Bits => "VARBIT",
        var sameName => sameName.ToString().ToUpperInvariant(),
    } + (column.IsArray ? "[]" : "");

    public override async Task<List<SqlTableEntry>> ListTablesAsync(CancellationToken cancellationToken)
    {
        const string Sql = $"""
            SELECT nspname, relname, {TableType} FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^pg_' AND nspname <> 'information_schema'
            """;
        return (await QueryAsync(Sql, [], cancellationToken)).ConvertAll(static row => new SqlTableEntry(new(row[0], row[1]), row[2]));
    }

    public override async Task<SqlTable?> DescribeTableAsync(SqlTableName name, CancellationToken cancellationToken)
    {
        // Domains are resolved to their base types, because a cast to a domain over varchar(n) truncates silently.
        const string ColumnsSql = """
            WITH RECURSIVE c AS (
                SELECT attnum, attname, attgenerated <> '' AS computed, atttypid AS type, atttypmod AS size, attnotnull,
                    CASE WHEN attidentity <> '' THEN 'IDENTITY' ELSE pg_get_expr(adbin, adrelid) END AS filler,
                    col_description(attrelid, attnum) AS remark
                FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
                WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped
                UNION ALL SELECT attnum, attname, computed, typbasetype, typtypmod, attnotnull, COALESCE(filler, typdefault), remark
                FROM c JOIN pg_type ON oid = type WHERE typtype = 'd')
            SELECT attname, COALESCE(e.typname, t.typname), format_type(t.oid, -1), e.oid IS NOT NULL, computed,
                format_type(t.oid, size), attnotnull, filler, remark
            FROM c JOIN pg_type t ON t.oid = type LEFT JOIN pg_type e ON e.oid = t.typelem AND t.typcategory = 'A'
            WHERE t.typtype <> 'd' ORDER BY attnum
            """;
        const string KeysSql = """
            SELECT indexrelid, attname, indimmediate FROM pg_index
            JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])
            WHERE indrelid = $1 AND indisunique AND indisvalid AND indpred IS NULL AND indexprs IS NULL
            """;
        var found =
            await QueryAsync($"SELECT oid, {TableType} FROM pg_class WHERE oid = to_regclass($1)", [Quote(name)], cancellationToken);
        if (found is not [[var id, var type]])
        {
            return null;
        }

        var columns = (await QueryAsync(ColumnsSql, [id], cancellationToken)).ConvertAll(static row => new SqlColumn(row[0], KindOf(row[1]))
        {
            CastType = row[2],
            IsArray = row[3] == "t",
            IsComputed = row[4] == "t",
            DeclaredType = row[5],
            IsNullable = row[6] != "t",
            Default = row[7] is "" ? null : row[7],
            IsDocumentField = row[8] == TableAlterations.DocumentFieldComment,
        });
        var keys = (await QueryAsync(KeysSql, [id], cancellationToken)).GroupBy(static row => row[0])
            .Select(static index => new SqlUniqueKey([.. index.Select(static row => row[1])], index.First()[2] == "t"));
        return new(name, type, columns, [.. keys]);
    }

    public override async Task<List<SqlColumn>> DescribeSourceAsync(string source, CancellationToken cancellationToken)
    {
        const string Sql = """
            SELECT attnotnull, attidentity <> '' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%'
            FROM unnest($1::oid[], $2::int2[]) WITH ORDINALITY AS c(relation, number, place)
            LEFT JOIN pg_attribute ON attrelid = relation AND attnum = number
            LEFT JOIN pg_attrdef ON adrelid = relation AND adnum = number ORDER BY place
            """;
        NpgsqlDbColumn[] columns;
        await using (var command = CreateCommand($"SELECT * FROM {source} LIMIT 0", []))
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
        {
            columns = [.. (await reader.GetColumnSchemaAsync(cancellationToken)).Cast<NpgsqlDbColumn>()];
        }

        var tables = Array.ConvertAll(columns, static column => ToText(column.TableOID));
        var numbers = Array.ConvertAll(columns, static column => ToText(column.ColumnAttributeNumber ?? 0));
        var details = await QueryAsync(Sql, [tables, numbers], cancellationToken);
        return [.. columns.Zip(details, static (column, row) => new SqlColumn(column.ColumnName, KindOf(column.PostgresType.InternalName))
        {
            IsNullable = row[0] != "t",
            IsAutoIncrement = row[1] == "t",
            Precision = column.NumericPrecision,
            // The scale is an 11-bit signed number, which Npgsql reads as unsigned.
            Scale = (column.NumericScale ^ 1024) - 1024,
        })];
    }

    /// <summary>Sends one array for each column, so the statement has the same size for any number of rows.</summary>
    public override Task<int> WriteAsync(SqlWrite write, IReadOnlyList<object?[]> rows, CancellationToken cancellationToken)
    {
        var indexes = Enumerable.Range(0, write.Columns.Length);
        var input = $"unnest({List(Parameter)}) AS r({List(static index => $"c{index}")})";
        var table = Quote(write.Table) + " AS t";
        var sql = write.Operation switch
        {
            SqlOperation.Delete => $"DELETE FROM {table} USING {input} WHERE {KeyCondition(write, Value, "t.")}",
            SqlOperation.Update => $"UPDATE {table} SET {Assignments(write, Value)} FROM {input} WHERE {KeyCondition(write, Value, "t.")}",
            _ => $"INSERT INTO {table} ({Quote(write.Columns)}) OVERRIDING SYSTEM VALUE "
                + $"SELECT {List(Value)} FROM {input}{OnConflict(write)}",
        };
        return ExecuteAsync(sql, [.. indexes.Select(index => rows.Select(row => Encode(row[index])).ToArray())], cancellationToken);

        string List(Func<int, string> item) => string.Join(", ", indexes.Select(item));

        // The text form of money depends on the server's locale.
        string Value(int index) =>
            $"r.c{index}::{(write.Columns[index].CastType is "money" ? "numeric::money" : write.Columns[index].CastType)}";
    }

    // A transaction that has only read so far can still write rows with its start time, so every transaction counts.
    public override Task<SqlClock> ReadClockAsync(CancellationToken cancellationToken) => ReadClockAsync("true", [], cancellationToken);

    // Writing to a table and taking a number from a sequence both hold this lock until the transaction ends. Other tables and their own
    // sequences do not matter to a plain table, unless its defaults use such a sequence.
    public override Task<SqlClock> ReadWriterClockAsync(SqlTableName? table, CancellationToken cancellationToken) => ReadClockAsync(
        """
        pid IN (SELECT pid FROM pg_locks WHERE locktype = 'relation' AND mode = 'RowExclusiveLock' AND NOT EXISTS (
            SELECT FROM pg_class own JOIN pg_class other ON other.oid = relation AND other.oid <> own.oid
            WHERE own.oid = to_regclass($1) AND own.relkind = 'r' AND NOT own.relhassubclass AND NOT own.relispartition
            AND (other.relkind <> 'S' OR (
                EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = other.oid AND deptype IN ('a', 'i')
                    AND refobjid <> own.oid)
                AND NOT EXISTS (SELECT FROM pg_attrdef d JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid
                    WHERE adrelid = own.oid AND refobjid = other.oid)))))
        """,
        [table is null ? null : Quote(table)],
        cancellationToken);

    public override object ReadValue(DbDataReader reader, int ordinal, SqlKind kind)
    {
        var text = reader.GetString(ordinal);
        return kind switch
        {
            SqlKind.Boolean => text == "t",
            SqlKind.Int16 or SqlKind.Int32 or SqlKind.Int64 => ParseInteger(text),
            SqlKind.Float32 => (double)float.Parse(text, CultureInfo.InvariantCulture),
            SqlKind.Decimal when ConnectDecimal.TryParse(text, out var number) => number,
            SqlKind.Float64 or SqlKind.Decimal => double.Parse(text, CultureInfo.InvariantCulture),
            SqlKind.Bytes => Convert.FromHexString(text.AsSpan(2)),
            SqlKind.Time => SqlTime.ParseTime(text),
            SqlKind.Date or SqlKind.Timestamp or SqlKind.ZonedTimestamp when SqlTime.TryParse(text, out var micros, out _) => micros,
            _ => text,
        };
    }

    /// <summary>Returns a value in PostgreSQL's input syntax.</summary>
    public static string? Encode(object? value) => value switch
    {
        null => null,
        byte[] bytes => @"\x" + Convert.ToHexString(bytes),
        _ => ToText(value),
    };

    protected override DbConnection CreateConnection()
    {
        settings.RootCertificate = ResolvePath(settings.RootCertificate);
        settings.SslCertificate = ResolvePath(settings.SslCertificate);
        settings.SslKey = ResolvePath(settings.SslKey);
        var builder = new NpgsqlSlimDataSourceBuilder(settings.ConnectionString).EnableArrays().EnableTransportSecurity();

        // Npgsql would otherwise fall back on the worker's own PGPASSWORD, ~/.pgpass and client certificate.
        if (password.Length > 0 || !Context.AllowsAmbientCredentials)
        {
            builder.UsePasswordProvider(_ => password, (_, _) => new(password));
        }

        if (settings.SslCertificate is null && !Context.AllowsAmbientCredentials)
        {
            builder.UseSslClientAuthenticationOptionsCallback(static tls =>
                (tls.ClientCertificates, tls.ClientCertificateContext) = (null, null));
        }

        dataSource = builder.Build();
        return dataSource.CreateConnection();
    }

    protected override Task InitializeAsync(CancellationToken cancellationToken) => isSource
        ? ExecuteAsync(
            $"{PortableOutput}; "
                + $"SELECT set_config('lock_timeout', '{SourceLockTimeoutSeconds}s', false) WHERE current_setting('lock_timeout') = '0'",
            [],
            cancellationToken)
        : CheckIdleTimeoutAsync(cancellationToken);

    /// <summary>Keeps a timeout that the administrator has set, and sets none on a compatible server that lacks the parameter.</summary>
    private async Task CheckIdleTimeoutAsync(CancellationToken cancellationToken) => needsIdleTimeout =
        await QueryAsync($"SELECT setting FROM pg_settings WHERE name = '{IdleTimeout}'", [], cancellationToken) is [["0"]];

    private async Task<SqlClock> ReadClockAsync(string transactions, object?[] values, CancellationToken cancellationToken)
    {
        var sql = $"""
            SELECT (extract(epoch FROM now()) * 1000000)::int8,
                (extract(epoch FROM min(xact_start) FILTER (WHERE {transactions})) * 1000000)::int8,
                bool_or(backend_type IS NULL AND usesysid IS NOT NULL)
            FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
            AND application_name NOT IN ('{SourceApplication}', 'pg_dump')
            AND COALESCE(backend_type, '') NOT IN ('autovacuum worker', 'walsender')
            """;
        var row = (await QueryAsync(sql, values, cancellationToken))[0];
        return new(ParseInteger(row[0]), row[1].Length > 0 ? ParseInteger(row[1]) : null, row[2] == "t");
    }

    private static SqlKind KindOf(string type) => type switch
    {
        "bool" => SqlKind.Boolean,
        "int2" => SqlKind.Int16,
        "int4" => SqlKind.Int32,
        "int8" or "oid" => SqlKind.Int64,
        "float4" => SqlKind.Float32,
        "float8" => SqlKind.Float64,
        "numeric" => SqlKind.Decimal,
        "bytea" => SqlKind.Bytes,
        "date" => SqlKind.Date,
        "time" => SqlKind.Time,
        "timestamp" => SqlKind.Timestamp,
        "timestamptz" => SqlKind.ZonedTimestamp,
        "interval" => SqlKind.Interval,
        "json" or "jsonb" => SqlKind.Json,
        "bit" or "varbit" => SqlKind.Bits,
        _ => SqlKind.Text,
    };
}
