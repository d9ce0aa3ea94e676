using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Tests;

/// <summary>Runs a plan on several partitions, and restores its stores from their changelogs after each record.</summary>
internal static class PlanRun
{
    public const int Partitions = 5;

    /// <param name="input">Records as <c>topic:key:value</c>, one second apart. An empty value is a tombstone.</param>
    /// <returns>The sink's records as <c>key:value</c>, or the pushed rows, with a minus sign before each tombstone.</returns>
    public static string Of(SqlQueryPlan plan, string input, SqlLimits? limits = null) =>
        Of(plan, input, new SqlTopologyOptions(limits ?? SqlLimits.Default));

    public static string Of(SqlQueryPlan plan, string input, SqlTopologyOptions given)
    {
        var rows = new List<string>();
        var options = given with
        {
            OnRow = (row, isTombstone) => rows.Add((isTombstone ? "-" : "") + string.Join(',', row)),
        };
        using var driver = new TopologyTestDriver(SqlTopology.Build(plan, options).Topology, new() { Partitions = Partitions });
        var text = StreamSerdes.String;
        foreach (var (second, parts) in input.Split(' ').Select(record => record.Split(':')).Index())
        {
            driver.Write(parts[0], parts[1], parts[2] is "" ? null : parts[2], second * 1000, text, text);
            driver.Restart();
            if (plan.Sink is { } sink)
            {
                var written = driver.Read(sink.Topic, SqlKeySerdes.ForTopic(sink, null), text);
                rows.AddRange(written.Select(record => $"{record.Key?[0]}:{record.Value}"));
            }
        }

        return string.Join(' ', rows);
    }
}
