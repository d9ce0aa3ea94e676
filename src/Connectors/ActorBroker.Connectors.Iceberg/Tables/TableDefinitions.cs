using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Creates tables and changes their schemas. A record that would be rejected afterwards changes nothing.</summary>
internal static class TableDefinitions
{
    private const string DefaultMaxAgeMs = "432000000";
    private const int MaxColumns = 10_000;

    /// <exception cref="ConnectDataException">The record cannot define the table.</exception>
    public static async Task<TableSession> CreateAsync(
        Lakehouse lake, TableName name, RowRules rules, string partitionBy, ConnectData first, CancellationToken cancellationToken)
    {
        var lastId = 0;
        var schema = new SchemaPlanner(rules, []).Infer(first) is { Kind: IcebergKind.Struct } inferred
            ? inferred.AssignIds(() => ++lastId)
            : throw new ConnectDataException("The table does not exist, and the record has no fields from which to create it.");
        var spec = PlanSpec(name, partitionBy, schema, rules, first.Schema is not null);
        Check(schema, lastId, spec, rules, first);
        var properties = new JsonObject
        {
            ["format-version"] = "2", [PageCodec.Property] = "zstd", [SnapshotExpiry.MaxAgeProperty] = DefaultMaxAgeMs,
        };
        foreach (var (key, value) in lake.Options.CreateProperties)
        {
            properties[key] = value;
        }

        var json = schema.ToJson();
        json["schema-id"] = 0;
        await lake.ConfirmLeaseAsync(cancellationToken);
        await lake.Catalog.CreateAsync(name, new()
        {
            ["schema"] = json,
            ["partition-spec"] =
                new JsonObject { ["spec-id"] = 0, ["fields"] = new JsonArray([.. spec.Select(static field => field.ToJson())]) },
            ["properties"] = properties,
        }, cancellationToken);
        return await lake.OpenAsync(name, cancellationToken)
            ?? throw new RetriableConnectException($"The new table {name} is not visible yet.");
    }

    /// <summary>Returns the schema that a record needs, or null if the table has it.</summary>
    public static IcebergType? PlanEvolution(TableMetadata table, RowRules rules, ConnectData data)
    {
        // The parents of an identifier field must stay required too.
        var ids = (table.SchemaJson["identifier-field-ids"]?.AsArray() ?? []).Select(static id => (int)id!).ToList();
        var identifiers = ids.Count == 0 ? ids : [.. table.Schema.Flatten()
            .Where(column => column.Field.Type.Flatten().Append(column).Any(inner => ids.Contains(inner.Field.Id)))
            .Select(static column => column.Field.Id)];
        return new SchemaPlanner(rules, identifiers).Evolve(table.Schema, data) is var wanted && wanted == table.Schema ? null : wanted;
    }

    /// <summary>Gives the table the schema that a record needs, unless another writer has done so.</summary>
    public static async Task EvolveAsync(TableSession session, RowRules rules, ConnectData data, CancellationToken cancellationToken)
    {
        for (var attempt = 1; PlanEvolution(session.Metadata, rules, data) is { } wanted; attempt++)
        {
            var (table, lastId) = (session.Metadata, session.Metadata.LastColumnId);
            var schema = wanted.AssignIds(() => ++lastId);
            Check(schema, lastId, table.Spec, rules, data);
            var json = schema.ToJson();
            json["schema-id"] = table.Items("schemas").Select(static old => (int)old["schema-id"]!).DefaultIfEmpty().Max() + 1;
            json["identifier-field-ids"] = table.SchemaJson["identifier-field-ids"]?.DeepClone() ?? new JsonArray();
            await session.TryUpdateAsync(
                [
                    new JsonObject { ["type"] = "assert-current-schema-id", ["current-schema-id"] = table.SchemaId },
                    new JsonObject { ["type"] = "assert-last-assigned-field-id", ["last-assigned-field-id"] = table.LastColumnId },
                ],
                [
                    new JsonObject { ["action"] = "add-schema", ["schema"] = json, ["last-column-id"] = lastId },
                    new JsonObject { ["action"] = "set-current-schema", ["schema-id"] = -1 },
                ],
                attempt <= 10 ? cancellationToken : throw new RetriableConnectException($"Failed to change the schema of {session.Name}."));
        }
    }

    private static void Check(IcebergType schema, int lastId, PartitionField[] spec, RowRules rules, ConnectData data)
    {
        if (lastId > MaxColumns)
        {
            throw new ConnectDataException($"The table would have more than {MaxColumns} fields. Use a map column for varying keys.");
        }

        // Java's library cannot load a table in which a name is ambiguous.
        var ids = new Dictionary<string, int>();
        foreach (var (path, id) in PathsOf(schema, "").Concat(spec.Select(static field => (field.Name, field.SourceId))))
        {
            if (!ids.TryAdd(path, id) && ids[path] != id)
            {
                throw new ConnectDataException($"Two columns or partition fields would have the name {path}. Rename the field.");
            }
        }

        var types = schema.Flatten().ToDictionary(static column => column.Field.Id, static column => column.Field.Type);
        var widened = Array.ConvertAll(spec, field => field with { Source = types.GetValueOrDefault(field.SourceId, field.Source) });
        new RowShredder(new(schema, 0), widened, rules).Shred(data);
    }

    private static IEnumerable<(string Path, int Id)> PathsOf(IcebergType type, string prefix) =>
        type.Fields.SelectMany(field => PathsOf(field.Type, $"{prefix}{field.Name}.").Prepend((prefix + field.Name, field.Id)));

    private static PartitionField[] PlanSpec(TableName name, string partitionBy, IcebergType schema, RowRules rules, bool hasSchema)
    {
        try
        {
            return PartitionField.Plan(partitionBy, schema, rules.Names);
        }
        catch (FormatException error)
        {
            // Without a schema, the next record may have the column.
            var message =
                $"Failed to create {name} with partition-by={partitionBy}. {error.Message} Correct the setting, or create the table.";
            throw hasSchema ? new PermanentConnectException(message) : new ConnectDataException(message);
        }
    }
}
