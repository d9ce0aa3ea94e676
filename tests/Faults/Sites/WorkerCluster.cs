using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.FaultHarness;

/// <summary>Three brokers and some dedicated workers on loopback. Sources are exactly-once, and new topics have two partitions.</summary>
internal sealed class WorkerCluster(Run run, int workerCount) : ISite, IDisposable
{
    private const int Port = 9092;

    private static readonly string[] Settings =
    [
        "node.broker-is-worker=false", "default.replication.factor=3", "min.insync.replicas=2", "num.partitions=2",
        "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "connect.offset-partitions=2",
        "connect.status-partitions=2", "connect.exactly-once-sources=true",
    ];

    private readonly HttpClient http = new();

    public Nodes Nodes { get; } = new(Path.Combine(run.Work, "cluster"), 3, Port);

    /// <summary>Gets the running workers' ids, with the oldest member first. That one hosts the shard coordinator.</summary>
    public List<int> Workers { get; } = [];

    [Site("workers")]
    public static ISite Create(Run run, int count) => new WorkerCluster(run, count);

    public async Task StartAsync(string program)
    {
        await Nodes.StartAsync(program, [Nodes.HttpSetting, .. Settings]);
        foreach (var id in Enumerable.Range(Nodes.Count + 1, workerCount))
        {
            Nodes.Add(id, program,
            [
                "node.roles=worker", $"cluster.listener={Nodes.ClusterEndPointOf(id)}",
                $"cluster.links.listener=127.0.0.1:{Port + 200 + id}", $"metrics.listener={HealthAddressOf(id).Authority}", .. Settings,
            ]);
            await AwaitWorkerAsync(id);
        }
    }

    /// <summary>Starts nodes again, and waits until the workers among them are ready.</summary>
    public async Task RestartAsync(int[] ids)
    {
        Nodes.Restart(ids);
        foreach (var id in ids.Where(id => id > Nodes.Count))
        {
            await AwaitWorkerAsync(id);
        }
    }

    /// <summary>Calls Connect's REST API on a running broker.</summary>
    public async Task<JsonNode?> CallAsync(HttpMethod method, string path)
    {
        var broker = Nodes.Ids.First(id => Nodes.ProcessOf(id).IsAlive);
        using var request = new HttpRequestMessage(method, new Uri(Nodes.HttpAddressOf(broker), $"/connect/{path}"));
        using var response = (await http.SendAsync(request)).EnsureSuccessStatusCode();
        return method == HttpMethod.Get ? await response.Content.ReadFromJsonAsync<JsonNode>() : null;
    }

    /// <summary>Returns the state and the worker of every task.</summary>
    public async Task<List<(string State, string? Worker)>> ListTasksAsync() =>
    [
        .. (await CallAsync(HttpMethod.Get, "connectors?expand=status"))!.AsObject()
            .SelectMany(static connector => connector.Value!["status"]!["tasks"]!.AsArray())
            .Select(static task => ((string)task!["state"]!, (string?)task["worker_id"])),
    ];

    /// <summary>The events wait for the tasks, and the next fault may meet a broker that is still catching up.</summary>
    public Task AwaitHealthyAsync(IReadOnlyList<int> ids) => Task.CompletedTask;

    public void Dispose() => http.Dispose();

    private static Uri HealthAddressOf(int id) => new($"http://127.0.0.1:{Port + 400 + id}/health/ready");

    private async Task AwaitWorkerAsync(int id)
    {
        await Retry.UntilDoneAsync($"worker {id} is ready", () => http.GetStringAsync(HealthAddressOf(id)));
        Workers.Add(id);
    }
}
