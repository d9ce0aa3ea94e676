using static ActorBroker.Connectors.MySql.Ddl.TableEdit;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>
/// Applies the clauses of one statement as the server does: not in sequence, but each to the columns that the table had before
/// the statement. So <c>CHANGE a b, CHANGE b a</c> swaps two names.
/// </summary>
internal sealed class TableEditor
{
    private readonly MySqlTable original;
    private readonly DdlSession session;
    private readonly TableEdit[] edits;
    private readonly string charset;

    // Each column with the name that it had before the statement, or null if it is new.
    private readonly List<(string? Origin, MySqlColumn Column)> columns;

    public TableEditor(MySqlTable table, IEnumerable<TableEdit> clauses, string databaseCharset, DdlSession session)
    {
        (original, this.session) = (table, session);
        edits = [.. clauses.SelectMany(static edit => edit is AddColumns list ? list.Edits : [edit])];
        charset = edits.OfType<SetCharset>().LastOrDefault() is { } chosen ? chosen.Charset ?? databaseCharset : table.Charset;
        columns = [.. table.Columns.Select(static column => ((string?)column.Name, column))];
        ConvertsTo = edits.OfType<SetCharset>().LastOrDefault(static edit => edit.ConvertsColumns) is { } conversion
            ? conversion.Charset ?? databaseCharset
            : null;
    }

    private string? ConvertsTo { get; }

    /// <exception cref="InvalidDataException">The statement does not fit the table.</exception>
    public MySqlTable Apply()
    {
        var dropped = edits.OfType<DropColumn>().Select(static drop => drop.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        columns.RemoveAll(entry => dropped.Contains(entry.Column.Name));
        var definitions = edits.OfType<DefineColumn>().Where(Applies).ToArray();
        Array.ForEach(edits, EditInPlace);
        Array.ForEach(definitions, Place);
        if (columns.DistinctBy(static entry => entry.Column.Name, StringComparer.OrdinalIgnoreCase).Count() < columns.Count)
        {
            throw new InvalidDataException("it adds a column that the table already has");
        }

        KeepGeneratedKeyFirst();
        var keys = new KeyEditor(original, [.. edits.Where(edit => edit is not DefineColumn column || Applies(column))], NameOf, NewNameOf);
        var primary = keys.PrimaryKey();
        var edited = original with
        {
            Charset = charset,
            Columns = [.. columns.Select(entry => Finish(WithFormerNames(entry), primary.Contains(entry.Column.Name)))],
            Key = primary,
            Comment = edits.OfType<SetComment>().LastOrDefault()?.Comment ?? original.Comment,
            HasUniqueKeys = original.HasUniqueKeys || definitions.Any(static column => column.IsUnique)
                || edits.Any(static edit => edit is AddKey { IsPrimary: false }),
            IsVersioned = edits.OfType<SetVersioning>().LastOrDefault()?.IsOn
                ?? (original.IsVersioned || definitions.Any(static column => column.IsVersioned)),
        };
        return keys.Apply(edited);
    }

    private bool Applies(DefineColumn definition) => !definition.IsConditional
        || (definition.Replaces is { } old ? original.IndexOf(old) >= 0 : original.IndexOf(definition.Column.Name) < 0);

    private int FindOrigin(string name) => columns.FindIndex(entry => name.Equals(entry.Origin, StringComparison.OrdinalIgnoreCase));

    private int Find(string name) => columns.FindIndex(entry => entry.Column.HasName(name));

    private void EditInPlace(TableEdit edit)
    {
        var name = edit switch { RenameColumn rename => rename.From, SetDefault set => set.Name, _ => (edit as DefineColumn)?.Replaces };
        if (name is not null && FindOrigin(name) is >= 0 and var index)
        {
            var (origin, column) = columns[index];
            columns[index] = (origin, edit switch
            {
                RenameColumn rename => column with { Name = rename.To },
                SetDefault set => column with { Default = set.Value.AsDefaultOf(column, session) },
                _ => ((DefineColumn)edit).Column,
            });
        }
    }

    private void Place(DefineColumn definition)
    {
        if (definition is { IsConditional: true, Replaces: null } && Find(definition.Column.Name) >= 0)
        {
            return;
        }

        var index = definition.Replaces is not { } old ? columns.Count
            : FindOrigin(old) is >= 0 and var known ? known
            : Find(old) is >= 0 and var added ? added
            : throw new InvalidDataException($"the table has no column {old}");
        var origin = index < columns.Count ? columns[index].Origin : null;
        if (index < columns.Count)
        {
            columns.RemoveAt(index);
        }

        index = definition.After switch
        {
            null => index,
            "" => 0,
            var after =>
                Find(after) is >= 0 and var before ? before + 1 : throw new InvalidDataException($"the table has no column {after}"),
        };
        columns.Insert(index, (origin, definition.Column));
    }

    private string? NameOf(string name) => Find(name) is >= 0 and var index ? columns[index].Column.Name : null;

    // A column that is dropped and added again in one statement stays in its keys.
    private string? NewNameOf(string old) => FindOrigin(old) is >= 0 and var index ? columns[index].Column.Name : NameOf(old);

    // MySQL ignores FIRST where it would displace the primary key that sql_generate_invisible_primary_key has added.
    private void KeepGeneratedKeyFirst()
    {
        const string Generated = "my_row_id";
        if (!session.IsMariaDb && original is { Key: [Generated], Columns: [{ Name: Generated, IsAutoIncrement: true } key, ..] }
            && !edits.Any(static edit => edit is DropPrimaryKey) && columns.Contains((Generated, key)))
        {
            columns.Remove((Generated, key));
            columns.Insert(0, (Generated, key));
        }
    }

    private MySqlColumn WithFormerNames((string? Origin, MySqlColumn Column) entry)
    {
        var names = entry.Origin is { } origin ? original.Columns[original.IndexOf(origin)].FormerNames.Append(origin) : [];
        return entry.Column with { FormerNames = [.. names.Except([entry.Column.Name])] };
    }

    private MySqlColumn Finish(MySqlColumn column, bool isInPrimaryKey) => column with
    {
        IsOptional = column.IsOptional && !isInPrimaryKey,
        Charset = session.IsMariaDb && column.Type.Kind == MySqlTypeKind.Json ? ConvertsTo ?? column.Charset
            : !column.Type.HasCharset ? null
            : column.Charset == "binary" ? "binary"
            : ConvertsTo ?? column.Charset ?? charset,
    };
}
