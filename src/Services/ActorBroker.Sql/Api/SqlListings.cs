using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Api;

/// <summary>Executes SHOW and DESCRIBE FUNCTION. Lists omit what the caller may not describe.</summary>
internal sealed class SqlListings(SqlApiSession session)
{
    public static SqlEntity ListFunctions(SqlFunctionRegistry registry) => new("function_names", new
    {
        functions = registry.All.Select(static function =>
            new { name = function.Name, type = KindOf(function), category = function.Category.ToUpperInvariant() }),
    });

    public static SqlEntity DescribeFunction(SqlFunctionRegistry registry, SqlName name)
    {
        var function = registry.Find(name.Value.ToUpperInvariant()) ?? throw new SqlException(
            $"Unknown function {name}.{SqlSuggestions.DidYouMean(name.Value, registry.All.Select(static known => known.Name))}", name.Span);
        return new("describe_function", new
        {
            name = function.Name,
            description = function.Description,
            author = function.Origin?.Author ?? "ActorBroker",
            version = function.Origin?.Version ?? "",
            path = function.Origin?.File ?? "internal",
            type = KindOf(function),
            functions = function.Overloads.Select(overload => new
            {
                arguments = overload.Parameters.Select(static parameter =>
                    new { name = parameter.Name, type = parameter.TypeName, description = "", isVariadic = parameter.IsVariadic }),
                argumentTypes = overload.Parameters.Select(static parameter => parameter.TypeName),
                returnType = overload.ReturnTypeName,
                description = function.Description,
            }),
        });
    }

    public async Task<SqlEntity> ShowAsync(ShowStatement show) => show.Target switch
    {
        ShowTarget.Streams or ShowTarget.Tables when show.Extended =>
            await new SqlDescriptions(session).DescribeAllAsync(show.Target == ShowTarget.Tables, extended: true),
        ShowTarget.Streams => new("streams", new { streams = Sources(tables: false) }),
        ShowTarget.Tables => new("tables", new { tables = Sources(tables: true) }),
        ShowTarget.Queries => await new SqlQueryDescriptions(session).ListAsync(show.Extended),
        ShowTarget.Topics or ShowTarget.AllTopics => await TopicsAsync(show.Target == ShowTarget.AllTopics, show.Extended),
        ShowTarget.Functions => ListFunctions(session.Server.Functions),
        ShowTarget.Types => new("type_list", new
        {
            types = session.Server.Catalog.Types.ToDictionary(static type => type.Key, static type => SqlColumnJson.Schema(type.Value)),
        }),
        ShowTarget.Properties => Properties(),
        ShowTarget.Variables => new("variables", new
        {
            variables = session.Variables.Select(static variable => new { name = variable.Key, value = variable.Value }),
        }),
        _ => await new SqlConnectorStatements(session).ShowAsync(show.Target),
    };

    public async Task<object> CompletionsAsync()
    {
        var topics = await session.Caller.Admin.ListTopicsAsync(cancellation: session.Cancellation);
        return new
        {
            keywords = SqlKeywords.All,
            functions = session.Server.Functions.All.Select(static function => function.Name),
            topics = topics.Select(static topic => topic.Name).Where(name => !IsHidden(name)).Order(StringComparer.Ordinal),
            sources = session.VisibleSources.Select(static source => new
            {
                name = source.Name,
                type = source.Kind,
                topic = source.Topic,
                columns = source.Columns.Select(static column => new { name = column.Name, type = column.Type.ToString() }),
            }),
        };
    }

    private static string KindOf(SqlFunction function) => function.Kind.ToString().ToUpperInvariant();

    private static object Summarize(SqlSource source) => new
    {
        type = source.Kind,
        name = source.Name,
        topic = source.Topic,
        keyFormat = source.KeyFormat.Name,
        valueFormat = source.ValueFormat.Name,
        isWindowed = source.Window is not null,
    };

    /// <summary>Like ksqlDB, the lists include the processing log, which is meant to be queried.</summary>
    private bool IsHidden(string topic) => topic.StartsWith("_confluent", StringComparison.Ordinal)
        || (session.Server.Context.Inventory.IsInternal(topic) && topic != session.Server.Options.ProcessingLogTopic);

    private IEnumerable<object> Sources(bool tables) => session.VisibleSources.Where(source => source.IsTable == tables).Select(Summarize);

    private async Task<SqlEntity> TopicsAsync(bool all, bool extended)
    {
        var admin = session.Caller.Admin;
        var topics = (await admin.ListTopicsAsync(all, session.Cancellation))
            .Where(topic => all || !IsHidden(topic.Name))
            .OrderBy(static topic => topic.Name, StringComparer.Ordinal)
            .Select(static topic => new { name = topic.Name, replicaInfo = topic.Partitions.Select(static one => one.Replicas.Count) });
        if (!extended)
        {
            return new("kafka_topics", new { topics });
        }

        var consumers = (
            from surveyed in await admin.Survey.GroupsAsync(cancellation: session.Cancellation)
            from member in surveyed.Description.Members
            from topic in member.Assignment.Select(static partition => partition.Topic).Distinct()
            select (Topic: topic, surveyed.Description.GroupId)).ToLookup(static one => one.Topic, static one => one.GroupId);
        return new("kafka_topics_extended", new
        {
            topics = topics.Select(topic => new
            {
                topic.name,
                topic.replicaInfo,
                consumerCount = consumers[topic.name].Count(),
                consumerGroupCount = consumers[topic.name].Distinct().Count(),
            }),
        });
    }

    private SqlEntity Properties()
    {
        var effective = session.Server.EffectiveProperties(session.Properties);
        return new("properties", new
        {
            properties = effective
                .Select(static one => new { name = one.Key, scope = "KSQL", value = one.Value, editable = true, level = "QUERY" })
                .Append(new
                {
                    name = "ksql.service.id", scope = "KSQL", value = session.Server.Options.ServiceId, editable = false, level = "SERVER",
                })
                .OrderBy(static property => property.name, StringComparer.Ordinal),
            overwrittenProperties = session.Properties.Keys,
            defaultProperties = effective.Keys.Except(session.Properties.Keys).Order(StringComparer.Ordinal),
        });
    }
}
