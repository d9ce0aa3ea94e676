namespace ActorBroker.Connectors.Jdbc.Databases;

/// <summary>The column types that need their own conversion. All others are exchanged as text.</summary>
internal enum SqlKind
{
    Text,
    Boolean,
    Int8,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    Decimal,
    Bytes,
    Date,
    Time,
    Timestamp,
    ZonedTimestamp,
    Interval,
    Uuid,
    Json,
    Bits,
}

/// <summary>A column of a table or a query.</summary>
/// <param name="Kind">For an array, the kind of its elements.</param>
internal sealed record SqlColumn(string Name, SqlKind Kind)
{
    /// <summary>Gets PostgreSQL's name of the type, without a length, so that a cast to it never truncates.</summary>
    public string? CastType { get; init; }

    public bool IsArray { get; init; }

    public bool IsNullable { get; init; }

    public bool IsAutoIncrement { get; init; }

    public bool IsComputed { get; init; }

    /// <summary>Gets the digits of a decimal, or the fractional digits of a time or timestamp. Null means undeclared.</summary>
    public int? Precision { get; init; }

    public int? Scale { get; init; }

    /// <summary>Gets the type as the server shows it. Only a table's description has this and the following members.</summary>
    public string DeclaredType { get; init; } = "";

    /// <summary>Gets the expression that fills the column when an insert omits it, or null.</summary>
    public string? Default { get; init; }

    /// <summary>Gets whether a sink created the column for a field of a document.</summary>
    public bool IsDocumentField { get; init; }

    /// <summary>Gets the unit of a numeric column in which SQLite stores dates or times, if its type names one.</summary>
    public SqlTimeUnit? Unit { get; init; }

    public bool IsInteger => Kind is >= SqlKind.Int8 and <= SqlKind.Int64;

    public bool IsNumber => Kind is >= SqlKind.Int8 and <= SqlKind.Decimal;

    public bool HasDate => Kind is SqlKind.Date or SqlKind.Timestamp or SqlKind.ZonedTimestamp;

    /// <summary>Finds a column by its exact name, or else ignoring case.</summary>
    public static SqlColumn? Find(List<SqlColumn> columns, string name) => columns.Find(column => column.Name == name)
        ?? columns.Find(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
}

/// <param name="Schema">A PostgreSQL schema or a MySQL database. Null means the default.</param>
internal sealed record SqlTableName(string? Schema, string Name)
{
    public override string ToString() => Schema is null ? Name : $"{Schema}.{Name}";
}

/// <param name="Type">The type, as in <c>table.types</c>.</param>
internal sealed record SqlTableEntry(SqlTableName Name, string Type);

/// <param name="SupportsUpsert">False if the database's upsert statement cannot rely on it, as with a deferrable constraint.</param>
internal sealed record SqlUniqueKey(HashSet<string> Columns, bool SupportsUpsert = true);

internal sealed record SqlTable(SqlTableName Name, string Type, List<SqlColumn> Columns, List<SqlUniqueKey> UniqueKeys);

internal enum SqlOperation
{
    Insert,
    Upsert,
    Update,
    Delete,
}

/// <summary>A statement for any number of rows. Each value of a row is null, a string, a long, a double or bytes.</summary>
/// <param name="Columns">The key columns, followed by the others.</param>
internal sealed record SqlWrite(SqlOperation Operation, SqlTableName Table, SqlColumn[] Columns, int KeyCount)
{
    public IEnumerable<SqlColumn> Keys => Columns.Take(KeyCount);

    public IEnumerable<SqlColumn> NonKeys => Columns.Skip(KeyCount);
}

/// <summary>The database's clock, in microseconds since 1970 UTC.</summary>
/// <param name="OldestTransaction">When the oldest open transaction started, if there is one and the database reports it.</param>
/// <param name="HasHiddenSessions">Whether the user lacks the permission to see some sessions' transactions.</param>
internal readonly record struct SqlClock(long Now, long? OldestTransaction = null, bool HasHiddenSessions = false);
