using System.Data.Common;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Jdbc.Databases;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Creates and changes a table so that it holds the record that the reader has read last. Use it outside a transaction.</summary>
internal sealed class SinkTableEditor(JdbcSinkOptions options, SqlDatabase database, SinkFieldReader reader, PluginContext context)
{
    private readonly SinkValueEncoder encoder = new(options, database);
    private readonly TableAlterations alterations = TableAlterations.For(database);

    /// <summary>Gets whether the table follows the records, so that its NOT NULL is not a rule that its owner has chosen.</summary>
    public bool MayAllowNull => options.AutoEvolve && (options.AutoCreate || reader.IsChange);

    public SqlColumn? Find(SqlTable table, string field) => SqlColumn.Find(table.Columns, database.NormalizeName(field));

    public async Task<SqlTable> CreateAsync(SqlTableName name, CancellationToken cancellationToken)
    {
        if (!options.AutoCreate || reader.Fields.Exists(static field => field.Schema is null))
        {
            throw new InvalidOperationException($"The table {name} does not exist. Create it, or "
                + (options.AutoCreate ? "use a converter with schemas, which auto.create needs." : "set auto.create=true."));
        }

        var parts = reader.Fields.Select((field, index) => Define(name, field, index < reader.KeyCount)).ToList();
        if (reader.KeyCount > 0)
        {
            parts.Add($"PRIMARY KEY ({string.Join(", ", reader.Fields.Take(reader.KeyCount).Select(QuoteName))})");
        }

        var marks = string.Concat(reader.Fields.Skip(reader.KeyCount).Select(field => MarkOf(name, field).AfterStatement));
        var sql = $"CREATE TABLE {database.Quote(name)} ({string.Join(", ", parts)}){marks}";
        var table = await ExecuteAsync(name, sql, null, cancellationToken);
        context.Logger.TableCreated(name);
        return table;
    }

    /// <param name="mayBeRenamed">Whether the existing rows may have its values in another column, so a default would be wrong.</param>
    public async Task<SqlTable> AddAsync(SqlTableName name, JdbcField field, bool mayBeRenamed, CancellationToken cancellationToken)
    {
        var missing = $"The table {name} has no column '{field.Name}'.";
        if (field.Schema is not { } schema)
        {
            throw new ConnectDataException($"{missing} Add it, or leave the field out with fields.whitelist. auto.evolve needs schemas.");
        }

        // CDC gives DEFAULT CURRENT_TIMESTAMP as 1970, which the existing rows do not have.
        var isUnknown = schema.Default is not { } fallback || mayBeRenamed
            || (reader.IsChange && LogicalTypes.KindOf(schema).HasDate() && LogicalTypes.ToMicros(schema, fallback) == 0);
        var added = isUnknown ? field with { Schema = schema with { IsOptional = true, Default = null } } : field;
        var sql = $"ALTER TABLE {database.Quote(name)} ADD {Define(name, added, isKey: false)}{MarkOf(name, field).AfterStatement}";
        if (!options.AutoEvolve)
        {
            throw new ConnectDataException($"{missing} Set auto.evolve=true, leave the field out with fields.whitelist, or run: {sql}");
        }

        var table = await ExecuteAsync(name, sql, field.Name, cancellationToken);
        context.Logger.ColumnAdded(field.Name, name);
        return table;
    }

    /// <exception cref="ConnectDataException">The column may not be widened, or no type holds the value.</exception>
    public async Task WidenAsync(SqlTableName name, SqlColumn column, JdbcField field, bool isKey, CancellationToken cancellationToken)
    {
        var misfit = $"The column '{column.Name}' of {name} is {column.DeclaredType}, which cannot hold the value exactly.";
        var fit = new ColumnFit(column, database, options);
        var sql = await PlanAsync(column);
        if (isKey && (database is SqliteDatabase || (database is MySqlDatabase && column.Kind == SqlKind.Text)))
        {
            throw new ConnectDataException($"{misfit} It is part of the key, so create the table again with a wider type.");
        }

        // One malformed record must not remove a limit that the table's owner has chosen.
        if (!options.AutoEvolve || field.Schema is null || !(reader.IsChange || fit.Rounds(field)))
        {
            misfit += !isKey && fit.Rounds(field) ? " Only rounding.enabled=true lets it round." : "";
            throw new ConnectDataException($"{misfit} {(options.AutoEvolve ? "Run" : "Set auto.evolve=true, or run")}: {sql}");
        }

        await AlterAsync(name, column, sql!, PlanAsync, cancellationToken);

        async Task<string?> PlanAsync(SqlColumn current) =>
            new ColumnFit(current, database, options) is var now && now.Holds(field, reader.IsChange)
                ? null
                : await alterations.ChangeTypeAsync(name, current, now.Widen(field, reader.IsChange), isKey, cancellationToken);
    }

    public Task<string> PlanAllowNullAsync(SqlTableName name, SqlColumn column, CancellationToken cancellationToken) =>
        alterations.AllowNullAsync(name, column, cancellationToken);

    public async Task AllowNullAsync(SqlTableName name, SqlColumn column, CancellationToken cancellationToken) => await AlterAsync(
        name,
        column,
        await PlanAllowNullAsync(name, column, cancellationToken),
        async current => current.IsNullable ? null : await PlanAllowNullAsync(name, current, cancellationToken),
        cancellationToken);

    /// <summary>Plans a change again under a lock, because another task may have changed the column.</summary>
    private async Task AlterAsync(
        SqlTableName name, SqlColumn column, string planned, Func<SqlColumn, Task<string?>> plan, CancellationToken cancellationToken)
    {
        try
        {
            await alterations.BeginAsync(name, cancellationToken);
            if (await database.DescribeTableAsync(name, cancellationToken) is { } table
                && SqlColumn.Find(table.Columns, column.Name) is { } current && await plan(current) is { } sql)
            {
                await database.ExecuteAsync(sql, [], cancellationToken);
                context.Logger.ColumnChanged(column.Name, name, sql);
            }

            await alterations.EndAsync(name, cancellationToken);
        }
        catch (DbException error) when (!database.IsTransient(error))
        {
            throw new InvalidOperationException(
                $"Failed to change the column '{column.Name}' of {name}: {error.Message.ReplaceLineEndings(" ")}. Run: {planned}", error);
        }
    }

    /// <summary>Runs DDL. A failure does not count if another task has just made the same change.</summary>
    private async Task<SqlTable> ExecuteAsync(SqlTableName name, string sql, string? added, CancellationToken cancellationToken)
    {
        DbException? failure = null;
        try
        {
            await database.ExecuteAsync(alterations.LimitWait(sql), [], cancellationToken);
        }
        catch (DbException error) when (!database.IsTransient(error) && !database.IsFatalRow(error))
        {
            failure = error;
        }

        return await database.DescribeTableAsync(name, cancellationToken) is { } table && (added is null || Find(table, added) is not null)
            ? table
            : throw new InvalidOperationException($"Failed to create or alter the table {name}: {failure?.Message}. Run: {sql}", failure);
    }

    private string Define(SqlTableName table, JdbcField field, bool isKey)
    {
        var schema = field.Schema!;
        var column = encoder.ColumnFor(field.Name, schema);
        var plainType = database.TypeOf(column, isKey);
        var type = reader.IsChange ? database.TypeOf(column with { Unit = SqlTimeUnit.Of(schema) }, isKey) : plainType;
        var mark = isKey ? "" : MarkOf(table, field).AfterType;
        var definition = $"{QuoteName(field)} {type}{mark} {(schema.IsOptional && !isKey ? "NULL" : "NOT NULL")}";

        // SQLite stores times as numbers, and only PostgreSQL has intervals.
        var stored = plainType is "NUMERIC" or "INTEGER" or "BIGINT" ? column with { Kind = SqlKind.Decimal } : column;
        return encoder.Encode(field with { Value = schema.Default }, stored) switch
        {
            null => definition,
            string text when text.Contains('\0') => throw new ConnectDataException($"The default of '{field.Name}' has a NUL character."),
            var value => $"{definition} DEFAULT {database.Literal(value)}",
        };
    }

    private (string AfterType, string AfterStatement) MarkOf(SqlTableName table, JdbcField field) =>
        reader.IsWholeRow ? alterations.MarkDocumentField(table, database.NormalizeName(field.Name)) : ("", "");

    private string QuoteName(JdbcField field) => database.Quote(database.NormalizeName(field.Name));
}
