using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using ActorBroker.Model.Services;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Queries;

/// <summary>
/// Places persistent queries on the workers. A query has a unit for each partition of its largest source, and a worker
/// runs one instance of the query for as long as it holds any of those units. This class is thread-safe.
/// </summary>
internal sealed class SqlQueryHost(SqlQueryEnvironment environment)
{
    public const string SettlePath = "/internal/settle";

    /// <summary>Workers balance each prefix separately, so all queries must share one.</summary>
    private const string UnitPrefix = "query/";

    private const string HostPrefix = "node-";

    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SettlePoll = TimeSpan.FromMilliseconds(10);

    private readonly HashSet<(string Query, string Unit)> units = [];
    private readonly ConcurrentDictionary<string, SqlQueryInstance> instances = [];
    private readonly ConcurrentDictionary<string, IReadOnlyList<int>> locations = [];

    public IEnumerable<SqlQueryInstance> Instances => instances.Select(static entry => entry.Value);

    /// <summary>Returns the id of the node that runs the instance with an endpoint, or -1.</summary>
    public static int NodeOf(DnsEndPoint endpoint) => endpoint.Host.StartsWith(HostPrefix, StringComparison.Ordinal)
        && int.TryParse(endpoint.Host.AsSpan(HostPrefix.Length), CultureInfo.InvariantCulture, out var node) ? node : -1;

    /// <summary>Returns this node's instance of a query, if it has one.</summary>
    public SqlQueryInstance? Find(string queryId) => instances.GetValueOrDefault(queryId) is { Application: not null } found ? found : null;

    /// <summary>Returns the nodes that ran a query within the last second.</summary>
    public async ValueTask<IReadOnlyList<int>> FindNodesAsync(string queryId, CancellationToken cancellation)
    {
        if (locations.GetValueOrDefault(queryId) is [_, ..] known)
        {
            return known;
        }

        var endpoints = await environment.Groups.ListEndpointsAsync(environment.ApplicationIdOf(queryId), cancellation);
        return locations[queryId] = [.. endpoints.Select(NodeOf).Distinct().Where(environment.Context.Node.IsLive)];
    }

    /// <summary>Waits until this node has applied a command and stopped the plans that it ends. Returns false after a timeout.</summary>
    public async Task<bool> SettleAsync(long offset)
    {
        using var timeout = new CancellationTokenSource(SqlQueryInstance.ShutdownTimeout, environment.Time);
        await environment.Log.ReachAsync(offset, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!timeout.IsCancellationRequested && Instances.Any(static instance => instance.IsOutdated))
        {
            await Task.Delay(SettlePoll, environment.Time, CancellationToken.None);
        }

        return !timeout.IsCancellationRequested;
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        var log = environment.Log;
        await log.Topic.WhenLoadedAsync(stopping);
        await using var local = new LocalWorkGroup(KindOf(RunInstanceAsync));
        await using var placed = environment.Context.Node.JoinWorkers(KindOf((unit, moved) => HoldAsync(local, unit, moved)));
        for (List<string>? listed = null; ;)
        {
            var changed = log.Topic.Changed.Next;
            var wanted = ListUnits(log.State);
            if (listed?.SequenceEqual(wanted) != true)
            {
                placed.Set(listed = wanted);
            }

            await Task.WhenAny(changed, Task.Delay(RefreshInterval, environment.Time, stopping)).Unwrap();
            locations.Clear();
        }
    }

    private List<string> ListUnits(SqlLogState state) =>
    [
        .. from query in state.Catalog.Queries.Values
           let partitions = query.Plan.Sources.Max(source => environment.Context.FindTopic(source.Topic)?.PartitionCount) ?? 1
           let standbys = state.Deployments[query.Id].Properties.GetValueOrDefault(SqlProperties.Standbys)
           let copies = int.TryParse(standbys, CultureInfo.InvariantCulture, out var count) ? count + 1 : 1
           from slot in Enumerable.Range(0, Math.Min(partitions * copies, environment.Options.MaxWorkersPerQuery))
           select $"{UnitPrefix}{query.Id}/{slot}",
    ];

    private async Task HoldAsync(LocalWorkGroup local, string unit, CancellationToken moved)
    {
        var id = unit[UnitPrefix.Length..unit.LastIndexOf('/')];
        lock (units)
        {
            units.Add((id, unit));
            local.Start(id);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, environment.Time, moved).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task stopped;
        lock (units)
        {
            units.Remove((id, unit));
            stopped = units.Any(held => held.Query == id) ? Task.CompletedTask : local.StopAsync(id);
        }

        await stopped;
    }

    private async Task RunInstanceAsync(string id, CancellationToken stopping)
    {
        var instance = instances[id] = new(environment, id, new(HostPrefix + environment.Context.NodeId, 1), CheckMemory);
        try
        {
            await instance.RunAsync(stopping);
        }
        finally
        {
            instances.TryRemove(KeyValuePair.Create(id, instance));
        }
    }

    private void CheckMemory(SqlQueryInstance grown)
    {
        environment.Limits.QueryMemory.Check(grown.MemoryBytes, "The query's state on this worker");

        // A query within its equal share is not the cause, and continues.
        var budget = new SqlLimit("sql.state-budget", environment.Options.StateBudgetBytes, "bytes");
        if (grown.MemoryBytes * instances.Count > budget.Value)
        {
            budget.Check(Instances.Sum(static instance => instance.MemoryBytes), "The state of all queries on this worker");
        }
    }

    private WorkKind KindOf(Func<string, CancellationToken, Task> run) =>
        SupervisedWork.Create(SqlPeers.ServiceName, run, ReportFailure, environment.Time);

    private void ReportFailure(string unit, Exception error) =>
        SqlServiceTrace.OperationFailed(environment.Logger, $"run query {unit}", error.Message);
}
