using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Types;

namespace ActorBroker.Connectors.Postgres.Catalog;

internal sealed record PgTableName(uint Oid, string Schema, string Name)
{
    public string Id { get; } = $"{Schema}.{Name}";

    /// <summary>Returns a column's qualified name, followed by its names in the tables that this one may be a copy of.</summary>
    public string[] NamesOf(string column) => [.. ShadowTables.NamesOf(Schema, Name).Select(table => $"{table}.{column}")];

    public string Quoted => $"{PgSession.Quote(Schema)}.{PgSession.Quote(Name)}";
}

/// <param name="Default">The default as an SQL expression.</param>
internal sealed record PgColumn(string Name, PgType Type, int Modifier, bool IsNullable, string? Default);

/// <param name="UniqueKey">The columns of the primary key, or else of a unique index. May be empty.</param>
internal sealed record PgTable(PgTableName Name, PgColumn[] Columns, string[] UniqueKey)
{
    /// <summary>Gets whether the columns come from the stream rather than from the catalog.</summary>
    public bool IsStreamed { get; init; }

    /// <summary>Gets whether several rows can have NULL in <see cref="UniqueKey"/>.</summary>
    public bool HasNullableKey { get; init; }

    public int IndexOf(string column) => Array.FindIndex(Columns, candidate => candidate.Name == column);

    /// <summary>Returns whether a scan can be ordered by these columns and resumed after any row.</summary>
    public bool CanPageBy(string[] key) => key.Length > 0 && key.All(name => IndexOf(name) is >= 0 and var at && !Columns[at].IsNullable);
}

/// <summary>A table as the stream describes it, at the time of a change.</summary>
/// <param name="Identity">The value of <c>pg_class.relreplident</c>.</param>
internal sealed record PgRelation(PgTableName Name, char Identity, PgRelationColumn[] Columns);

internal readonly record struct PgRelationColumn(bool InIdentity, string Name, uint TypeOid, int Modifier);
