using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A pipeline of tests/Suites/Connectors/pipelines, with its databases and their own clients, in <c>pipeline_host.py</c>. A message is
/// a change that has passed through the whole pipeline. The pipeline's comparisons and <c>connectors verify</c> judge the data.
/// </summary>
internal sealed class PipelineWorkload(Run run, WorkerCluster cluster, string pipeline, string length) : Workload(pipeline), IDisposable
{
    private readonly SemaphoreSlim turn = new(1);
    private Process? host;
    private int checks;
    private volatile bool isAudited;

    public int TaskCount { get; private set; }

    public List<string> Connectors { get; private set; } = [];

    /// <summary>Gets the names of the pipeline's own faults, such as a killed database.</summary>
    public List<string> Faults { get; private set; } = [];

    public override string? Summary => $"{checks} comparisons";

    protected override Promise Promise => new() { HasReceivers = false };

    /// <param name="length">"short", or "long" for sinks that commit less often.</param>
    [Workloads("pipeline")]
    public static Workload[] Create(Run run, WorkerCluster cluster, string name, string length = "short") =>
        [new PipelineWorkload(run, cluster, name, length)];

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => [0];

    public override async Task CreateAsync()
    {
        var nodes = cluster.Nodes;
        string[] arguments =
        [
            "-B", "tests/Faults/Workloads/Connect/pipeline_host.py", Name, Path.Combine(run.Work, "pipeline"), length,
            .. nodes.Ids.Select(id => $"{nodes.EndPointOf(id).Port}:{nodes.HttpAddressOf(id).Port}"),
        ];
        host = Process.Start(new ProcessStartInfo("/usr/bin/python3", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["ACTORBROKER"] = run.Program },
        });
        var started = (await CallAsync("start"))!;
        TaskCount = (int)started["tasks"]!;
        Connectors = [.. started["connectors"]!.AsArray().GetValues<string>()];
        Faults = [.. started["faults"]!.AsArray().GetValues<string>()];
    }

    public override Task RunAsync(CancellationToken stop) => SuperviseAsync("probe", async () =>
    {
        if (!isAudited)
        {
            var id = History.Send(lane: 0);
            await CallAsync("wait-for-flow");
            History.Acknowledge(id);
        }
    }, TimeSpan.FromMilliseconds(300), stop);

    public override async Task CheckAsync(bool isFinal)
    {
        isAudited = true;
        foreach (var (check, problems) in (await CallAsync("check"))!.AsObject())
        {
            checks++;
            History.ExpectNone(problems!.AsArray(), $"problems with '{check}'");
        }

        host!.StandardInput.Close();
        await host.WaitForExitAsync();
    }

    /// <summary>Runs a command of <c>pipeline_host.py</c>, and returns its result.</summary>
    public async Task<JsonNode?> CallAsync(params string[] command)
    {
        await turn.WaitAsync();
        try
        {
            await host!.StandardInput.WriteLineAsync(JsonSerializer.Serialize(command));
            var response = JsonNode.Parse(await host.StandardOutput.ReadLineAsync() ?? throw new IOException("The pipeline has exited."))!;
            return response["anomaly"] is { } anomaly ? throw new AnomalyException($"{anomaly}")
                : response["stall"] is { } stall ? throw new TimeoutException($"{stall}")
                : response["result"];
        }
        finally
        {
            turn.Release();
        }
    }

    public void Dispose()
    {
        host?.Dispose();
        turn.Dispose();
    }
}
