using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>The mongos of a sharded cluster, on a free port. It is ready only after the config server's set is initiated.</summary>
public sealed class MongoDbRouter(MongoDbServer config) : ForegroundServer("Waiting for connections")
{
    public int Port { get; } = FreePorts.One();

    protected override Task<ProcessStartInfo> PrepareAsync() =>
        Task.FromResult(MongoDbServer.Command("mongos", Port, "--configdb", $"{config.ReplicaSet}/127.0.0.1:{config.Port}"));
}
