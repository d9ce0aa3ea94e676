using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Ddl;

internal readonly record struct MySqlTableName(string Database, string Table)
{
    public string Quoted => $"{MySqlSession.Quote(Database)}.{MySqlSession.Quote(Table)}";

    public override string ToString() => $"{Database}.{Table}";
}

/// <summary>A column, with the properties that Debezium's schema history has.</summary>
/// <param name="TypeName">The type as it was written, in capitals and with UNSIGNED and ZEROFILL.</param>
internal sealed record MySqlColumn(string Name, string TypeName)
{
    public MySqlTypeInfo Type => MySqlTypeInfo.Of(TypeName);

    public bool IsUnsigned =>
        TypeName.Contains("UNSIGNED", StringComparison.Ordinal) || TypeName.Contains("ZEROFILL", StringComparison.Ordinal);

    public int? Length { get; init; }

    public int? Scale { get; init; }

    public string? Charset { get; init; }

    public bool IsOptional { get; init; } = true;

    public bool IsAutoIncrement { get; init; }

    /// <summary>Gets the default as text, if it is a constant. That of a BIT column has binary digits.</summary>
    public string? Default { get; init; }

    public string? Comment { get; init; }

    /// <summary>Gets the members of an ENUM or a SET.</summary>
    public IReadOnlyList<string> Labels { get; init; } = [];

    /// <summary>Gets whether the column ends a row's validity in a system-versioned table.</summary>
    public bool IsRowEnd { get; init; }

    /// <summary>Gets the names before a rename. Rules that hide the column apply to them too.</summary>
    public IReadOnlyList<string> FormerNames { get; init; } = [];

    public bool HasName(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);
}

/// <summary>A unique index on columns.</summary>
internal sealed record MySqlUniqueKey(string Name, IReadOnlyList<string> Columns);

/// <summary>A foreign key. Its actions are CASCADE or SET NULL, or null if they change no row.</summary>
internal sealed record MySqlForeignKey(
    string Name, string ParentDatabase, string ParentTable, IReadOnlyList<string> ParentColumns, string? OnDelete, string? OnUpdate);

/// <summary>One version of a table's definition.</summary>
internal sealed record MySqlTable(MySqlTableName Name, string Charset, IReadOnlyList<MySqlColumn> Columns)
{
    /// <summary>Gets the primary key; or as in Debezium, the first unique key without NULLs of a table that has none.</summary>
    public IReadOnlyList<string> Key { get; init; } = [];

    /// <summary>Gets whether <see cref="Key"/> is known to be a unique key, whose columns may become optional.</summary>
    public bool IsKeySubstitute { get; init; }

    public string? Comment { get; init; }

    /// <summary>Gets whether the table ever had a unique key, for which MariaDB may add a hidden column.</summary>
    public bool HasUniqueKeys { get; init; }

    /// <summary>Gets whether MariaDB keeps the old versions of the rows in the table.</summary>
    public bool IsVersioned { get; init; }

    /// <summary>Gets the unique keys. It is null if the history does not have them or the foreign keys.</summary>
    public IReadOnlyList<MySqlUniqueKey>? UniqueKeys { get; init; } = [];

    public IReadOnlyList<MySqlForeignKey> ForeignKeys { get; init; } = [];

    /// <summary>Gets the tables that this one was copied or renamed from. Rules that hide their columns apply here too.</summary>
    public IReadOnlyList<string> Origins { get; init; } = [];

    /// <summary>Gets whether an older history has chosen a key that allows NULL. It stays, because sinks depend on it.</summary>
    public bool HasNullableKey => !AreRequired(Key);

    /// <summary>Returns a column's qualified name, followed by the other names that rules may use for it.</summary>
    public string[] NamesOf(MySqlColumn column) =>
    [
        .. ShadowTables.NamesOf(Name.Database, Name.Table).Concat(Origins)
            .SelectMany(table => column.FormerNames.Prepend(column.Name).Select(name => $"{table}.{name}")),
    ];

    /// <summary>Returns whether all of these columns exist, and are NOT NULL.</summary>
    public bool AreRequired(IEnumerable<string> names) => names.All(name => IndexOf(name) is >= 0 and var at && !Columns[at].IsOptional);

    public int IndexOf(string column) => Enumerable.Range(0, Columns.Count).FirstOrDefault(index => Columns[index].HasName(column), -1);
}

/// <summary>The effect of a statement on one table.</summary>
/// <param name="Type">CREATE, ALTER or DROP.</param>
/// <param name="Previous">The name before a rename.</param>
internal sealed record MySqlTableChange(string Type, MySqlTableName Name, MySqlTable? Table, MySqlTableName? Previous = null);
