using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>A member of the replica set <c>rs</c> on a free port of 127.0.0.1 and 127.0.0.2. The caller initiates the set.</summary>
public sealed class MongoDbServer(params string[] options) : ForegroundServer("Waiting for connections")
{
    public int Port { get; } = FreePorts.One();

    protected override Task<ProcessStartInfo> PrepareAsync()
    {
        var servers = Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers";
        string[] arguments =
        [
            "--dbpath", Folder, "--bind_ip", "127.0.0.1,127.0.0.2", "--port", $"{Port}", "--nounixsocket", "--replSet", "rs",
            "--wiredTigerCacheSizeGB", "0.25", "--setParameter", "diagnosticDataCollectionEnabled=false", .. options,
        ];
        return Task.FromResult(new ProcessStartInfo(Path.Combine(servers, "mongodb", "bin", "mongod"), arguments));
    }
}
