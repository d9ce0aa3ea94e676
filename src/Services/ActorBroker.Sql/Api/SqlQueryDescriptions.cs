using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Planning;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Queries;
using ActorBroker.Sql.Runtime;

namespace ActorBroker.Sql.Api;

/// <summary>Executes SHOW QUERIES and EXPLAIN.</summary>
internal sealed class SqlQueryDescriptions(SqlApiSession session)
{
    private readonly SqlServer server = session.Server;

    public static object Summarize(SqlQueryStatus status, SqlCatalog catalog)
    {
        SqlSource[] sinks = catalog.Queries.GetValueOrDefault(status.Id)?.Plan.Sink is { } found ? [found] : [];
        return new
        {
            id = status.Id,
            queryString = status.Text,
            sinks = sinks.Select(static sink => sink.Name),
            sinkKafkaTopics = sinks.Select(static sink => sink.Topic),
            queryType = TypeOf(status),
            state = status.State,
            statusCount = status.Nodes.Values.DefaultIfEmpty(status.State).CountBy(static state => state).ToDictionary(),
            principal = status.Principal,
            lag = status.Lag,
            failedRecords = status.FailedRecords,
            stateBytes = status.StateBytes,
            nodes = status.Nodes.Keys.Order(),
            queryErrors = ErrorsOf(status),
        };
    }

    public async Task<SqlEntity> ListAsync(bool extended)
    {
        var statuses = await session.ListQueriesAsync();
        return extended
            ? new("query_descriptions", new { queryDescriptions = statuses.Select(DescribeRunning) })
            : new("queries", new { queries = statuses.Select(status => Summarize(status, server.Catalog)) });
    }

    public async Task<SqlEntity> ExplainAsync(SqlName id)
    {
        var statuses = await session.ListQueriesAsync();
        var status = statuses.FirstOrDefault(one => one.Id.Equals(id.Value, StringComparison.OrdinalIgnoreCase)) ?? throw new SqlException(
            $"The query {id} does not exist.{SqlSuggestions.DidYouMean(id.Value, statuses.Select(static one => one.Id))}", id.Span);
        return new("queryDescription", new { queryDescription = DescribeRunning(status) });
    }

    public async Task<SqlEntity> ExplainAsync(SqlStatement statement)
    {
        var text = SqlFormatter.Format(statement);
        var isPersistent = !server.IsTransient(statement);
        if (statement is CreateSourceStatement { Columns: [] })
        {
            session.Request.ApplyConsoleRestrictions("Inferring columns", changes: false, returnsRecords: true);
        }

        var outline = statement switch
        {
            SelectStatement select => await OutlineAsync(select, text),
            StandardStatement standard =>
                await OutlineAsync(standard with { Target = null }, text) with { Sink = standard.Target?.Written },
            InsertSelectStatement insert when !isPersistent => await OutlineAsync(insert.Query, text) with { Sink = insert.Target.Written },
            InsertSelectStatement or CreateStatement
                when (await server.PlanAsync(session.Caller, statement, text, session.Properties, session.Cancellation)).Query is { } query
                => OutlineOf(query.Plan),
            _ => throw new SqlException("This statement starts no query, so it has no plan to explain.", statement.Span),
        };
        var planned = new SqlQueryStatus { Id = "", Text = text, IsPersistent = isPersistent, Properties = session.Properties };
        return new("queryDescription", new { queryDescription = Describe(planned, outline) });
    }

    private static string TypeOf(SqlQueryStatus status) => status.IsPersistent ? "PERSISTENT" : "PUSH";

    private static IEnumerable<object> ErrorsOf(SqlQueryStatus status) => status.Errors.Select(static error =>
        new { timestamp = error.Timestamp, errorMessage = error.Message, type = error.IsUserError ? "USER" : "SYSTEM" });

    private static object Describe(SqlQueryStatus status, PlanOutline outline) => new
    {
        id = status.Id,
        statementText = status.Text,
        windowType = outline.Window?.Kind.ToString().ToUpperInvariant(),
        fields = outline.Columns.Select(SqlColumnJson.Column),
        sources = outline.Sources,
        sinks = new[] { outline.Sink }.OfType<string>(),
        topology = outline.Topology,
        engine = outline.Engine,
        executionPlan = outline.Steps,
        overriddenProperties = status.Properties,
        ksqlHostQueryStatus = status.Nodes.ToDictionary(static node => $"node-{node.Key}:0", static node => node.Value),
        queryType = outline.IsPull ? "PULL" : TypeOf(status),
        state = status.Id == "" ? null : status.State,
        queryErrors = ErrorsOf(status),
        consumerGroupId = status.ApplicationId,
        lag = status.Lag,
    };

    private object DescribeRunning(SqlQueryStatus status) =>
        Describe(status, server.Catalog.Queries.TryGetValue(status.Id, out var query) ? OutlineOf(query.Plan) : new([], [], ""));

    private PlanOutline OutlineOf(SqlQueryPlan plan)
    {
        return new(plan.Columns, plan.Sources.Select(static source => source.Name), SqlPlanText.Describe(plan))
        {
            Sink = plan.Sink?.Name, Window = plan.Sink?.Window, Topology = DescribeTopology(plan),
        };
    }

    private string DescribeTopology(SqlQueryPlan plan)
    {
        try
        {
            return SqlTopology.Build(plan, new(server.Limits)
            {
                Registry = server.RegistryOf(session.Caller), Functions = server.Functions, OnRow = static (_, _) => { },
            }).Topology.Describe();
        }
        catch (SqlException error)
        {
            // A query whose function is missing must still be listed with its errors.
            return error.Message;
        }
    }

    /// <summary>Opens the query without reading it. That can sample records, so the console's masks apply.</summary>
    private async Task<PlanOutline> OutlineAsync(SqlStatement select, string text)
    {
        session.Admit(select);
        await using var query = await session.OpenQueryAsync(select, text);
        var result = query.Result;
        if (result.Plan is { } plan)
        {
            return OutlineOf(plan);
        }

        var from = (select as SelectStatement)?.From.Name ?? new("");
        var name = server.Catalog.Sources.GetValueOrDefault(from.Value)?.Name ?? from.Written;
        return new(result.Columns, result.StandardPlan?.Sources ?? [name], await result.ExplainAsync(name, query.Closed))
        {
            IsPull = result.Kind == SqlQueryKind.Pull,
            Engine = result.Engine,
        };
    }

    private sealed record PlanOutline(IReadOnlyList<SqlSourceColumn> Columns, IEnumerable<string> Sources, string Steps)
    {
        public string? Sink { get; init; }

        public SqlKeyWindow? Window { get; init; }

        public string Topology { get; init; } = "";

        public bool IsPull { get; init; }

        public string Engine { get; init; } = SqlQueryResult.BuiltInEngine;
    }
}
