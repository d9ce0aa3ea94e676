using MongoDB.Bson;
using MongoDB.Driver;
using MongoDB.Driver.Core.Clusters;

namespace ActorBroker.Connectors.MongoDb.Client;

/// <summary>A client with dedicated connections.</summary>
internal sealed class MongoConnection(MongoClientSettings settings) : IDisposable
{
    public MongoClient Client { get; } = new(settings);

    /// <summary>Gets whether the servers are routers. It is known after the first request.</summary>
    public bool IsSharded => Client.Cluster.Description.Type is ClusterType.Sharded or ClusterType.LoadBalanced;

    public async Task<BsonDocument> RunAdminAsync(string command, CancellationToken cancellationToken) => await Client.GetDatabase("admin")
        .RunCommandAsync<BsonDocument>(new BsonDocument(command, 1), ReadPreference.PrimaryPreferred, cancellationToken);

    /// <summary>Returns the cluster time of the server's last write.</summary>
    public async Task<long> GetOperationTimeAsync(CancellationToken cancellationToken) =>
        (await RunAdminAsync("ping", cancellationToken)).GetValue("operationTime", null) is BsonTimestamp time ? time.Value : 0;

    public void Dispose()
    {
        // Disposing of a client leaves its connections and monitors running.
        var cluster = Client.Cluster;
        Client.Dispose();
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(cluster);
    }
}
