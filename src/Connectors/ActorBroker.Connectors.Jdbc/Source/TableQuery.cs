using System.Data.Common;
using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Source;

/// <summary>Builds the SQL for a table, or for the configured query if there is no table.</summary>
internal sealed partial class TableQuery(JdbcSourceOptions options, SqlDatabase database, SourceTableSelector selector, SqlTableName? table)
{
    // The line break ends a trailing comment.
    private readonly string source = (table is null ? $"({options.Query}\n)" : database.Quote(table)) + " AS q";
    private readonly string suffix = options.QuerySuffix.TrimEnd(';');

    private string? id;
    private string? timestamp;
    private long resolution;

    public SqlTableName? Table => table;

    /// <summary>Gets the zone of the timestamp columns.</summary>
    public TimeZoneInfo Zone { get; private set; } = TimeZoneInfo.Utc;

    /// <summary>Gets the name of the incrementing column, if the mode has one.</summary>
    public string? IdColumn { get; private set; }

    /// <summary>Gets the expression that orders the rows first: the timestamp, or else the id.</summary>
    public string Major => timestamp ?? id!;

    /// <summary>Gets the table or subquery, with its alias.</summary>
    public string Source => source;

    public override string ToString() => table?.ToString() ?? "the query";

    /// <summary>Reads the current columns, and finds those that the mode needs.</summary>
    /// <exception cref="PluginSettingsException">They are missing or unsuitable.</exception>
    public async Task<List<SqlColumn>> DescribeAsync(CancellationToken cancellationToken)
    {
        var columns = await database.DescribeSourceAsync(source, cancellationToken);
        if (columns.CountBy(static column => column.Name).FirstOrDefault(static entry => entry.Value > 1).Key is { } repeated)
        {
            throw new PluginSettingsException("query", $"The query returns the column '{repeated}' twice. Rename one with AS.");
        }

        if (options.UsesIncrementing)
        {
            FindId(columns);
        }

        if (options.UsesTimestamp)
        {
            FindTimestamp(columns);
        }

        // Drivers report the base column's NOT NULL even where a query adds nulls.
        var addsNulls = table is null
            ? NullProducingKeyword().IsMatch(options.Query) || (database is SqliteDatabase && Subquery().IsMatch(options.Query))
            : database is SqliteDatabase && (await database.DescribeTableAsync(table, cancellationToken))?.Type == "VIEW";
        return addsNulls ? columns.ConvertAll(static column => column with { IsNullable = true }) : columns;
    }

    public async Task<long> ReadMaxIdAsync(CancellationToken cancellationToken) =>
        await database.QueryAsync($"SELECT MAX({id}) FROM {source}", [], cancellationToken) is [[not "" and var max]]
            ? SqlDatabase.ParseInteger(max)
            : long.MinValue;

    /// <summary>Selects the rows after a cursor. The id and the timestamp follow the table's own columns.</summary>
    /// <param name="horizon">The UTC time before which timestamps are final.</param>
    /// <param name="maxId">The last id that is final, or null for all.</param>
    /// <param name="pending">The lowest <see cref="Major"/> that an open transaction has written, or null.</param>
    public DbCommand CreateCommand(TableCursor after, long horizon, long? maxId, long? pending = null)
    {
        if (id is null && timestamp is null)
        {
            return database.CreateCommand($"{(table is null ? options.Query : $"SELECT * FROM {source}")}\n{suffix}", []);
        }

        var values = new List<object?>();
        var conditions = new List<string>();
        if (timestamp is null)
        {
            conditions.Add(after.Id is null ? $"{id} IS NOT NULL" : $"{id} > {Bind(after.Id)}");
            conditions.AddRange(maxId is null ? [] : [$"{id} <= {Bind(maxId)}"]);
        }
        else
        {
            // A column that stores whole seconds can still get rows with the current second.
            var end = SqlTime.Truncate(SqlTime.EarliestLocalFrom(horizon, Zone), resolution);
            conditions.Add($"{timestamp} < {Bind(database.TimestampParameter(end))}");
            if (after.Timestamp is { } micros)
            {
                var last = Bind(database.TimestampParameter(micros));
                conditions.Add($"{timestamp} {(id is null ? ">" : ">=")} {last}");
                conditions.AddRange(id is null || after.Id is null ? [] : [$"({timestamp} > {last} OR {id} > {Bind(after.Id)})"]);
            }
        }

        conditions.AddRange(pending is { } bound ? [$"{Major} < {Bind(MajorParameter(bound))}"] : []);
        var rows = $"FROM {source} WHERE {string.Join(" AND ", conditions)}";
        var keys = string.Join(", ", new[] { timestamp, id }.OfType<string>());
        var select = $"SELECT q.*, {id ?? "NULL"} AS connect_id, {timestamp ?? "NULL"} AS connect_timestamp {rows}";
        if ((id is not null && table is not null) || !LimitKeyword().IsMatch(suffix))
        {
            return database.CreateCommand($"{select} ORDER BY {keys} {suffix}", values);
        }

        // A limit must not end among the rows of one position, which share a timestamp or come from a join.
        var page = $"(SELECT {timestamp ?? id} AS major, {id ?? timestamp} AS minor {rows} ORDER BY {keys} {suffix}\n) AS l";
        var tieBreak = id is null || timestamp is null
            ? ""
            : $"AND ({keys}) <= (SELECT major, minor FROM {page} ORDER BY major DESC, minor DESC LIMIT 1)";
        return database.CreateCommand(
            $"{select} AND {timestamp ?? id} <= (SELECT MAX(major) FROM {page}) {tieBreak} ORDER BY {keys}", values);

        string Bind(object? value)
        {
            values.Add(value);
            return database.Parameter(values.Count - 1);
        }
    }

    public long? MajorOf(TableCursor cursor) => timestamp is null ? cursor.Id : cursor.Timestamp;

    public object MajorParameter(long value) => timestamp is null ? value : database.TimestampParameter(value);

    public TableCursor ReadCursor(DbDataReader reader) => new(
        timestamp is null ? null : database.ReadTimestampKey(reader, reader.FieldCount - 1),
        id is null ? null
        : !reader.IsDBNull(reader.FieldCount - 2)
            && database.ReadValue(reader, reader.FieldCount - 2, SqlKind.Int64) is long number ? number
        : throw new ConnectDataException($"A row of {this} has no integer in its incrementing column."));

    private void FindId(List<SqlColumn> columns)
    {
        const string Setting = "incrementing.column.name";
        var column = selector.IncrementingColumnOf(table) is not "" and var name
            ? Find(Setting, columns, name)
            : columns.Find(static column => column.IsAutoIncrement)
                ?? throw new PluginSettingsException(Setting, $"There is no auto-increment column in {this}. Name the column to use.");
        if (column is not ({ IsInteger: true } or { Kind: SqlKind.Decimal, Scale: null or 0 }))
        {
            throw new PluginSettingsException(Setting, $"The column '{column.Name}' of {this} is not an integer.");
        }

        RequireNonNull(Setting, [column]);
        (id, IdColumn) = (Reference(column), column.Name);
    }

    private void FindTimestamp(List<SqlColumn> all)
    {
        const string Setting = "timestamp.column.name";
        var columns = selector.TimestampColumnsOf(table).Select(name => Find(Setting, all, name)).ToList();
        if (database is not SqliteDatabase && columns.Find(static column => !column.HasDate) is { } other)
        {
            throw new PluginSettingsException(Setting, $"The column '{other.Name}' of {this} is not a timestamp.");
        }

        var zoned = columns.Count(static column => column.Kind == SqlKind.ZonedTimestamp);
        if (zoned > 0 && zoned < columns.Count && !database.Zone.HasSameRules(TimeZoneInfo.Utc))
        {
            throw new PluginSettingsException(
                Setting, $"Only some timestamp columns of {this} have a time zone, which needs db.timezone=UTC.");
        }

        RequireNonNull(Setting, columns);
        Zone = zoned > 0 ? TimeZoneInfo.Utc : database.Zone;
        timestamp =
            database.TimestampKey(columns is [var only] ? Reference(only) : $"COALESCE({string.Join(", ", columns.Select(Reference))})");
        resolution = columns.Max(column => column.Kind == SqlKind.Date ? SqlTime.Day
            : database is SqliteDatabase ? SqlTime.Second
            : (long)Math.Pow(10, 6 - Math.Clamp(column.Precision ?? 6, 0, 6)));
    }

    private string Reference(SqlColumn column) => "q." + database.Quote(column.Name);

    // A join's configuration can qualify the column, as in o.id.
    private SqlColumn Find(string setting, List<SqlColumn> columns, string name) =>
        SqlColumn.Find(columns, name) ?? SqlColumn.Find(columns, name.Split('.')[^1]) ?? throw new PluginSettingsException(
            setting, $"There is no column '{name}' in {this}. It has: {string.Join(", ", columns.Select(static column => column.Name))}.");

    private void RequireNonNull(string setting, List<SqlColumn> columns)
    {
        if (options.ValidatesNonNull && table is not null && columns.TrueForAll(static column => column.IsNullable))
        {
            throw new PluginSettingsException(setting, $"The column '{columns[0].Name}' of {this} allows NULL, "
                + "and such rows are never read. Make it NOT NULL, or set validate.non.null=false.");
        }
    }

    [GeneratedRegex(@"\b(LEFT|RIGHT|FULL|UNION|ROLLUP|CUBE|GROUPING)\b", RegexOptions.IgnoreCase)]
    private static partial Regex NullProducingKeyword();

    [GeneratedRegex(@"\(\s*SELECT\b", RegexOptions.IgnoreCase)]
    private static partial Regex Subquery();

    [GeneratedRegex(@"\b(LIMIT|FETCH)\b", RegexOptions.IgnoreCase)]
    private static partial Regex LimitKeyword();
}
