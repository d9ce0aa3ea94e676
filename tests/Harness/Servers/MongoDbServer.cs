using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>A member of a replica set on a free port of 127.0.0.1 and 127.0.0.2. The caller initiates the set.</summary>
public sealed class MongoDbServer(params string[] options) : ForegroundServer("Waiting for connections")
{
    public int Port { get; } = FreePorts.One();

    public string ReplicaSet { get; init; } = "rs";

    internal static ProcessStartInfo Command(string program, int port, params string[] arguments)
    {
        var servers = Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers";
        return new(Path.Combine(servers, "mongodb", "bin", program),
        [
            "--bind_ip", "127.0.0.1,127.0.0.2", "--port", $"{port}", "--nounixsocket",
            "--setParameter", "diagnosticDataCollectionEnabled=false", .. arguments,
        ]);
    }

    protected override Task<ProcessStartInfo> PrepareAsync() => Task.FromResult(
        Command("mongod", Port, ["--dbpath", Folder, "--replSet", ReplicaSet, "--wiredTigerCacheSizeGB", "0.25", .. options]));
}
