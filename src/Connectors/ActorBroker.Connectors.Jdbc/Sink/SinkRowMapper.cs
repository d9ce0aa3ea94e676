using System.Data.Common;
using ActorBroker.Connect;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>A record, ready to be written. Consecutive rows with the same <paramref name="Write"/> instance share a statement.</summary>
/// <param name="UpdatesFirst">Whether an upsert must be an update, followed by an insert if no row matched.</param>
/// <param name="Available">If some values are placeholders, the positions of the others.</param>
internal sealed record JdbcRow(SinkRecord Record, SqlWrite Write, object?[] Values, bool UpdatesFirst, int[]? Available)
{
    /// <summary>Gets what to call if the row is inserted with its placeholders, because there is no earlier row.</summary>
    public Action? WarnAboutPlaceholders { get; init; }
}

/// <summary>Maps records to tables and columns, and creates those that are missing. Use it outside a transaction.</summary>
internal sealed class SinkRowMapper(JdbcSinkOptions options, SqlDatabase database, PluginContext context)
{
    private const int MaxCacheEntries = 3000;

    private static readonly TimeSpan CacheLifetime = TimeSpan.FromMinutes(1);

    private readonly SinkFieldReader reader = new(options);
    private readonly SinkValueEncoder encoder = new(options, database);
    private readonly Dictionary<SqlTableName, SqlTable> tables = [];
    private readonly Dictionary<(string Topic, bool IsDelete), RowLayout> layouts = [];
    private readonly HashSet<SqlTableName> warnedTables = [];
    private long clearedAt;

    public void ClearCache()
    {
        tables.Clear();
        layouts.Clear();
        warnedTables.Clear();
        clearedAt = context.Time.GetTimestamp();
    }

    public void ExpireCache()
    {
        if (tables.Count + layouts.Count > MaxCacheEntries || context.Time.GetElapsedTime(clearedAt) > CacheLifetime)
        {
            ClearCache();
        }
    }

    /// <summary>Returns null for a delete from a table that is yet to be created.</summary>
    /// <exception cref="ConnectDataException">The record cannot be written.</exception>
    public async ValueTask<JdbcRow?> MapAsync(SinkRecord record, CancellationToken cancellationToken)
    {
        reader.Read(record);
        var key = (record.Record.Topic, IsDelete: record.Record.Value.Value is null);
        if (!layouts.TryGetValue(key, out var layout) || !layout.Matches(reader))
        {
            if (await PrepareTableAsync(key.Topic, key.IsDelete, cancellationToken) is not { } table)
            {
                return null;
            }

            layouts[key] = layout = Bind(table, key.IsDelete);
        }

        var (write, values) = (layout.Write, new object?[layout.Sources.Length]);
        List<int>? unavailable = null;
        for (var index = 0; index < values.Length; index++)
        {
            var field = reader.Fields[layout.Sources[index]];
            var isPlaceholder = index >= write.KeyCount && encoder.Placeholder.Matches(field.Value);
            values[index] =
                isPlaceholder ? encoder.EncodePlaceholder(field, write.Columns[index]) : encoder.Encode(field, write.Columns[index]);
            if (isPlaceholder && write.Operation != SqlOperation.Insert)
            {
                (unavailable ??= []).Add(index);
            }
        }

        int[]? available = unavailable is null ? null : [.. Enumerable.Range(0, values.Length).Except(unavailable)];
        return new(record, write, values, layout.UpdatesFirst || available is not null, available)
        {
            WarnAboutPlaceholders = unavailable is null ? null : WarningFor(record, write, unavailable),
        };
    }

    /// <summary>Warns once for each table until the cache expires.</summary>
    private Action WarningFor(SinkRecord record, SqlWrite write, List<int> unavailable) => () =>
    {
        if (warnedTables.Add(write.Table))
        {
            var columns = string.Join(", ", unavailable.Select(index => write.Columns[index].Name));
            context.Logger.PlaceholderInserted(record.Offset, record.Origin, write.Table, columns);
        }
    };

    private async Task<SqlTable?> PrepareTableAsync(string topic, bool isDelete, CancellationToken cancellationToken)
    {
        var name = database.ParseTableName(options.TableNameFormat.Replace("${topic}", topic, StringComparison.Ordinal));
        var table = tables.GetValueOrDefault(name) ?? await database.DescribeTableAsync(name, cancellationToken);
        if (table is null && isDelete && options.AutoCreate)
        {
            return null;
        }

        table ??= await CreateTableAsync(name, cancellationToken);
        if (!options.TableTypes.Contains(table.Type) && !(table.Type == "PARTITIONED TABLE" && options.TableTypes.Contains("TABLE")))
        {
            throw new InvalidOperationException($"{name} is a {table.Type}. Add that type to table.types.");
        }

        tables[name] = table;
        foreach (var field in reader.Fields.Where(field => Find(tables[name], field) is null))
        {
            tables[name] = await AddColumnAsync(name, field, cancellationToken);
        }

        return tables[name];
    }

    private async Task<SqlTable> CreateTableAsync(SqlTableName name, CancellationToken cancellationToken)
    {
        if (!options.AutoCreate || reader.Fields.Exists(static field => field.Schema is null))
        {
            throw new InvalidOperationException($"The table {name} does not exist. Create it, or "
                + (options.AutoCreate ? "use a converter with schemas, which auto.create needs." : "set auto.create=true."));
        }

        var parts = reader.Fields.Select((field, index) => Define(field, index < reader.KeyCount)).ToList();
        if (reader.KeyCount > 0)
        {
            parts.Add($"PRIMARY KEY ({string.Join(", ", reader.Fields.Take(reader.KeyCount).Select(QuoteName))})");
        }

        var table = await ChangeAsync(name, $"CREATE TABLE {database.Quote(name)} ({string.Join(", ", parts)})", null, cancellationToken);
        context.Logger.TableCreated(name);
        return table;
    }

    private async Task<SqlTable> AddColumnAsync(SqlTableName name, JdbcField field, CancellationToken cancellationToken)
    {
        if (!options.AutoEvolve || field.Schema is null or { IsOptional: false, Default: null })
        {
            throw new ConnectDataException($"The table {name} has no column '{field.Name}'. " + (options.AutoEvolve
                ? "auto.evolve adds only fields whose schema is optional or has a default."
                : "Add it, set auto.evolve=true, or leave the field out with fields.whitelist."));
        }

        var table =
            await ChangeAsync(name, $"ALTER TABLE {database.Quote(name)} ADD {Define(field, isKey: false)}", field, cancellationToken);
        context.Logger.ColumnAdded(field.Name, name);
        return table;
    }

    /// <summary>Runs DDL. A failure does not count if another task has just made the same change.</summary>
    private async Task<SqlTable> ChangeAsync(SqlTableName name, string sql, JdbcField? added, CancellationToken cancellationToken)
    {
        DbException? failure = null;
        try
        {
            await database.ExecuteAsync(sql, [], cancellationToken);
        }
        catch (DbException error) when (!database.IsTransient(error))
        {
            failure = error;
        }

        return await database.DescribeTableAsync(name, cancellationToken) is { } table
            && (added is null || Find(table, added.Value) is not null)
            ? table
            : throw new InvalidOperationException($"Failed to create or alter the table {name}: {failure?.Message}", failure);
    }

    private string Define(JdbcField field, bool isKey)
    {
        var schema = field.Schema!;
        var column = encoder.ColumnFor(field.Name, schema);
        var type = database.TypeOf(column, isKey);
        var definition = $"{QuoteName(field)} {type} {(schema.IsOptional && !isKey ? "NULL" : "NOT NULL")}";

        // SQLite stores times as numbers, and only PostgreSQL has intervals.
        var stored = type is "NUMERIC" or "INTEGER" or "BIGINT" ? column with { Kind = SqlKind.Decimal } : column;
        return encoder.Encode(field with { Value = schema.Default }, stored) switch
        {
            null => definition,
            string text when text.Contains('\0') => throw new ConnectDataException($"The default of '{field.Name}' has a NUL character."),
            var value => $"{definition} DEFAULT {database.Literal(value)}",
        };
    }

    private string QuoteName(JdbcField field) => database.Quote(database.NormalizeName(field.Name));

    private SqlColumn? Find(SqlTable table, JdbcField field) => SqlColumn.Find(table.Columns, database.NormalizeName(field.Name));

    private RowLayout Bind(SqlTable table, bool isDelete)
    {
        var columns = reader.Fields.ConvertAll(field => Find(table, field)!);
        if (columns.CountBy(static column => column.Name).FirstOrDefault(static entry => entry.Value > 1).Key is { } repeated)
        {
            throw new ConnectDataException($"Several fields map to the column '{repeated}' of {table.Name}. Rename one with ReplaceField.");
        }

        var operation = isDelete ? SqlOperation.Delete : options.InsertMode switch
        {
            JdbcInsertMode.Upsert => SqlOperation.Upsert,
            JdbcInsertMode.Update => SqlOperation.Update,
            _ => SqlOperation.Insert,
        };
        int[] sources = [.. Enumerable.Range(0, columns.Count).Where(index => index < reader.KeyCount || !columns[index].IsComputed)];
        var write = new SqlWrite(operation, table.Name, Array.ConvertAll(sources, index => columns[index]), reader.KeyCount);
        var updatesFirst = operation == SqlOperation.Upsert && !CanUpsert(table, write);
        return new(reader.Fields.ConvertAll(static field => field.Name), sources, write, updatesFirst);
    }

    private bool CanUpsert(SqlTable table, SqlWrite write)
    {
        if (table.Type is "VIEW" or "FOREIGN TABLE")
        {
            return false;
        }

        var names = write.Keys.Select(static column => column.Name);
        return database.CanUpsert(table, table.UniqueKeys.Find(key => key.Columns.SetEquals(names)) ?? throw new InvalidOperationException(
            $"An upsert into {table.Name} needs a primary key or unique index on ({string.Join(", ", names)}). "
            + "Add one, or change pk.fields."));
    }

    /// <param name="Sources">For each column, the position of its field.</param>
    private sealed record RowLayout(List<string> FieldNames, int[] Sources, SqlWrite Write, bool UpdatesFirst)
    {
        public bool Matches(SinkFieldReader reader) =>
            reader.KeyCount == Write.KeyCount && FieldNames.SequenceEqual(reader.Fields.Select(static field => field.Name));
    }
}
