namespace ActorBroker.Guarantees;

/// <summary>Flows that share a cluster, so that one event meets all of them. A flow's failure does not affect the others.</summary>
internal sealed class Scene(IReadOnlyList<Flow> flows, Random random) : IAsyncDisposable
{
    private readonly DirectoryInfo files = Directory.CreateTempSubdirectory("guarantees-");
    private readonly List<Site> sites = [];

    /// <summary>Gets or sets the cluster that the applications use.</summary>
    public Site Site { get; set; } = null!;

    public IReadOnlyList<Flow> Flows => flows;

    public Random Random => random;

    public NodeLog Log { get; } = new();

    /// <summary>Gets or sets whether a position can have lost its meaning, so that a reader may stop and say why.</summary>
    public bool AllowsStops { get; set; }

    /// <summary>Gets or sets whether an event has removed records that the readers had already received.</summary>
    public bool HasDeletedRecords { get; set; }

    /// <summary>Gets or sets whether the flows have moved to a copy, whose positions can be older than the original's.</summary>
    public bool HasSwitched { get; set; }

    public string PathOf(string name) => Path.Combine(files.FullName, name);

    public TestNode PickNode() => Site.Kafka.Nodes[random.Next(Site.Kafka.Nodes.Count)];

    public TestNode NodeAfter(TestNode node) => Site.Kafka.Nodes[node.Id % Site.Kafka.Nodes.Count];

    /// <summary>Starts a cluster, on which every flow then delivers its first messages and stores its position.</summary>
    public async Task StartAsync(int nodes)
    {
        foreach (var flow in flows)
        {
            flow.Join(this);
        }

        Site = await AddSiteAsync(nodes);
        Site.Entry = PickNode();
        await StepAsync("start", flow => flow.StartAsync());
    }

    public async Task<Site> AddSiteAsync(int nodes)
    {
        sites.Add(await Site.StartAsync(nodes, options => options.Config("connect.allowed-paths", files.FullName).Loggers = Log));
        return sites[^1];
    }

    /// <summary>Runs a step concurrently for the flows that have neither stalled nor stopped.</summary>
    public Task StepAsync(string name, Func<Flow, Task> step)
    {
        Log.Trace($"STEP {name}");
        return Task.WhenAll(flows.Where(flow => flow is { Stall: null, StopReason: null }).Select(async flow =>
        {
            try
            {
                await Task.Run(() => step(flow));
                Log.Trace($"{flow.Name}: done");
            }
            catch (Exception error)
            {
                flow.Stall = $"{name}: {error.Message}";
                Log.Trace($"{flow.Name}: FAILED {error}");
            }
        }));
    }

    /// <summary>Pauses the readers, and gives the selected flows a backlog.</summary>
    public Task HoldAsync(Func<Flow, bool>? hasBacklog = null) => StepAsync("pause", async flow =>
    {
        await flow.PauseAsync();
        await flow.SendAsync(hasBacklog?.Invoke(flow) == false ? 0 : Flow.Burst);
    });

    /// <summary>Writes past the positions that the readers have stored, resumes them, and waits for every message.</summary>
    public Task SettleAsync() => StepAsync("settle", async flow =>
    {
        await flow.SendAsync(2 * Flow.Burst);
        await flow.ResumeAsync();
        await flow.DrainAsync();
    });

    /// <summary>Runs an action while every flow sends and receives. Errors of the clients are expected.</summary>
    public async Task UnderLoadAsync(string name, Func<Task> action)
    {
        using var stop = new CancellationTokenSource();
        var load = StepAsync(name, flow => flow.WorkAsync(stop.Token));
        try
        {
            await action();
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }
    }

    /// <summary>Writes the log to a new temporary file, with the histories next to it, and returns its path.</summary>
    public string SaveLog()
    {
        var path = Path.Combine(Path.GetTempPath(), $"{files.Name}.log");
        File.WriteAllLines(path, Log.Lines);
        foreach (var flow in flows)
        {
            flow.Recorder.History.Save(Path.ChangeExtension(path, $"{flow.Name}.jsonl"));
        }

        return path;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(flows.Select(flow => flow.DisconnectAsync()));
        await Task.WhenAll(sites.Select(site => site.DisposeAsync().AsTask()));
        files.Delete(recursive: true);
    }
}
