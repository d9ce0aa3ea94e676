using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>
/// Checks that a resume token belongs to the deployment's history. The token of an idle stream is only a time, which a new or a restored
/// replica set accepts too.
/// </summary>
internal sealed class OplogCheck(MongoConnection connection)
{
    /// <summary>A key that signs cluster times is created 90 days before its first use, except for a deployment's first key.</summary>
    private const long KeyLeadSeconds = 80 * TimeSpan.SecondsPerDay;

    private string? checkedServers;

    /// <summary>Gets whether a server has restarted or changed its role. The driver then resumes a stream by itself.</summary>
    public bool IsDue => checkedServers != DescribeServers();

    /// <exception cref="OplogMismatchException">The position is not in this history.</exception>
    public async Task CheckAsync(MongoOffset offset, CancellationToken cancellationToken)
    {
        var status = await connection.RunAdminAsync("ping", cancellationToken);
        var servers = DescribeServers();
        if (MongoOffset.TimeOf(offset.Token) is > 0 and var time)
        {
            var isInOplog = connection.IsSharded ? null : await IsInOplogAsync(time, cancellationToken);
            if (isInOplog == false || (isInOplog is null && PrecedesDeployment(time, status)))
            {
                throw new OplogMismatchException($"The server has no history for {DateTimeOffset.FromUnixTimeSeconds(time >>> 32):u}: "
                    + "its oplog has moved on, or the replica set was replaced or restored.");
            }
        }

        checkedServers = servers;
    }

    // With access control, every response names a signing key, whose id is the cluster time of its creation.
    private static bool PrecedesDeployment(long time, BsonDocument status) =>
        status.GetValue("$clusterTime", null) is BsonDocument clock && clock.GetValue("signature", null) is BsonDocument signature
        && (signature["keyId"].ToInt64() >>> 32) - (time >>> 32) is > 0 and < KeyLeadSeconds;

    private string DescribeServers() =>
        string.Join(' ', connection.Client.Cluster.Description.Servers.Select(static server => server.TopologyVersion));

    /// <returns>Null if the user may not read the oplog, or the service has none.</returns>
    private async Task<bool?> IsInOplogAsync(long time, CancellationToken cancellationToken)
    {
        // A token can be one tick ahead of the last write.
        var oplog = connection.Client.GetDatabase("local").GetCollection<BsonDocument>("oplog.rs")
            .WithReadPreference(ReadPreference.Primary).WithReadConcern(ReadConcern.Local);
        var range = new BsonDocument { { "$gte", new BsonTimestamp(time - 1) }, { "$lte", new BsonTimestamp(time) } };
        try
        {
            return await ExistsAsync(new("ts", range)) ? true : await ExistsAsync([]) ? false : null;
        }
        catch (MongoCommandException error) when (!MongoErrors.IsTransient(error))
        {
            return null;
        }

        Task<bool> ExistsAsync(BsonDocument filter) => oplog.Find(filter).Project(new BsonDocument("ts", 1)).AnyAsync(cancellationToken);
    }
}
