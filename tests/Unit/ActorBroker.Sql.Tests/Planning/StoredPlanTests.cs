using System.Runtime.CompilerServices;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;

namespace ActorBroker.Sql.Tests;

/// <summary>The fixtures hold commands with semantics 1 and 2. Never regenerate them: running clusters have such plans.</summary>
public sealed class StoredPlanTests
{
    [Theory]
    [InlineData(0, "a:k:p,1 a:j:p,2", "p:1 p:3", "a | Group-repartition Result")]
    [InlineData(1, "t:k:p,1 t:k:p,2", "p:1 p:2", "Group-input t | Group-repartition Result")]
    [InlineData(2, "t:p:,1 a:k:p,2", "p:2,1", "a | Join1-left-repartition Join1-right t")]
    [InlineData(3, "b:k:1 a:k:,2", "k:2,1", "Join1-left-shared-join-store Join1-outer-other-join-store Join1-this-join-store a b")]
    [InlineData(
        4,
        "u:\"p\":1 t:k:p,2",
        "k:2,1",
        "Join1-left Join1-subscription-response-topic Result t | "
        + "Join1-right Join1-subscription-registration-topic Join1-subscription-store u")]
    public void A_version_1_plan_keeps_its_stores_topics_and_results(int line, string input, string output, string layout)
    {
        var plan = SqlCommand.FromJson(Fixture()[line]).Query!.Plan;
        Assert.Equal(layout, LayoutOf(plan));
        Assert.Equal(output, PlanRun.Of(plan, input));
    }

    [Theory]
    [InlineData(0, "a:k:1970-01-03x,7 a:k:bad,7", "k:,\"\"\"v\"\"\" k:,\"\"\"v\"\"\"", "k:2,v k:7,v")]
    [InlineData(1, "a:k:p,1 b:k:2", "k:k,1", "k:k,1")]
    [InlineData(2, "a:k:p,1 a:k:", "k:p :", "k:p k:")]
    [InlineData(3, "a:k:p,1", ":k,1", ":k,1")]
    public void A_plan_keeps_the_results_of_its_semantics(int line, string input, string first, string second)
    {
        Assert.Equal(first, PlanRun.Of(SqlCommand.FromJson(Fixture()[5 + line]).Query!.Plan, input));
        Assert.Equal(second, PlanRun.Of(SqlCommand.FromJson(Fixture("plans-v2.jsonl")[line]).Query!.Plan, input));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public void Replacing_an_old_query_keeps_its_key_formats_and_semantics(int line)
    {
        var (catalog, old) = (new PlannedCatalog(), SqlCommand.FromJson(Fixture()[line]));
        catalog.Apply(old);

        var next = catalog.Execute(old.Query!.Text.Replace("CREATE", "CREATE OR REPLACE", StringComparison.Ordinal));

        Assert.True(next.Query!.Plan.IsLegacy);
        Assert.Equal(old.Source!.Columns, next.Source!.Columns);
        Assert.Equal(old.Source.KeyFormat, next.Source.KeyFormat);
    }

    [Fact]
    public void A_plan_with_later_semantics_does_not_run()
    {
        var plan = SqlCommand.FromJson(Fixture()[0]).Query!.Plan with { Semantics = SqlQueryPlan.CurrentSemantics + 1 };
        Assert.Contains("Upgrade", Assert.Throws<SqlException>(() => LayoutOf(plan)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"version":2,"id":[]}""", "Upgrade")]
    [InlineData("""{"version":1,"id":"a","message":"","source":{}}""", "damaged")]
    [InlineData("""{"version":1,"id":"a","message":"","type":"ARRAY<"}""", "damaged")]
    [InlineData("null", "damaged")]
    public void An_unreadable_command_is_reported(string json, string cause) =>
        Assert.Contains(cause, Assert.Throws<FormatException>(() => SqlCommand.FromJson(json)).Message, StringComparison.Ordinal);

    /// <summary>Returns the input topics and stores of each subtopology.</summary>
    internal static string LayoutOf(SqlQueryPlan plan) => string.Join(
        " | ",
        from part in SqlTopology.Build(plan, new(SqlLimits.Default)).Topology.Subtopologies
        let names = part.SourceTopics.Select(topic => topic.Name).Concat(part.Stores.Select(store => store.Name))
        select string.Join(' ', names.Order(StringComparer.Ordinal)));

    private static string[] Fixture(string name = "plans-v1.jsonl", [CallerFilePath] string source = "") =>
        File.ReadAllLines(Path.Combine(Path.GetDirectoryName(source)!, name));
}
