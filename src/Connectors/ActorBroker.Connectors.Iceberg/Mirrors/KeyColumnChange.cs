using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Mirrors;

/// <summary>Checks that a mirror's rows can still be found when records name other key columns than its last commit had.</summary>
internal sealed class KeyColumnChange(TableSession session, RowRules rules)
{
    /// <summary>The table property with the field ids of the key columns, separated by commas.</summary>
    public const string Property = "actorbroker.key-field-ids";

    private readonly TableMetadata table = session.Metadata;

    /// <summary>Follows the renaming of key columns. Returns whether the table has changed, and must be checked again.</summary>
    /// <exception cref="ConnectDataException">Stored rows have no value in a new key column.</exception>
    public async Task<bool> ApplyAsync(string[] names, ConnectData row, CancellationToken cancellationToken)
    {
        var ids = table.Property(Property)?.Split(',') ?? [];
        var earlier = table.Schema.Flatten().Where(column => ids.Contains(ManifestFiles.Text(column.Field.Id))).ToList();
        var added = names.Except(earlier.Select(static column => column.Path), rules.Names)
            .Where(name => RecordFields.Find(row, name.Split('.')).Value is not null).ToList();
        if (added is [])
        {
            return false;
        }

        if (PlanRenaming([.. earlier.Select(static column => column.Field)], added, row) is { } renamed)
        {
            var updates = TableUpdates.SetSchema(table, table.WithSchema(renamed));
            await session.TryUpdateAsync([.. TableUpdates.RequireSchema(table)], [.. updates], cancellationToken);
            return true;
        }

        foreach (var name in added)
        {
            await RequireValuesAsync(name, cancellationToken);
        }

        return false;
    }

    /// <summary>A key column counts as renamed if a database's row has a new key column of the same type in its place.</summary>
    private IcebergType? PlanRenaming(List<IcebergField> earlier, List<string> added, ConnectData row)
    {
        if (!rules.Evolves || row.Schema is not { IsChangeEvent: true } || new SchemaPlanner(rules, []).Infer(row) is not { } given)
        {
            return null;
        }

        var inTable = rules.IndexOf(table.Schema.Fields);
        var inRow = rules.IndexOf(given.Fields);
        var before = table.Schema.Fields.Where(field => inRow.ContainsKey(field.Name) || earlier.Contains(field));
        var after = given.Fields.Where(field => inTable.ContainsKey(field.Name) || added.Contains(field.Name));
        var names = before.Zip(after)
            .Where(pair => !inRow.ContainsKey(pair.First.Name) && !inTable.ContainsKey(pair.Second.Name))
            .Where(static pair => pair.First.Type == pair.Second.Type)
            .ToDictionary(static pair => pair.First.Id, static pair => pair.Second.Name);
        return names.Count == added.Count
            ? table.Schema.Map((_, field) => field with { Name = names.GetValueOrDefault(field.Id, field.Name) })
            : null;
    }

    private async Task RequireValuesAsync(string name, CancellationToken cancellationToken)
    {
        var projection = table.Schema.Project([name], rules.Names);
        var path = (projection.Flatten().FirstOrDefault(column => rules.Names.Equals(column.Path, name)).Path ?? name).Split('.');
        foreach (var file in (await TableContents.LoadAsync(session, 0, cancellationToken)).Files)
        {
            var deleted = await PositionDeletes.ReadAsync(session, file, cancellationToken);
            var reader = file.Open(session, projection, cancellationToken);
            while (await reader.ReadAsync() is { } stored)
            {
                if (!deleted[reader.Position] && RecordFields.Find(stored, path).Value is null)
                {
                    throw new ConnectDataException(
                        $"The column {name} is new in the key, and stored rows have no value for it. Set iceberg.table.{session.Name}"
                        + ".id-columns to columns that identify all rows, or drop the table and take a new snapshot of its source.");
                }
            }
        }
    }
}
