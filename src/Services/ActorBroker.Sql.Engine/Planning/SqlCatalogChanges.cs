using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Plans the statements that depend only on the catalogue.</summary>
internal sealed class SqlCatalogChanges(SqlCatalog catalog, SqlLimits limits)
{
    public static string IdOf(SqlSourceKind kind, SqlName name, string action) => $"{kind.ToString().ToLowerInvariant()}/{name}/{action}";

    public SqlCommand Drop(DropSourceStatement drop)
    {
        var (id, name, span) = (IdOf(drop.Kind, drop.Name, "drop"), drop.Name.Value, drop.Name.Span);
        if (catalog.Sources.GetValueOrDefault(name) is { IsBuiltIn: true })
        {
            var message = $"{name} is built in, so it cannot be dropped.";
            return drop.IfExists ? new(id, message) : throw new SqlException(message, span);
        }

        if (drop.IfExists && !catalog.Sources.ContainsKey(name))
        {
            return new(id, $"{drop.Kind} {name} does not exist.");
        }

        var (source, creator) = (Get(drop.Kind, drop.Name), catalog.CreatorOf(name)?.Id);
        var users = catalog.ReadersOf(name).Concat(catalog.WritersOf(name)).Select(static query => query.Id).Except([creator]).ToArray();
        if (users is not [])
        {
            throw new SqlException($"{name} is in use. Terminate these queries first: {string.Join(", ", users)}.", span);
        }

        if (drop.DeleteTopic && source.IsReadOnly)
        {
            throw new SqlException($"{name} is read-only, so its topic cannot be deleted. Remove DELETE TOPIC.", span);
        }

        var others = catalog.Sources.Values.Where(other => !other.IsBuiltIn && other != source);
        if (drop.DeleteTopic && others.FirstOrDefault(other => other.Topic == source.Topic) is { } user)
        {
            throw new SqlException($"{user.Name} also uses topic '{source.Topic}'. Drop it first, or remove DELETE TOPIC.", span);
        }

        return new(id, $"{drop.Kind} {name} was dropped.")
        {
            DroppedSource = name,
            Terminated = creator is null ? [] : [creator],
            TopicToDelete = drop.DeleteTopic ? source.Topic : null,
        };
    }

    public SqlCommand Alter(AlterSourceStatement alter)
    {
        var source = Get(alter.Kind, alter.Name);
        CheckRedefinable(source, alter.Name.Span);
        var columns = source.Columns.ToList();
        var types = new SqlTypeExpander(catalog, limits);
        foreach (var column in alter.AddedColumns)
        {
            if (column.Constraint != ColumnConstraint.None)
            {
                throw new SqlException("ALTER can add only value columns.", column.Span);
            }

            SqlColumnRules.Add(columns, column, source.IsTable, types);
        }

        source = source with { Columns = columns };
        source.ValueFormat.Validate(source.ValuePart.Columns, false, alter.Span);
        return new(IdOf(alter.Kind, alter.Name, "alter"), $"{alter.Kind} {source.Name} was altered.")
        {
            Source = source,
            SchemasToRegister = [source.ValuePart],
        };
    }

    public SqlCommand CreateType(CreateTypeStatement create)
    {
        var (id, name) = ($"type/{create.Name}/create", create.Name.Value);
        if (catalog.Types.ContainsKey(name) || SqlType.FindPrimitive(name) is not null)
        {
            return create.IfNotExists
                ? new(id, $"Type {name} already exists.")
                : throw new SqlException($"Type {name} already exists. Use another name.", create.Name.Span);
        }

        return new(id, $"Type {name} was created.") { TypeName = name, Type = new SqlTypeExpander(catalog, limits).Resolve(create.Type) };
    }

    public SqlCommand DropType(DropTypeStatement drop)
    {
        var (id, name) = ($"type/{drop.Name}/drop", drop.Name.Value);
        if (catalog.Types.ContainsKey(name))
        {
            return new(id, $"Type {name} was dropped.") { TypeName = name };
        }

        return drop.IfExists
            ? new(id, $"Type {name} does not exist.")
            : throw new SqlException($"Type {name} does not exist.{SqlSuggestions.DidYouMean(name, catalog.Types.Keys)}", drop.Name.Span);
    }

    public SqlCommand Control(QueryControlStatement control)
    {
        var queries = control.QueryId is { } name ? [GetQuery(name)] : catalog.Queries.Values;
        var terminates = control.Action == QueryControlAction.Terminate;
        string[] ids = [.. queries.Where(query => !terminates || query.Plan.Sink is not null).Select(static query => query.Id)];
        if (ids is [] && control.QueryId is { } kept)
        {
            throw new SqlException($"Query {kept} belongs to a source table. Drop the table instead.", kept.Span);
        }

        var id = $"{control.Action.ToString().ToLowerInvariant()}/{control.QueryId?.Value ?? "ALL"}/execute";
        var subject = ids.Length == 1 ? "Query" : $"{ids.Length} queries";
        return control.Action switch
        {
            QueryControlAction.Terminate => new(id, $"{subject} terminated.") { Terminated = ids },
            QueryControlAction.Pause => new(id, $"{subject} paused.") { Paused = ids },
            _ => new(id, $"{subject} resumed.") { Resumed = ids },
        };
    }

    public SqlSource Get(SqlSourceKind kind, SqlName name)
    {
        var source = catalog.GetSource(name.Value, name.Span);
        return source.IsTable == (kind == SqlSourceKind.Table)
            ? source
            : throw new SqlException($"{name} is a {source.Kind}, not a {kind.ToString().ToUpperInvariant()}.", name.Span);
    }

    public void CheckRedefinable(SqlSource source, SqlSpan span)
    {
        if (source.IsReadOnly)
        {
            throw new SqlException($"{source.Name} is read-only.{(source.IsBuiltIn ? "" : " Drop it and create it again.")}", span);
        }

        if (catalog.CreatorOf(source.Name) is not null)
        {
            throw new SqlException($"A query defines {source.Name}. Use CREATE OR REPLACE {source.Kind} ... AS SELECT.", span);
        }
    }

    private SqlPersistentQuery GetQuery(SqlName id) => catalog.Queries.GetValueOrDefault(id.Value.ToUpperInvariant())
        ?? throw new SqlException($"There is no query {id}.{SqlSuggestions.DidYouMean(id.Value, catalog.Queries.Keys)}", id.Span);
}
