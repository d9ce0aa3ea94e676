using System.Collections.Concurrent;
using ActorBroker.Configuration;
using ActorBroker.Model.Services;
using ActorBroker.Node;

namespace ActorBroker.Tests.Workers;

/// <summary>Nodes in this process whose units only record where they run. Node 1 is the broker, and is not a worker.</summary>
internal sealed class WorkerCluster : IAsyncDisposable
{
    public const string Topic = "work";

    private const string Kind = "test";

    private readonly string directory = Directory.CreateTempSubdirectory("workers-").FullName;
    private readonly int voterPort = FreePorts.One();

    public Dictionary<int, BrokerNode> Nodes { get; } = [];

    public Dictionary<int, IWorkGroup> Groups { get; } = [];

    /// <summary>Gets the runs in progress, each with a unique key.</summary>
    public ConcurrentDictionary<Guid, (string Unit, int Node)> Runs { get; } = new();

    /// <summary>Gets the units that started while they were still running elsewhere.</summary>
    public ConcurrentQueue<string> Overlaps { get; } = new();

    public async Task StartAsync(int id, TimeProvider? clock = null)
    {
        var file = Path.Combine(directory, $"{id}.conf");
        await File.WriteAllTextAsync(file, $$"""
            {{await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "hocon", "cluster.conf"))}}
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            akka.cluster.failure-detector.acceptable-heartbeat-pause = 30s
            """);
        string[] role = id == 1
            ? ["node.broker-is-worker=false", "listeners=INSIDE://127.0.0.1:0", "listener.security.protocol.map=INSIDE:PLAINTEXT"]
            : ["process.roles=worker", $"cluster.listener=127.0.0.1:{FreePorts.One()}"];
        string[] common =
        [
            $"node.id={id}", $"log.dirs={Path.Combine(directory, $"{id}")}", $"controller.quorum.voters=1@127.0.0.1:{voterPort}",
            $"cluster.links.listener=127.0.0.1:{FreePorts.One()}", "cluster.cookie=a-cookie-for-worker-tests",
        ];
        var options = OptionsLoader.Load(new SettingSources { ConfigFile = file, Sets = [.. role, .. common] }).Options;
        Nodes[id] = await BrokerNode.StartAsync(options, new NodeEnvironment
        {
            Clocks = new(TimeProvider.System, clock ?? TimeProvider.System),
            WorkTopics = new Dictionary<string, string> { [Kind] = Topic },
            AcceptServiceChannel = channel => _ = IdentifyAsync(channel, id),
        });
        await Nodes[id].Ready.WaitAsync(Eventually.Deadline);
    }

    public void Join(int id, IEnumerable<string> units)
    {
        Groups[id] = Nodes[id].Workers.Join(new WorkKind(Kind, (unit, stop) => RunAsync(unit, id, stop), static (_, _) => { }));
        Groups[id].Set(units);
    }

    /// <summary>Waits until these workers each run the given number of distinct units, and returns the runs.</summary>
    public async Task<Guid[]> WhenEachRunsAsync(int count, params int[] workers)
    {
        KeyValuePair<Guid, (string Unit, int Node)>[] runs = [];
        await Eventually.Holds(
            () => (runs = Runs.ToArray()).Length == count * workers.Length
                && runs.DistinctBy(static run => run.Value.Unit).Count() == runs.Length
                && workers.All(id => runs.Count(run => run.Value.Node == id) == count),
            $"{count} units on each of {string.Join(", ", workers)}",
            () => string.Join(", ", Runs.Values));
        return [.. runs.Select(static run => run.Key)];
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Values.Select(static node => node.AbandonAsync(closesLogs: false)));
        Directory.Delete(directory, recursive: true);
    }

    private static async Task IdentifyAsync(Stream channel, int id)
    {
        await using (channel)
        {
            await channel.WriteAsync(new[] { (byte)id });
        }
    }

    private async Task RunAsync(string unit, int node, CancellationToken stop)
    {
        if (Runs.Values.Any(other => other.Unit == unit))
        {
            Overlaps.Enqueue(unit);
        }

        var run = Guid.NewGuid();
        Runs[run] = (unit, node);
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(100, CancellationToken.None); // A real task flushes, and its successor must wait for that.
        Runs.TryRemove(run, out _);
    }
}
