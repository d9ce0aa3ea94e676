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
    private const int MaxAttempts = 10;

    /// <exception cref="ConnectDataException">The record cannot define the table.</exception>
    public static async Task<TableSession> CreateAsync(
        Lakehouse lake, TableName name, RowRules rules, string partitionBy, ConnectData first, CancellationToken cancellationToken)
    {
        var lastId = 0;
        rules = rules with { HasInferredTypes = true };
        var schema = new SchemaPlanner(rules, []).Infer(first) is { Kind: IcebergKind.Struct } inferred
            ? Fit(inferred, rules, first).AssignIds(() => ++lastId)
            : throw new ConnectDataException("The table does not exist, and the record has no fields from which to create it.");
        var spec = PlanSpec(name, partitionBy, schema, rules, first.Schema is not null);
        Check(schema, lastId, spec, rules, first);
        var properties = new JsonObject
        {
            ["format-version"] = "2", [PageCodec.Property] = "zstd", [SnapshotExpiry.MaxAgeProperty] = DefaultMaxAgeMs,
        };
        properties[TableMetadata.UnitsProperty] = TableMetadata.FormatUnits(schema);
        if (lake.IsUpgraded)
        {
            // Release 0.5.0 would add columns without their units.
            properties[TableMetadata.InferredProperty] = "true";
        }

        foreach (var (key, value) in lake.Options.CreateProperties)
        {
            properties[key] = value;
        }

        var json = schema.ToJson();
        json["schema-id"] = 0;
        var request = new JsonObject
        {
            ["schema"] = json,
            ["partition-spec"] =
                new JsonObject { ["spec-id"] = 0, ["fields"] = new JsonArray([.. spec.Select(static field => field.ToJson())]) },
            ["properties"] = properties,
            ["stage-create"] = false,
        };
        if (lake.Options.LocationOf(name) is { } location)
        {
            request["location"] = location;
        }

        await lake.ConfirmLeaseAsync(cancellationToken);
        await lake.Catalog.CreateAsync(name, request, cancellationToken);
        return await lake.OpenAsync(name, cancellationToken)
            ?? throw new RetriableConnectException($"The new table {name} is not visible yet.");
    }

    /// <summary>Returns the schema that a record needs, or null if the table has it.</summary>
    public static IcebergType? PlanEvolution(TableMetadata table, RowRules rules, ConnectData data)
    {
        // The parents of an identifier field must stay required too.
        var ids = table.IdentifierIds.ToList();
        var identifiers = ids.Count == 0 ? ids : [.. table.Schema.Flatten()
            .Where(column => column.Field.Type.Flatten().Append(column).Any(inner => ids.Contains(inner.Field.Id)))
            .Select(static column => column.Field.Id)];
        var wanted = Fit(new SchemaPlanner(rules, identifiers).Evolve(table.Schema, data), rules, data);
        return wanted == table.Schema ? null : wanted;
    }

    /// <summary>Gives the table the schema that a record needs, unless another writer has done so.</summary>
    public static async Task EvolveAsync(TableSession session, RowRules rules, ConnectData data, CancellationToken cancellationToken)
    {
        for (var attempt = 1; PlanEvolution(session.Metadata, rules, data) is { } wanted; attempt++)
        {
            var table = attempt <= MaxAttempts
                ? session.Metadata
                : throw new RetriableConnectException($"Failed to change the schema of {session.Name}, because of other writers.");
            var widening = new ColumnRewrite(session, table);
            var isRewrite = widening.IsNeededFor(wanted);
            var next = table.WithSchema(wanted);
            Check(next.Schema, next.LastColumnId, next.Spec, rules, data);
            await (isRewrite
                ? widening.RunAsync(next, data, cancellationToken)
                : session.TryUpdateAsync(
                    [.. TableUpdates.RequireSchema(table)], [.. TableUpdates.SetSchema(table, next)], cancellationToken));
        }
    }

    /// <summary>Widens each column that would change one of the record's values, as far as that is possible.</summary>
    private static IcebergType Fit(IcebergType schema, RowRules rules, ConnectData data)
    {
        while (true)
        {
            try
            {
                new RowShredder(new(schema, 0), [], rules).Shred(data);
                return schema;
            }
            catch (ConnectDataException error)
            {
                if (error.InnerException is not ColumnMisfitException misfit
                    || ColumnDomains.Widen(schema, misfit, data.Schema?.IsChangeEvent == true) is not { } wider)
                {
                    return schema;
                }

                schema = wider;
            }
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
        var columns = schema.Descendants().Select(static column => (column.Path, column.Field.Id));
        foreach (var (path, id) in columns.Concat(spec.Select(static field => (field.Name, field.SourceId))))
        {
            if (!ids.TryAdd(path, id) && ids[path] != id)
            {
                throw new ConnectDataException($"Two columns or partition fields would have the name {path}. Rename the field.");
            }
        }

        new RowShredder(new(schema, 0), spec, rules).Shred(data);
    }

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
