using ActorBroker.Client.Serdes;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Engine.Planning;

/// <summary>Validates a statement against the catalogue and the cluster, and turns it into a command. It changes nothing.</summary>
/// <param name="describeTopic">Returns null if the topic does not exist.</param>
internal sealed class SqlPlanner(SqlCatalog catalog, SqlLimits limits, Func<string, CancellationToken, Task<SqlTopicSpec?>> describeTopic)
{
    // A query id is part of the names of internal topics.
    private const int MaxIdLength = 100;

    private readonly SqlCatalogChanges changes = new(catalog, limits);

    public RecordCodec? Registry { get; init; }

    public SqlFunctionRegistry Functions { get; init; } = SqlFunctionRegistry.Default;

    public string DefaultKeyFormat { get; init; } = "KAFKA";

    public string? DefaultValueFormat { get; init; }

    /// <summary>Gets the source of suggestions for a misspelt topic.</summary>
    public Func<CancellationToken, Task<IEnumerable<string>>>? ListTopics { get; init; }

    /// <summary>Gets the source of the columns of a JSON stream or table that lists none.</summary>
    public Func<SqlTopicSpec, CancellationToken, Task<SqlTopicSample>>? SampleTopic { get; init; }

    public async Task<SqlCommand> PlanAsync(SqlStatement statement, string text, CancellationToken cancellation)
    {
        var command = statement switch
        {
            CreateStatement create when SkipExisting(create) is { } skipped => skipped,
            CreateSourceStatement create => await CreateAsync(create, text, cancellation).ConfigureAwait(false),
            CreateAsSelectStatement create => await CreateAsync(create, text, cancellation).ConfigureAwait(false),
            InsertSelectStatement insert => await InsertAsync(insert, text, cancellation).ConfigureAwait(false),
            DropSourceStatement drop => changes.Drop(drop),
            AlterSourceStatement alter => changes.Alter(alter),
            CreateTypeStatement create => changes.CreateType(create),
            DropTypeStatement drop => changes.DropType(drop),
            QueryControlStatement control => changes.Control(control),
            _ => throw new SqlException("This statement does not change the catalogue, so it has no plan.", statement.Span),
        };
        CheckReplay(command, statement.Span);
        return command;
    }

    public Task<SqlQueryPlan> PlanPushAsync(SelectStatement query, CancellationToken cancellation) =>
        AnalyzeAsync(query, isPersistent: false, cancellation);

    private static bool IsIdCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c == '_';

    private static SqlSource KeysFirst(SqlSource source) =>
        source with { Columns = [.. source.Columns.OrderBy(static column => column.Role != SqlColumnRole.Key)] };

    /// <summary>Keeps a command that no node could load out of the command topic.</summary>
    private void CheckReplay(SqlCommand command, SqlSpan span)
    {
        try
        {
            if (SqlCommand.FromJson(command.ToJson()).Query is { } query)
            {
                SqlTopology.Build(query.Plan, new(limits) { Registry = Registry, Functions = Functions });
            }
        }
        catch (FormatException error)
        {
            throw new SqlException($"The statement cannot be stored: {(error.InnerException ?? error).Message}", span, error);
        }
    }

    private SqlCommand? SkipExisting(CreateStatement create)
    {
        if (catalog.Sources.GetValueOrDefault(create.Name.Value) is not { IsBuiltIn: false } old
            || (create.OrReplace && !create.IfNotExists))
        {
            return null;
        }

        var message = $"A {old.Kind.ToLowerInvariant()} named {old.Name} already exists.";
        return create.IfNotExists
            ? new(SqlCatalogChanges.IdOf(create.Kind, create.Name, "create"), message)
            : throw new SqlException($"{message} Drop it, or use CREATE OR REPLACE or IF NOT EXISTS.", create.Name.Span);
    }

    private SqlSource? ReplacedBy(CreateStatement create) =>
        catalog.Sources.GetValueOrDefault(create.Name.Value) is { IsBuiltIn: false } ? changes.Get(create.Kind, create.Name) : null;

    /// <summary>Decides how Protobuf's wrappers are read. A replacement keeps the decision, and with it the columns.</summary>
    private SqlSource WithWrappers(SqlSource source) => catalog.Sources.GetValueOrDefault(source.Name) is { IsBuiltIn: false } old
        ? source with
        {
            KeyFormat = source.KeyFormat with { UnwrapsPrimitives = old.KeyFormat.UnwrapsPrimitives },
            ValueFormat = source.ValueFormat with { UnwrapsPrimitives = old.ValueFormat.UnwrapsPrimitives },
        }
        : source with
        {
            KeyFormat = source.KeyFormat.ForColumns(source.KeyPart.Columns),
            ValueFormat = source.ValueFormat.ForColumns(source.ValuePart.Columns),
        };

    private async Task<SqlCommand> CreateAsync(CreateSourceStatement create, string text, CancellationToken cancellation)
    {
        var with = new SqlWithClause(create.Properties, SqlWithClause.SourceProperties, create.Name.Span);
        var valueFormat = DefaultValueFormat is null ? null : SqlFormat.Parse(DefaultValueFormat, with.Span);
        var declared = Define(create, text, with, SqlTopicRules.NameOf(with, null), (null, valueFormat));
        var columns = new List<SqlSourceColumn>();
        var types = new SqlTypeExpander(catalog, limits);
        foreach (var column in create.Columns)
        {
            SqlColumnRules.Add(columns, column, declared.IsTable, types);
        }

        declared = WithWrappers(declared with { Columns = [.. columns], Window = with.Window(), IsReadOnly = create.IsSource });
        var existing = await describeTopic(declared.Topic, cancellation).ConfigureAwait(false);
        if (existing is null && with.Text("PARTITIONS") is null)
        {
            var topics = ListTopics is null ? [] : await ListTopics(cancellation).ConfigureAwait(false);
            throw new SqlException(
                $"Topic '{declared.Topic}' does not exist.{SqlSuggestions.DidYouMean(declared.Topic, topics)} "
                + "To create it, add PARTITIONS to the WITH clause.",
                with.SpanOf("KAFKA_TOPIC"));
        }

        if (SampleTopic is not null && SqlSampledColumns.AppliesTo(declared))
        {
            var sample = existing is null ? null : await SampleTopic(existing, cancellation).ConfigureAwait(false);
            declared = SqlSampledColumns.Apply(declared, sample, with);
            columns.AddRange(declared.Columns);
        }

        var keysToRegister = await InferAsync(declared.KeyPart, columns, with.Span, cancellation).ConfigureAwait(false);
        var valuesToRegister = await InferAsync(declared.ValuePart, columns, with.Span, cancellation).ConfigureAwait(false);
        if (columns is [])
        {
            throw new SqlException($"Columns cannot be inferred from {declared.ValueFormat.Name}. List them after the name.", with.Span);
        }

        var source = columns.Count == declared.Columns.Count ? declared : KeysFirst(declared with { Columns = columns });
        SqlColumnRules.Check(source, with);
        if (ReplacedBy(create) is { } old)
        {
            changes.CheckRedefinable(old, with.Span);
            SqlReplacementRules.Check(old, source, with.Span);
        }

        return new(SqlCatalogChanges.IdOf(create.Kind, create.Name, "create"), $"{create.Kind} created")
        {
            Source = source,
            Query = source is { IsTable: true, IsReadOnly: true } ? new(NewId($"CST_{source.Name}"), text, Materialize(source)) : null,
            TopicToCreate = SqlTopicRules.Plan(source, with, existing),
            SchemasToRegister = source.IsReadOnly ? [] : [.. keysToRegister, .. valuesToRegister],
        };
    }

    private SqlSource Define(CreateStatement create, string text, SqlWithClause with, string topic, (SqlFormat? Key, SqlFormat? Value) from)
    {
        var keyFormat = with.Format(isKey: true, from.Key ?? SqlFormat.Parse(DefaultKeyFormat, with.Span));
        return new(create.Name.Value, create.Kind == SqlSourceKind.Table, topic, [], keyFormat, with.Format(isKey: false, from.Value))
        {
            TimestampColumn = with.TimestampColumn,
            TimestampFormat = with.Text("TIMESTAMP_FORMAT"),
            Text = text,
        };
    }

    /// <summary>Adds the registered columns of a part that declares none. Returns the part if its subject is new.</summary>
    private async Task<SqlRecordPart[]> InferAsync(
        SqlRecordPart part, List<SqlSourceColumn> columns, SqlSpan span, CancellationToken cancellation)
    {
        if (!part.Format.UsesRegistry)
        {
            return [];
        }

        var (role, side) = part.IsKey ? (SqlColumnRole.Key, "key") : (SqlColumnRole.Value, "value");
        var fields = await SqlSchemas.InferAsync(part.Topic, part.IsKey, part.Format, Registry, span, cancellation).ConfigureAwait(false);
        if (part.Columns is not [])
        {
            return part.Format.SchemaId is not null
                ? throw new SqlException($"The schema id defines the {side} columns. Remove the id or the columns.", span)
                : fields is null ? [part] : [];
        }

        if (fields is null && (!part.IsKey || part.Format.SchemaId is not null))
        {
            throw new SqlException($"The registry has no schema for '{part.Topic}-{side}'. Register one, or list the columns.", span);
        }

        foreach (var field in fields ?? [])
        {
            SqlColumnRules.Add(columns, new(field.Name, field.Type, role), span);
        }

        return [];
    }

    private SqlQueryPlan Materialize(SqlSource table)
    {
        var items = table.Columns.Select(static column => new SelectExpression(new SqlColumnReference(null, column.Name), null));
        var query = new SelectStatement([.. items], new(new(table.Name), null));
        var scope = new SqlQueryScope(query, SqlCatalog.Empty.Apply(new("", "") { Source = table }), limits);
        return new SqlQueryAnalyzer(query, scope, isPersistent: false).Plan([]) with { Store = SqlQueryAnalyzer.ResultStore };
    }

    private async Task<SqlCommand> CreateAsync(CreateAsSelectStatement create, string text, CancellationToken cancellation)
    {
        var with = new SqlWithClause(create.Properties, SqlWithClause.SinkProperties, create.Name.Span);
        var running = catalog.CreatorOf(create.Name.Value);
        var isLegacy = running is { Plan.IsLegacy: true };
        var plan = await AnalyzeAsync(create.Query, isPersistent: true, cancellation, isLegacy).ConfigureAwait(false);
        var (first, old) = (plan.Inputs[0].Source, ReplacedBy(create));
        var gainsKey = first.KeyFormat.Kind == SqlFormatKind.None && plan.Outputs[0].KeyIndex is not null;
        var topic = SqlTopicRules.NameOf(with, old?.Topic ?? create.Name.Value);
        var keyFormat = plan.PartitionBy is [] ? old?.KeyFormat ?? new(SqlFormatKind.None) : gainsKey ? null : first.KeyFormat;
        var sink = WithWrappers(Define(create, text, with, topic, (keyFormat, first.ValueFormat)) with
        {
            Columns = plan.Columns,
            Window = SqlSinkRules.WindowOf(plan),
        });
        plan = SqlSinkRules.Attach(plan, sink, with.Span);
        SqlColumnRules.Check(sink, with);
        if (old is not null)
        {
            SqlReplacementRules.Check(old, sink, with.Span);
            SqlReplacementRules.Check(running?.Plan ?? plan, plan, with.Span);
        }

        var existing = await describeTopic(topic, cancellation).ConfigureAwait(false);
        var template = await TopicOfAsync(first, create.Query.From.Span, cancellation).ConfigureAwait(false);
        var id = running?.Id ?? NewId($"{(sink.IsTable ? "CTAS" : "CSAS")}_{sink.Name}");
        return new(SqlCatalogChanges.IdOf(create.Kind, create.Name, "create"), $"Created query with ID {id}")
        {
            Source = sink,
            Query = new(id, text, plan),
            TopicToCreate = SqlTopicRules.Plan(sink, with, existing, template, plan.Aggregation?.Window),
            SchemasToRegister = sink.KeyPart.Columns is [] ? [sink.ValuePart] : [sink.KeyPart, sink.ValuePart],
        };
    }

    private async Task<SqlCommand> InsertAsync(InsertSelectStatement insert, string text, CancellationToken cancellation)
    {
        var with = new SqlWithClause(insert.Properties, ["QUERY_ID"], insert.Target.Span);
        var sink = catalog.GetSource(insert.Target.Value, with.Span);
        if (sink.IsTable)
        {
            throw new SqlException($"A query can insert only into a stream, but {sink.Name} is a table.", with.Span);
        }

        var id = with.Text("QUERY_ID")?.ToUpperInvariant() ?? NewId("INSERTQUERY");
        if (id is "" or "ALL" or { Length: > MaxIdLength } || !id.All(IsIdCharacter) || catalog.Queries.ContainsKey(id))
        {
            throw with.Invalid("QUERY_ID", $"must be an unused name of up to {MaxIdLength} letters, digits and underscores");
        }

        await TopicOfAsync(sink, with.Span, cancellation).ConfigureAwait(false);
        var plan = await AnalyzeAsync(insert.Query, isPersistent: true, cancellation).ConfigureAwait(false);
        return new(SqlCatalogChanges.IdOf(SqlSourceKind.Stream, insert.Target, "create"), $"Created query with ID {id}")
        {
            Query = new(id, text, SqlSinkRules.Attach(plan, KeysFirst(sink), with.Span)) { IsInsert = true },
        };
    }

    private async Task<SqlQueryPlan> AnalyzeAsync(
        SelectStatement query, bool isPersistent, CancellationToken cancellation, bool isLegacy = false)
    {
        var scope = new SqlQueryScope(query, catalog, limits) { Functions = Functions, IsLegacy = isLegacy };
        var partitionCounts = new List<int>();
        foreach (var input in scope.Sources)
        {
            partitionCounts.Add((await TopicOfAsync(input.Source, input.Span, cancellation).ConfigureAwait(false)).Partitions);
        }

        return new SqlQueryAnalyzer(query, scope, isPersistent).Plan(partitionCounts);
    }

    private async Task<SqlTopicSpec> TopicOfAsync(SqlSource source, SqlSpan span, CancellationToken cancellation) =>
        await describeTopic(source.Topic, cancellation).ConfigureAwait(false)
        ?? throw new SqlException($"Topic '{source.Topic}' of {source.Name} no longer exists. Create it, or drop {source.Name}.", span);

    private string NewId(string prefix)
    {
        var id = string.Concat(prefix.Take(MaxIdLength).Select(static c => IsIdCharacter(c) ? char.ToUpperInvariant(c) : '_'));
        do
        {
            id += $"_{catalog.Revision}";
        }
        while (catalog.Queries.ContainsKey(id));
        return id;
    }
}
