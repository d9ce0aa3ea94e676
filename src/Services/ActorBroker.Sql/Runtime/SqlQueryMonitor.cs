using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Queries;

namespace ActorBroker.Sql.Runtime;

/// <summary>Collects the status of the queries on all nodes.</summary>
internal sealed class SqlQueryMonitor(SqlQueryEnvironment environment, SqlQueryHost host, SqlTransientQueries transients)
{
    public const string StatusPath = "/internal/queries";

    public SqlQueryStatus[] ListLocal() => [.. host.Instances.Select(static instance => instance.Status), .. transients.Statuses];

    public async Task<IReadOnlyList<SqlQueryStatus>> ListAsync(Caller caller, CancellationToken cancellation)
    {
        var reports = await CollectAsync(cancellation);
        var state = environment.Log.State;
        var persistent = await Task.WhenAll(
            from query in state.Catalog.Queries.Values
            let entry = state.Deployments[query.Id]
            where SqlPermissions.CanSee(caller, entry.Principal) || CanRead(caller, query)
            select MergeAsync(caller, query, entry, reports.FindAll(report => report.Id == query.Id), cancellation));
        return [.. persistent, .. reports.Where(report => !report.IsPersistent && SqlPermissions.CanSee(caller, report.Principal))];
    }

    /// <summary>Returns a status for each query on each node that responds.</summary>
    public async Task<List<SqlQueryStatus>> CollectAsync(CancellationToken cancellation)
    {
        var context = environment.Context;
        var nodes = await Task.WhenAll(environment.Peers.Select(async node => (
            Id: node,
            Queries: await SqlPeers.TryCallAsync<SqlQueryStatus[]>(context, node, StatusPath, context.NodeId, cancellation) ?? [])));
        return
        [
            .. from node in nodes.Append((Id: context.NodeId, Queries: ListLocal()))
               from query in node.Queries
               select query with { Nodes = new Dictionary<int, string> { [node.Id] = query.State } },
        ];
    }

    private static bool CanRead(Caller caller, SqlPersistentQuery query) =>
        query.Plan.Sources.All(source => caller.Allows(AclOperation.Read, AclResourceType.Topic, source.Topic));

    private async Task<SqlQueryStatus> MergeAsync(
        Caller caller, SqlPersistentQuery query, SqlLogEntry entry, List<SqlQueryStatus> reports, CancellationToken cancellation)
    {
        // An error can quote a record.
        var showsErrors = caller.Principal == entry.Principal || CanRead(caller, query);
        var errors = reports.SelectMany(static report => report.Errors).OrderBy(static error => error.Timestamp)
            .Select(error => showsErrors ? error : error with { Message = "The message requires Read on the query's source topics." });
        return new()
        {
            Id = query.Id,
            Text = query.Text,
            IsPersistent = true,
            Principal = entry.Principal,
            Properties = entry.Properties,
            ApplicationId = environment.ApplicationIdOf(query.Id),
            State = reports.Exists(static report => report.State == SqlQueryStatus.Failed) ? SqlQueryStatus.Failed
                : query.IsPaused ? SqlQueryStatus.Paused
                : reports.Count == 0 ? SqlQueryStatus.Unresponsive
                : SqlQueryStatus.Running,
            Nodes = reports.SelectMany(static report => report.Nodes).ToDictionary(),
            Errors = [.. errors],
            FailedRecords = reports.Sum(static report => report.FailedRecords),
            StateBytes = reports.Sum(static report => report.StateBytes),
            Lag = await TryReadLagAsync(query, entry, cancellation),
        };
    }

    private async Task<long?> TryReadLagAsync(SqlPersistentQuery query, SqlLogEntry entry, CancellationToken cancellation)
    {
        using var timeout = environment.Time.Timeout(SqlPeers.TimeoutMs, cancellation);
        try
        {
            var topics = query.Plan.Sources.Select(static source => source.Topic)
                .Concat(entry.InternalTopics.Where(static topic => !topic.EndsWith("-changelog", StringComparison.Ordinal)));
            return await environment.Groups.ReadLagAsync(environment.ApplicationIdOf(query.Id), topics, timeout.Token);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
