using static ActorBroker.Connectors.MySql.Ddl.TableEdit;

namespace ActorBroker.Connectors.MySql.Ddl;

/// <summary>Applies the clauses of one statement to a table's keys, and chooses the key of its records.</summary>
/// <param name="nameOf">Returns the spelling of a column that the table has after the statement, or null.</param>
/// <param name="newNameOf">Returns what the statement has renamed a column to, or null if it has dropped the column.</param>
internal sealed class KeyEditor(MySqlTable original, TableEdit[] edits, Func<string, string?> nameOf, Func<string, string?> newNameOf)
{
    private static readonly StringComparer Names = StringComparer.OrdinalIgnoreCase;

    private IEnumerable<AddKey> Declared => edits
        .Select(static edit => edit is DefineColumn column && (column.IsPrimary || column.IsUnique)
            ? new AddKey(column.IsPrimary, [column.Column.Name])
            : edit)
        .OfType<AddKey>().Where(key => key.Columns.All(name => nameOf(name) is not null));

    public string[] PrimaryKey()
    {
        var kept = original.IsKeySubstitute || edits.Any(static edit => edit is DropPrimaryKey) ? [] : Map(original.Key, newNameOf);
        return Declared.FirstOrDefault(key => key.IsPrimary && !(key.IfNotExists && kept.Length > 0)) is { } added
            ? Map(added.Columns, nameOf)
            : kept;
    }

    /// <param name="edited">The table with its new columns and its <see cref="PrimaryKey"/>.</param>
    public MySqlTable Apply(MySqlTable edited)
    {
        var unique = KeptUniqueKeys();
        var inherited = unique.Count;
        AddUniqueKeys(unique);

        // As in Debezium, an older unique key does not replace a dropped primary key. One that allows NULL is the last
        // choice, and keys only the rows that have a value.
        var previous = Map(original.Key, newNameOf);
        var substitute = edited.Key.Count > 0 ? null : unique.Skip(original.IsKeySubstitute ? 0 : inherited)
            .OrderByDescending(key => key.Columns.SequenceEqual(previous)).ThenByDescending(key => edited.AreRequired(key.Columns))
            .FirstOrDefault();
        return edited with
        {
            Key = substitute?.Columns ?? edited.Key,
            IsKeySubstitute = substitute is not null,
            UniqueKeys = original.UniqueKeys is null ? null : unique,
            ForeignKeys = ForeignKeys(),
        };
    }

    private static string[] Map(IEnumerable<string> names, Func<string, string?> map) => [.. names.Select(map).OfType<string>().Distinct()];

    private List<MySqlUniqueKey> KeptUniqueKeys() =>
    [
        .. (original.UniqueKeys ?? (original.IsKeySubstitute ? [new(original.Key[0], original.Key)] : []))
            .Where(key => !edits.Any(edit => edit is DropKey { IsIndex: true } drop && Names.Equals(drop.Name, key.Name)))
            .Select(key => new MySqlUniqueKey(
                edits.OfType<RenameKey>().FirstOrDefault(rename => Names.Equals(rename.From, key.Name))?.To ?? key.Name,
                Map(key.Columns, newNameOf)))
            .Where(static key => key.Columns.Count > 0),
    ];

    private void AddUniqueKeys(List<MySqlUniqueKey> keys)
    {
        foreach (var added in Declared.Where(static key => !key.IsPrimary))
        {
            var columns = Map(added.Columns, nameOf);
            var name = added.Name == "" ? columns[0] : added.Name;
            if (added.IfNotExists && IsTaken(name))
            {
                continue;
            }

            for (var suffix = 2; added.Name == "" && IsTaken(name); suffix++)
            {
                name = $"{columns[0]}_{suffix}";
            }

            // MariaDB has CREATE OR REPLACE INDEX.
            keys.RemoveAll(key => Names.Equals(key.Name, name));
            keys.Add(new(name, columns));
        }

        bool IsTaken(string name) => keys.Exists(key => Names.Equals(key.Name, name));
    }

    private List<MySqlForeignKey> ForeignKeys()
    {
        var keys = original.ForeignKeys
            .Where(key => !edits.Any(edit => edit is DropKey { IsForeign: true } drop && Names.Equals(drop.Name, key.Name))).ToList();
        var prefix = $"{original.Name.Table}_ibfk_";
        var number = original.ForeignKeys.Max(key => int.TryParse(key.Name.Replace(prefix, ""), out var used) ? used : (int?)null) ?? 0;
        foreach (var key in edits.OfType<AddForeignKey>().Select(static added => added.Key))
        {
            number += key.Name == "" ? 1 : 0;
            keys.Add(key with
            {
                Name = key.Name == "" ? prefix + number : key.Name,
                ParentDatabase = key.ParentDatabase == "" ? original.Name.Database : key.ParentDatabase,
            });
        }

        return keys;
    }
}
