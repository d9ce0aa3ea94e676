using ActorBroker.Harness.Servers;
using MongoDB.Driver;

namespace ActorBroker.Connectors.Tests.MongoDb;

/// <summary>A config server, the shards <c>low</c> and <c>high</c> with one member each, and a router.</summary>
[CollectionDefinition(nameof(ShardedMongo))]
public sealed class ShardedMongo : ICollectionFixture<ShardedMongo>, IAsyncLifetime
{
    private readonly MongoDbServer[] servers = [Member("config", "--configsvr"), Member("low", "--shardsvr"), Member("high", "--shardsvr")];
    private readonly MongoDbRouter router;

    public ShardedMongo()
    {
        router = new(servers[0]);
        Cluster = new Routed(router);
    }

    public MongoDeployment Cluster { get; }

    public async Task InitializeAsync()
    {
        await Task.WhenAll(servers.Select(static async server =>
        {
            await server.RestartAsync();
            var members = $"[{{_id: 0, host: '127.0.0.1:{server.Port}'}}]";
            await RunAsync(server, $"{{replSetInitiate: {{_id: '{server.ReplicaSet}', members: {members}}}}}");
        }));
        await router.RestartAsync();
        foreach (var shard in servers[1..])
        {
            await RunAsync($"{{addShard: '{shard.ReplicaSet}/127.0.0.1:{shard.Port}'}}");
        }

        await RunAsync("{balancerStop: 1}");
    }

    public async Task DisposeAsync()
    {
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(Cluster.Client.Cluster);
        await router.DisposeAsync();
        foreach (var server in servers)
        {
            await server.DisposeAsync();
        }
    }

    /// <summary>Creates the collection <c>c</c> in a new database. Keys from 50 are on the high shard, and the others on the low.</summary>
    public async Task ShardAsync(string database, string key = "r")
    {
        await RunAsync($"{{enableSharding: '{database}', primaryShard: 'low'}}");
        await RunAsync($"{{shardCollection: '{database}.c', key: {{'{key}': 1}}}}");
        await RunAsync($"{{split: '{database}.c', middle: {{'{key}': 50}}}}");
        await RunAsync($"{{moveChunk: '{database}.c', find: {{'{key}': 50}}, to: 'high'}}");
    }

    /// <summary>Makes the low shard wait before it commits a transaction, until the returned function is called.</summary>
    public async Task<Func<Task>> HoldLowCommitsAsync()
    {
        await RunAsync(servers[1], "{configureFailPoint: 'hangBeforeCommitingTxn', mode: 'alwaysOn'}");
        return () => RunAsync(servers[1], "{configureFailPoint: 'hangBeforeCommitingTxn', mode: 'off'}");
    }

    /// <summary>Makes the low shard discard its past states, until the returned function is called.</summary>
    public async Task<Func<Task>> DiscardLowHistoryAsync()
    {
        await RunAsync(servers[1], "{setParameter: 1, minSnapshotHistoryWindowInSeconds: 0}");
        return () => RunAsync(servers[1], "{setParameter: 1, minSnapshotHistoryWindowInSeconds: 300}");
    }

    // The router holds an event back until every member has written something later, by default for up to ten seconds.
    private static MongoDbServer Member(string name, string role) =>
        new(role, "--setParameter", "periodicNoopIntervalSecs=1", "--setParameter", "enableTestCommands=1") { ReplicaSet = name };

    private static async Task RunAsync(MongoDbServer server, string command)
    {
        var client = new MongoClient($"mongodb://127.0.0.1:{server.Port}/?directConnection=true");
        await MongoReplicaSet.RunAsync(client, "admin", command);
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(client.Cluster);
    }

    private Task RunAsync(string command) => MongoReplicaSet.RunAsync(Cluster.Client, "admin", command);

    private sealed class Routed(MongoDbRouter router) : MongoDeployment($"mongodb://127.0.0.1:{router.Port}/?retryWrites=true");
}
