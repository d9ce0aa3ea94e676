using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Sql.Commands;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Engine.Topologies;
using ActorBroker.Sql.Queries;
using ActorBroker.Streams;

namespace ActorBroker.Sql.Pull;

/// <summary>
/// Reads a table's store from any node. A node that runs the table's query asks the owners of the partitions; any other
/// node asks such a node. Rows travel as stored bytes, and the node that received the pull query decodes them.
/// </summary>
internal sealed class SqlTableRouter(SqlQueryEnvironment environment, SqlQueryHost host)
{
    public const string Path = "/internal/table-page";

    private const int FirstPageRows = 16;
    private const int MaxPageRows = 250;
    private const int PageBytes = 1 << 20;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly ConditionalWeakTable<SqlQueryPlan, SqlTopology> topologies = [];

    public ServiceRoute Route => SqlPeers.JsonRoute<TablePageRequest, TablePage>(Path, request => ServeAsync(request, default));

    public async IAsyncEnumerable<object?[]> ReadAsync(
        SqlPersistentQuery query, SqlTableLookup lookup, SqlQueryMemory memory, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (lookup.WindowStarts.IsEmpty)
        {
            yield break;
        }

        var topology = topologies.GetValue(
            query.Plan, plan => SqlTopology.Build(plan, new(environment.Limits) { Functions = environment.Functions }));
        var table = topology.Table!;
        var store = (StoreDefinition<SqlKey, object?[]>)topology.Topology.Stores[table.StoreName];
        var all = new RowQuery { Limit = FirstPageRows };
        all = store.Kind == StateStoreKind.KeyValue ? all : all with { FromMs = lookup.WindowStarts.Min, ToMs = lookup.WindowStarts.Max };
        var reads = lookup.Keys is null || table.HasWindowedKeys
            ? [all]
            : lookup.Keys.Select(key => all with { Key = store.KeySerde.Serialize(new SqlKey(key)) });
        foreach (var read in reads)
        {
            for (TablePageRequest? next = new(query.Id, table.StoreName, read, table.IsRoutable, null); next is not null;)
            {
                var (rows, after, _) = await ReadPageAsync(next, cancellation);
                var bytes = rows.Sum(static row => (long)row.Position.Length + row.Key.Length + row.Value.Length);
                memory.Resize(bytes);
                if (after is not null)
                {
                    var limit = (int)Math.Clamp(PageBytes * rows.Count / (bytes + 1), 1, MaxPageRows);
                    next = next with { Query = read with { Limit = limit } };
                }

                // Unless the query partitioned the keys itself, a producer may have used another hash, as librdkafka does.
                var mayBeElsewhere = rows.Count == 0 && next is { IsRoutable: true, After: null, Query.Key: not null }
                    && query.Plan.Aggregation is not { Repartitions: true };
                next = mayBeElsewhere ? next with { IsRoutable = false } : after is null ? null : next with { After = after };
                foreach (var row in rows.Select(stored => table.ToRow(Decode(store, stored))).OfType<object?[]>())
                {
                    yield return row;
                }

                memory.Resize(-bytes);
            }
        }
    }

    private static QueryEntry<SqlKey, object?[]> Decode(StoreDefinition<SqlKey, object?[]> store, QueriedRow row) =>
        new(store.KeySerde.Deserialize(row.Key), store.ValueSerde.Deserialize(row.Value), row.TimestampMs)
        {
            StartMs = row.StartMs,
            EndMs = row.EndMs,
            Partition = row.Partition,
        };

    /// <summary>Retries while the query starts, restores its state or moves.</summary>
    private async Task<TablePage> ReadPageAsync(TablePageRequest request, CancellationToken cancellation)
    {
        var deadlineMs = environment.Time.NowMs() + environment.Options.RequestTimeoutMs;
        for (var attempt = 0; ; attempt++)
        {
            var page = host.Find(request.QueryId) is null && await FindNodesAsync(request.QueryId, cancellation) is [_, ..] nodes
                ? await CallAsync(nodes[attempt % nodes.Count], request, cancellation)
                : await ServeAsync(request, cancellation);
            if (page.Problem is null)
            {
                return page;
            }

            if (environment.Time.NowMs() >= deadlineMs || !environment.Log.State.Catalog.Queries.ContainsKey(request.QueryId))
            {
                throw new ServiceException(
                    503, "TABLE_UNAVAILABLE", $"The table is unavailable. {page.Problem} See EXPLAIN {request.QueryId}.");
            }

            await Task.Delay(RetryInterval, environment.Time, cancellation);
        }
    }

    /// <summary>Returns no nodes while the group's coordinator is unavailable, so that the request's own timeout applies.</summary>
    private async ValueTask<IReadOnlyList<int>> FindNodesAsync(string queryId, CancellationToken cancellation)
    {
        using var timeout = environment.Time.Timeout(SqlPeers.TimeoutMs, cancellation);
        try
        {
            return await host.FindNodesAsync(queryId, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return [];
        }
    }

    private async Task<TablePage> ServeAsync(TablePageRequest request, CancellationToken cancellation)
    {
        var id = request.QueryId;
        if (host.Find(id) is not { Application: { } application } instance)
        {
            return new([], null, "Its query is not running.");
        }

        // An isolated or paused node does not know that its partitions have moved.
        if (environment.Context.Options.Cluster.IsClustered && !await instance.ConfirmOwnershipAsync(application).WaitAsync(cancellation))
        {
            return new([], null, $"Node {environment.Context.NodeId} cannot confirm that its copy is current.");
        }

        application.RemoteQuery ??= async (peer, store, query, token) =>
            await CallAsync(SqlQueryHost.NodeOf(peer), new(id, store, query, false, null), token) switch
            {
                { Problem: { } problem } => throw new StoreQueryException(StoreQueryFailure.OwnerUnavailable, problem),
                var page => page.Rows,
            };
        try
        {
            var (router, query) = (new StoreQueryRouter(application, request.Store), request.Query);
            if (query.Partition is not null)
            {
                return new(router.ReadLocal(query, cancellation), null, null);
            }

            int? partition = request.IsRoutable && query.Key is { } key ? Murmur2.PartitionOf(key, router.CountPartitions()) : null;
            var (rows, next) = await router.ReadPageAsync(query with { Partition = partition }, request.After, cancellation);
            return new(rows, next, null);
        }
        catch (StoreQueryException error)
        {
            return new([], null, error.Message);
        }
    }

    private async Task<TablePage> CallAsync(int node, TablePageRequest request, CancellationToken cancellation) =>
        await SqlPeers.TryCallAsync<TablePage>(environment.Context, node, Path, request, cancellation)
        ?? new([], null, $"Node {node} does not respond.");

    /// <param name="Query">If it names a partition, the receiver reads its own copy and never forwards.</param>
    private sealed record TablePageRequest(string QueryId, string Store, RowQuery Query, bool IsRoutable, StoreCursor? After);

    private sealed record TablePage(List<QueriedRow> Rows, StoreCursor? Next, string? Problem);
}
