using ActorBroker.Connectors.Debezium.Integrity;
using static ActorBroker.Connectors.MySql.Ddl.DdlStatement;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>The part of a statement that concerns one table or database, as the schema change topic shows it.</summary>
/// <param name="Table">Null for a database, and empty for an index.</param>
internal sealed record SchemaChange(string Database, string? Table, string Ddl, MySqlTableChange? Change = null);

/// <summary>The databases and tables at one position of the binlog.</summary>
/// <param name="lowerCaseNames">The server's <c>lower_case_table_names</c>.</param>
internal sealed class MySqlCatalog(int lowerCaseNames, string serverCharset)
{
    private const int MaxOrigins = 16;

    private readonly Dictionary<MySqlTableName, MySqlTable> tables = [];
    private readonly Dictionary<string,
        string> charsets = new(lowerCaseNames == 0 ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase);

    public IEnumerable<MySqlTable> Tables => tables.Values;

    public MySqlTable? Find(MySqlTableName name) => tables.GetValueOrDefault(KeyOf(name));

    /// <summary>Returns a name as the server stores it.</summary>
    public MySqlTableName Normalize(MySqlTableName name) => lowerCaseNames == 1 ? KeyOf(name) : name;

    public string CharsetOf(string database) => charsets.GetValueOrDefault(database, serverCharset);

    public void Apply(MySqlTableChange change)
    {
        if (change.Previous is { } previous)
        {
            RenameParent(previous, change.Name);
        }

        tables.Remove(KeyOf(change.Previous ?? change.Name));
        tables.Remove(KeyOf(change.Name));
        if (change.Table is { } table)
        {
            tables[KeyOf(change.Name)] = table;
        }
    }

    /// <summary>
    /// Applies a statement. A table becomes unknown if the statement does not fit it, or derives it from an unknown table.
    /// </summary>
    public List<SchemaChange> ApplyOrForget(DdlStatement statement, DdlSession session, out Unreadable? failure)
    {
        try
        {
            failure = statement as Unreadable;
            return Apply(statement, session);
        }
        catch (InvalidDataException error)
        {
            failure = new((statement as AlterTable)?.Name ?? (statement as CreateTable)?.Name, error.Message) { Text = statement.Text };
            return Apply(failure, session);
        }
    }

    private List<SchemaChange> Apply(DdlStatement statement, DdlSession session)
    {
        switch (statement)
        {
            case CreateTable create when create.IfNotExists && Find(create.Name) is { } existing:
                return [new(existing.Name.Database, existing.Name.Table, create.Text, new("CREATE", existing.Name, existing))];
            case CreateTable create:
                var empty = new MySqlTable(create.Name, CharsetOf(create.Name.Database), []);
                var created = create.Like is not { } like ? Edit(empty, create.Edits, session)
                    : Find(like) is { } template ? template with { ForeignKeys = [] }
                    : null;
                return [Store("CREATE", create.Name, created, create.Text)];
            case AlterTable { IfExists: true } alter when Find(alter.Name) is null:
                return [];
            case AlterTable alter:
                var target = alter.Edits.OfType<TableEdit.Rename>().LastOrDefault()?.To;
                return [Store("ALTER", target ?? alter.Name, Edit(Find(alter.Name), alter.Edits, session), alter.Text, target is null
                    ? null
                    : alter.Name)];
            case ChangeIndex { Edit: TableEdit.DropKey } index when Find(index.Name) is { } indexed:
                // Debezium publishes no table for this statement. The history then replays its text.
                Store("ALTER", index.Name, Edit(indexed, [index.Edit], session), index.Text);
                return [new(index.Name.Database, "", index.Text)];
            case ChangeIndex index when index.Edit is not TableEdit.Ignored && Find(index.Name) is { } indexed:
                return [Store("ALTER", index.Name, Edit(indexed, [index.Edit], session), index.Text)];
            case ChangeIndex index:
                return [new(index.Name.Database, "", index.Text)];
            case RenameTables rename:
                return [.. rename.Steps.Where(step => !rename.IfExists || Find(step.From) is not null).Select(step =>
                    Store("ALTER", step.To, Find(step.From), rename.Steps.Count == 1
                        ? rename.Text
                        : "RENAME TABLE " + step.Text, step.From))];
            case DropTables drop:
                return [.. drop.Names.Select(name =>
                    Store("DROP", name, null, $"DROP TABLE {(drop.IfExists ? "IF EXISTS " : "")}{name.Quoted}"))];
            case Unreadable { Name: { } name }:
                return [Store("ALTER", name, null, statement.Text)];
            default:
                return ApplyToDatabase(statement, session) is { } database ? [new(database, null, statement.Text)] : [];
        }
    }

    private string? ApplyToDatabase(DdlStatement statement, DdlSession session)
    {
        switch (statement)
        {
            case CreateDatabase create:
                if (create.Replaces)
                {
                    Drop(create.Name);
                }

                if (!create.IfNotExists || !charsets.ContainsKey(create.Name))
                {
                    charsets[create.Name] = create.Charset ?? session.ServerCharset ?? serverCharset;
                }

                return create.Name;
            case AlterDatabase alter:
                charsets[alter.Name] = alter.Charset ?? CharsetOf(alter.Name);
                return alter.Name;
            case DropDatabase drop:
                Drop(drop.Name);
                return drop.Name;
            case SetServerCharset set:
                serverCharset = set.Charset;
                return "";
            default:
                return null;
        }
    }

    private void RenameParent(MySqlTableName from, MySqlTableName to)
    {
        foreach (var child in tables.Values.Where(table => table.ForeignKeys.Any(Refers)).ToList())
        {
            var keys = child.ForeignKeys
                .Select(key => Refers(key) ? key with { ParentDatabase = to.Database, ParentTable = to.Table } : key);
            tables[KeyOf(child.Name)] = child with { ForeignKeys = [.. keys] };
        }

        bool Refers(MySqlForeignKey key) => KeyOf(new(key.ParentDatabase, key.ParentTable)) == KeyOf(from);
    }

    private void Drop(string database)
    {
        charsets.Remove(database);
        foreach (var name in tables.Keys.Where(name => charsets.Comparer.Equals(name.Database, database)).ToArray())
        {
            tables.Remove(name);
        }
    }

    private MySqlTable? Edit(MySqlTable? table, IReadOnlyList<TableEdit> edits, DdlSession session) =>
        table is null ? null : new TableEditor(table, edits, CharsetOf(table.Name.Database), session).Apply();

    private SchemaChange Store(string type, MySqlTableName name, MySqlTable? table, string ddl, MySqlTableName? previous = null)
    {
        name = Normalize(name);
        if (table is not null && KeyOf(table.Name) != KeyOf(name) && !ShadowTables.IsTemporary($"{table.Name}"))
        {
            // The oldest names are those that rules mention. A table that is copied from its own copy each day must not grow.
            table = table with { Origins = [.. table.Origins.Take(MaxOrigins).Append($"{table.Name}").Except([$"{name}"])] };
        }

        var change = new MySqlTableChange(type, name, table is null ? null : table with { Name = name }, previous is { } old
            ? Normalize(old)
            : null);
        Apply(change);
        return new(name.Database, name.Table, ddl, change);
    }

    private MySqlTableName KeyOf(MySqlTableName name) =>
        lowerCaseNames == 0 ? name : new(name.Database.ToLowerInvariant(), name.Table.ToLowerInvariant());
}
