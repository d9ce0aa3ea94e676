using System.Diagnostics.Metrics;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Queries;

namespace ActorBroker.Sql.Runtime;

/// <summary>The metrics of the queries on one node. docs/operations/sql.md lists them.</summary>
internal static class SqlServiceMetrics
{
    public static void Declare(SqlQueryEnvironment environment, SqlQueryHost host, SqlTransientQueries transients)
    {
        var meter = environment.Context.Meters.Create(SqlServiceTrace.Category);
        meter.CreateObservableGauge(
            "actorbroker.sql.query.status",
            () => host.Instances.Select(static query => new Measurement<int>(1, IdOf(query), Label("status", query.State))),
            description: "1 for the current state of each persistent query on this worker");
        meter.CreateObservableGauge(
            "actorbroker.sql.query.state.bytes", ForEachQuery(static query => query.StateBytes),
            description: "The size of a query's state on this worker");
        meter.CreateObservableCounter(
            "actorbroker.sql.query.failed.records", ForEachQuery(static query => query.FailedRecords),
            description: "Skipped records and failed expressions");
        meter.CreateObservableCounter(
            "actorbroker.sql.query.restarts", ForEachQuery(static query => query.Restarts),
            description: "Restarts of a query after a failure");
        meter.CreateObservableGauge(
            "actorbroker.sql.transient.queries",
            () => Enum.GetValues<SqlTransientKind>().Select(kind => new Measurement<int>(transients.Count(kind), Label("kind", $"{kind}"))),
            description: "Running push queries, scans and pull queries");
        meter.CreateObservableCounter(
            "actorbroker.sql.processing.log.dropped", () => environment.ProcessingLog.Dropped,
            description: "Entries that were not written to the processing log");
        meter.CreateObservableGauge(
            "actorbroker.sql.commands.skipped", () => environment.Log.State.Skipped,
            description: "Records of the command topic that this node cannot read");

        Func<IEnumerable<Measurement<long>>> ForEachQuery(Func<SqlQueryInstance, long> read) =>
            () => host.Instances.Select(query => new Measurement<long>(read(query), IdOf(query)));
    }

    private static KeyValuePair<string, object?> IdOf(SqlQueryInstance query) => new("query", query.Id);

    private static KeyValuePair<string, object?> Label(string name, string value) => new(name, value.ToLowerInvariant());
}
