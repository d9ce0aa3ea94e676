using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Three nodes whose tiered storage is a real object store, behind the proxy in <c>store_proxy.py</c>.
/// </summary>
/// <param name="kind">
/// "s3" for SeaweedFS, or "azure" for Azurite. tests/Suites/Connectors/install installs both.
/// </param>
internal sealed class TieredCluster(string work, string kind) : ProcessCluster(work, null, Credentials.Anonymous, Credentials.Anonymous)
{
    public const int MetricsPort = 9404;

    private readonly string work = work;
    private Process? store;

    /// <summary>Gets the settings with which a node uses the store.</summary>
    public string[] Settings { get; private set; } = [];

    [Site("tiered")]
    public static ISite Create(Run run, string kind) => new TieredCluster(run.Work, kind);

    public override async Task StartAsync(string program)
    {
        Network.Create();
        var directory = Directory.CreateDirectory(Path.Combine(work, "store")).FullName;
        string[] arguments = ["-B", "tests/Faults/Sites/store_proxy.py", kind, directory, BridgeNetwork.ClientAddress];
        store = Process.Start(new ProcessStartInfo("python3", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true });
        Settings =
        [
            .. CallStore("settings")!.AsArray().GetValues<string>(), "tiering.task-interval=300ms", "tiering.delete-grace=15s",
            "tiering.request-timeout=10s", "tiering.chunk-size=262144", "tiering.cache-size=8388608", "log.retention.check.interval.ms=300",
        ];
        var metrics = $"metrics.listener={BridgeNetwork.NodeAddress}:{MetricsPort}";
        await Nodes.StartAsync(program, [.. Settings, "min.insync.replicas=2", metrics]);
    }

    /// <summary>Runs a command of <c>store_proxy.py</c>, and returns its result.</summary>
    /// <exception cref="IOException">The command has failed.</exception>
    public JsonNode? CallStore(params object[] command)
    {
        store!.StandardInput.WriteLine(JsonSerializer.Serialize(command));
        return JsonNode.Parse(store.StandardOutput.ReadLine() ?? throw new IOException($"The store has failed to run '{command[0]}'."));
    }

    public List<string> ListObjects() => [.. CallStore("list")!.AsArray().GetValues<string>()];
}
