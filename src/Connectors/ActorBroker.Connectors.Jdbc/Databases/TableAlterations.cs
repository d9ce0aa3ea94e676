namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>A dialect's statements that change a column and keep its values.</summary>
internal abstract class TableAlterations(SqlDatabase database)
{
    public const string DocumentFieldComment = "Mirrors a document field";

    /// <summary>How long DDL waits for a table. The table's readers queue behind it meanwhile.</summary>
    protected const int LockTimeoutSeconds = 5;

    protected SqlDatabase Database => database;

    public static TableAlterations For(SqlDatabase database) => database switch
    {
        PostgresSqlDatabase => new PostgresAlterations(database),
        MySqlDatabase => new MySqlAlterations(database),
        _ => new SqliteAlterations(database),
    };

    /// <summary>Excludes other tasks' changes of a table, which could narrow a column again. Closing the connection ends it too.</summary>
    public virtual Task BeginAsync(SqlTableName table, CancellationToken cancellationToken) => database.BeginAsync(null, cancellationToken);

    public virtual Task EndAsync(SqlTableName table, CancellationToken cancellationToken) => database.CommitAsync(cancellationToken);

    /// <summary>Adds the lock timeout to DDL that runs without <see cref="BeginAsync"/>.</summary>
    public virtual string LimitWait(string sql) => sql;

    public abstract Task<string> ChangeTypeAsync(
        SqlTableName table, SqlColumn column, SqlColumn wider, bool isKey, CancellationToken cancellationToken);

    public abstract Task<string> AllowNullAsync(SqlTableName table, SqlColumn column, CancellationToken cancellationToken);

    /// <summary>Returns what follows a new column's type, and its statement, to set <see cref="SqlColumn.IsDocumentField"/>.</summary>
    public abstract (string AfterType, string AfterStatement) MarkDocumentField(SqlTableName table, string column);

    protected string Alter(SqlTableName table) => $"ALTER TABLE {database.Quote(table)}";
}

internal sealed class PostgresAlterations(SqlDatabase database) : TableAlterations(database)
{
    public override string LimitWait(string sql) => $"SELECT set_config('lock_timeout', '{LockTimeoutSeconds}s', true); {sql}";

    public override Task BeginAsync(SqlTableName table, CancellationToken cancellationToken) => Database.ExecuteAsync(
        $"BEGIN; SET LOCAL lock_timeout = '{LockTimeoutSeconds}s'; SET LOCAL DateStyle = ISO; SET LOCAL extra_float_digits = 3; "
            + $"LOCK TABLE {Database.Quote(table)}",
        [],
        cancellationToken);

    public override Task<string> ChangeTypeAsync(
        SqlTableName table, SqlColumn column, SqlColumn wider, bool isKey, CancellationToken cancellationToken)
    {
        var (name, type, brackets) = (Database.Quote(column.Name), Database.TypeOf(wider, isKey), column.IsArray ? "[]" : "");
        var sql = column.Default is null or "IDENTITY" || (column.IsNumber && wider.IsNumber)
            ? $"ALTER {name} TYPE {type} USING {Convert(name)}"
            : $"ALTER {name} DROP DEFAULT, ALTER {name} TYPE {type} USING {Convert(name)}, "
                + $"ALTER {name} SET DEFAULT {Convert($"({column.Default})")}";
        return Task.FromResult($"{Alter(table)} {sql}");

        string Convert(string value) => (column.Kind, wider.Kind) switch
        {
            (SqlKind.Boolean, not SqlKind.Text) => $"{value}::int{brackets}::{type}",
            // A direct cast keeps only 15 digits.
            (SqlKind.Float64, SqlKind.Decimal) => $"{value}::text{brackets}::{type}",
            (_, SqlKind.Bytes) => $"convert_to({value}, 'UTF8')",
            _ => $"{value}::{type}",
        };
    }

    public override Task<string> AllowNullAsync(SqlTableName table, SqlColumn column, CancellationToken cancellationToken) =>
        Task.FromResult($"{Alter(table)} ALTER {Database.Quote(column.Name)} DROP NOT NULL");

    public override (string, string) MarkDocumentField(SqlTableName table, string column) =>
        ("", $"; COMMENT ON COLUMN {Database.Quote(table)}.{Database.Quote(column)} IS '{DocumentFieldComment}'");
}

internal sealed class MySqlAlterations(SqlDatabase database) : TableAlterations(database)
{
    private const string NotNull = " NOT NULL";

    public override string LimitWait(string sql) => $"SET lock_wait_timeout = {LockTimeoutSeconds}; {sql}; SET lock_wait_timeout = DEFAULT";

    public override async Task BeginAsync(SqlTableName table, CancellationToken cancellationToken)
    {
        await Database.ExecuteAsync($"SET lock_wait_timeout = {LockTimeoutSeconds}, sql_quote_show_create = 1", [], cancellationToken);
        while (await Database.QueryAsync($"SELECT GET_LOCK(@p0, {LockTimeoutSeconds})", [LockOf(table)], cancellationToken) is [["0"]])
        {
            // Another task is still rebuilding the table.
        }
    }

    public override Task EndAsync(SqlTableName table, CancellationToken cancellationToken) =>
        Database.ExecuteAsync("DO RELEASE_LOCK(@p0); SET lock_wait_timeout = DEFAULT", [LockOf(table)], cancellationToken);

    public override async Task<string> ChangeTypeAsync(
        SqlTableName table, SqlColumn column, SqlColumn wider, bool isKey, CancellationToken cancellationToken)
    {
        // The old default and character set would not suit TEXT and BLOB.
        var attributes = wider.Kind is SqlKind.Text or SqlKind.Bytes
            ? (column.IsNullable ? "" : NotNull) + (column.IsDocumentField ? MarkDocumentField(table, column.Name).Item1 : "")
            : await ReadAttributesAsync(table, column, cancellationToken);
        return $"{Alter(table)} MODIFY {Database.Quote(column.Name)} {Database.TypeOf(wider, isKey)}{attributes}";
    }

    public override async Task<string> AllowNullAsync(SqlTableName table, SqlColumn column, CancellationToken cancellationToken)
    {
        var attributes = string.Join(" NULL", (await ReadAttributesAsync(table, column, cancellationToken)).Split(NotNull, 2));
        return $"{Alter(table)} MODIFY {Database.Quote(column.Name)} {column.DeclaredType}{attributes}";
    }

    public override (string, string) MarkDocumentField(SqlTableName table, string column) => ($" COMMENT '{DocumentFieldComment}'", "");

    private static string LockOf(SqlTableName table) => $"actorbroker.{table.Name[..Math.Min(table.Name.Length, 50)]}";

    /// <summary>Returns what follows a column's type. MODIFY drops every attribute that it does not repeat.</summary>
    private async Task<string> ReadAttributesAsync(SqlTableName table, SqlColumn column, CancellationToken cancellationToken)
    {
        var definition = (await Database.QueryAsync($"SHOW CREATE TABLE {Database.Quote(table)}", [], cancellationToken))[0][1];
        return definition.Split($"\n  {Database.Quote(column.Name)} {column.DeclaredType}", 2) is [_, var rest]
            ? rest.Split('\n')[0].TrimEnd(',')
            : column.IsNullable ? "" : NotNull;
    }
}

/// <summary>SQLite cannot alter a column, so a new one replaces it. That fails for a column of a key or an index.</summary>
internal sealed class SqliteAlterations(SqlDatabase database) : TableAlterations(database)
{
    public override Task<string> ChangeTypeAsync(
        SqlTableName table, SqlColumn column, SqlColumn wider, bool isKey, CancellationToken cancellationToken)
    {
        var name = Database.Quote(column.Name);
        var value = (column.Unit, wider.Unit) switch
        {
            ({ } from, { } to) => $"{name} * {from.Micros / to.Micros}",
            ({ } from, null) => throw new InvalidOperationException(
                $"The column '{column.Name}' of {table} counts {from.Name}, and cannot hold another kind of value. Set it aside, so that a "
                + $"new column can take its name: {Alter(table)} RENAME {name} TO {Database.Quote(column.Name + "_old")}"),
            // A cast keeps only 15 digits.
            _ => $"CASE typeof({name}) WHEN 'real' THEN quote({name}) ELSE {name} END",
        };
        var type = Database.TypeOf(wider, isKey) + (column.IsDocumentField ? SqliteDatabase.DocumentFieldSuffix : "");
        return Task.FromResult(Replace(table, column.Unit is null ? column : column with { Default = null }, type, value));
    }

    public override Task<string> AllowNullAsync(SqlTableName table, SqlColumn column, CancellationToken cancellationToken) =>
        Task.FromResult(Replace(table, column, column.DeclaredType, Database.Quote(column.Name)));

    public override (string, string) MarkDocumentField(SqlTableName table, string column) => (SqliteDatabase.DocumentFieldSuffix, "");

    private string Replace(SqlTableName table, SqlColumn column, string type, string value)
    {
        var (name, next) = (Database.Quote(column.Name), Database.Quote(column.Name + "__next"));
        return $"{Alter(table)} ADD {next} {type}{(column.Default is null ? "" : $" DEFAULT {column.Default}")}; "
            + $"UPDATE {Database.Quote(table)} SET {next} = {value}; {Alter(table)} DROP {name}; {Alter(table)} RENAME {next} TO {name}";
    }
}
