namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>A statement, reduced to what affects the records.</summary>
internal abstract record DdlStatement
{
    /// <summary>Gets the text without surrounding comments.</summary>
    public string Text { get; init; } = "";

    internal sealed record CreateTable(MySqlTableName Name, bool IfNotExists, MySqlTableName? Like, IReadOnlyList<TableEdit> Edits)
        : DdlStatement;

    internal sealed record AlterTable(MySqlTableName Name, IReadOnlyList<TableEdit> Edits, bool IfExists) : DdlStatement;

    /// <summary>CREATE INDEX or DROP INDEX.</summary>
    internal sealed record ChangeIndex(MySqlTableName Name, TableEdit Edit) : DdlStatement;

    internal sealed record RenameTables(IReadOnlyList<(MySqlTableName From, MySqlTableName To, string Text)> Steps, bool IfExists)
        : DdlStatement;

    internal sealed record DropTables(IReadOnlyList<MySqlTableName> Names, bool IfExists) : DdlStatement;

    internal sealed record Truncate(MySqlTableName Name) : DdlStatement;

    internal sealed record CreateDatabase(string Name, bool Replaces, bool IfNotExists, string? Charset) : DdlStatement;

    internal sealed record AlterDatabase(string Name, string? Charset) : DdlStatement;

    internal sealed record DropDatabase(string Name) : DdlStatement;

    internal sealed record SetServerCharset(string Charset) : DdlStatement;

    /// <summary>A change of rows that was logged as a statement.</summary>
    /// <param name="Tables">The tables that it may change; null if they are unknown.</param>
    internal sealed record ChangeRows(IReadOnlyList<MySqlTableName>? Tables) : DdlStatement;

    /// <summary>A statement that defines a table, but that the grammar does not accept.</summary>
    internal sealed record Unreadable(MySqlTableName? Name, string Reason) : DdlStatement;

    internal sealed record Irrelevant : DdlStatement;
}

/// <summary>A clause of CREATE TABLE or ALTER TABLE.</summary>
internal abstract record TableEdit
{
    /// <summary>Adds a column, or replaces the one named <see cref="Replaces"/>.</summary>
    internal sealed record DefineColumn(MySqlColumn Column) : TableEdit
    {
        public string? Replaces { get; init; }

        /// <summary>Gets whether the clause has IF EXISTS or IF NOT EXISTS.</summary>
        public bool IsConditional { get; init; }

        /// <summary>Gets the preceding column; empty for FIRST.</summary>
        public string? After { get; init; }

        public bool IsPrimary { get; init; }

        public bool IsUnique { get; init; }

        public bool IsVersioned { get; init; }
    }

    internal sealed record AddColumns(IReadOnlyList<TableEdit> Edits) : TableEdit;

    internal sealed record DropColumn(string Name) : TableEdit;

    internal sealed record RenameColumn(string From, string To) : TableEdit;

    internal sealed record SetDefault(string Name, DdlLiteral Value) : TableEdit;

    /// <param name="Columns">An empty name stands for an expression.</param>
    internal sealed record AddKey(bool IsPrimary, IReadOnlyList<string> Columns, string Name = "", bool IfNotExists = false) : TableEdit;

    internal sealed record AddForeignKey(MySqlForeignKey Key) : TableEdit;

    /// <summary>Drops an index, a foreign key, or with DROP CONSTRAINT either.</summary>
    internal sealed record DropKey(string Name, bool IsIndex, bool IsForeign) : TableEdit;

    internal sealed record RenameKey(string From, string To) : TableEdit;

    internal sealed record DropPrimaryKey : TableEdit;

    /// <param name="Charset">Null for the database's.</param>
    internal sealed record SetCharset(string? Charset, bool ConvertsColumns) : TableEdit;

    internal sealed record SetComment(string Comment) : TableEdit;

    internal sealed record SetVersioning(bool IsOn) : TableEdit;

    internal sealed record Rename(MySqlTableName To) : TableEdit;

    /// <summary>Adds or removes rows without row events, as DROP PARTITION does.</summary>
    /// <param name="Other">The table that the rows are exchanged with.</param>
    internal sealed record MoveRows(MySqlTableName? Other) : TableEdit;

    internal sealed record Ignored : TableEdit;
}
