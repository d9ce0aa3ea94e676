using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Planning;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Functions;
using ActorBroker.Sql.Language.Syntax;

namespace ActorBroker.Sql.Tests;

/// <summary>A catalog with two streams and two tables. Every command passes through its stored form.</summary>
internal sealed class PlannedCatalog
{
    private readonly Dictionary<string, SqlTopicSpec> topics = [];
    private readonly FormatTestRegistry registry = new();

    public PlannedCatalog() => Execute($"""
        CREATE STREAM a (id STRING KEY, tag STRING, n INT) {With("a")};
        CREATE STREAM b (id STRING KEY, m INT) {With("b")};
        CREATE TABLE t (id STRING PRIMARY KEY, tag STRING, x INT) {With("t")};
        CREATE TABLE u (id STRING PRIMARY KEY, y INT) {With("u", ", KEY_FORMAT='JSON'")};
        """);

    public SqlCatalog Catalog { get; private set; } = SqlCatalog.Empty;

    public SqlFunctionRegistry Functions { get; init; } = SqlFunctionRegistry.Default;

    private SqlPlanner Planner =>
        new(Catalog, SqlLimits.Default, (topic, _) => Task.FromResult(topics.GetValueOrDefault(topic)))
        {
            Registry = registry,
            Functions = Functions,
            ListTopics = _ => Task.FromResult<IEnumerable<string>>(topics.Keys),
        };

    public static string With(string topic, string more = "") =>
        $"WITH (KAFKA_TOPIC='{topic}', PARTITIONS={PlanRun.Partitions}, VALUE_FORMAT='DELIMITED'{more})";

    /// <summary>Runs a script and returns its last command.</summary>
    public SqlCommand Execute(string script) => SqlParser.ParseScript(script).Select(Execute).ToList()[^1];

    public void Apply(SqlCommand command) => Catalog = Catalog.Apply(command);

    public SqlQueryPlan Push(string query) =>
        Planner.PlanPushAsync((SelectStatement)SqlParser.ParseStatement(query), default).GetAwaiter().GetResult();

    private SqlCommand Execute(SqlStatement statement)
    {
        var command = SqlCommand.FromJson(Planner.PlanAsync(statement, statement.Text, default).GetAwaiter().GetResult().ToJson());
        if (command.TopicToCreate is { } topic)
        {
            topics[topic.Name] = topic;
        }

        Catalog = Catalog.Apply(command);
        return command;
    }
}
