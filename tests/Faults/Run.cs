using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>One run of a row: its options, and the site and workloads on which its events act.</summary>
internal sealed class Run
{
    private readonly Options options;

    /// <exception cref="ArgumentException">An option or a word of the row is not valid.</exception>
    public Run(string[] arguments)
    {
        options = new(
            arguments, "row", "work", "logs", "program", "earlier", "config", "seed", "timeout", "launcher", "events", "node-tls");
        Row = Scenario.Find(options.Text("row", ""));
        if (options.Text("events", "") is { Length: > 0 } events)
        {
            Row = Row with { Events = [.. events.Split(' ', StringSplitOptions.RemoveEmptyEntries).SelectMany(Scenario.Expand)] };
        }

        Seed = options.Number("seed", Random.Shared.Next(100_000));
        Random = new(Seed);
        Report = new(Row.Name);
        Site = Catalog.Bind<SiteAttribute, ISite>(Row.Site, this)();
        Workloads = [.. Row.Workloads.SelectMany(word => Catalog.Bind<WorkloadsAttribute, Workload[]>(word, this)())];
        Steps = new(Site, Workloads, Timeout, Report);
    }

    public Scenario Row { get; }

    public int Seed { get; }

    public Random Random { get; }

    public CheckReport Report { get; }

    public ISite Site { get; }

    public IReadOnlyList<Workload> Workloads { get; }

    public Steps Steps { get; }

    /// <summary>Gets or sets the verdict with which the row passes. A row that provokes a loss shows that its checks can fail.</summary>
    public Verdict Expected { get; set; }

    /// <summary>Gets the directory for the nodes' data, which is deleted after the run.</summary>
    public string Work => options.Text("work", "");

    /// <summary>Gets the directory for the files that explain a failure.</summary>
    public string Logs => options.Text("logs", "");

    /// <summary>Gets the program under test.</summary>
    public string Program => options.Text("program", "");

    /// <summary>Gets the program with which the nodes start: that of the last release in a row that upgrades.</summary>
    public string FirstProgram => options.Text("earlier", Program);

    /// <summary>Gets the secure.conf of the release with which the nodes start.</summary>
    public string SecureConfig => options.Text("config", "");

    /// <summary>Gets a script with the commands of deploy/local-cluster, which may start Apache Kafka instead.</summary>
    public string Launcher => options.Text("launcher", "deploy/local-cluster");

    /// <summary>Gets the time without progress after which a workload has stalled.</summary>
    public TimeSpan Timeout => TimeSpan.FromSeconds(options.Number("timeout", 180));

    /// <summary>Gets the value for <c>cluster.tls.mode</c> on sites that do not set it; empty for the default.</summary>
    public string NodeTlsMode => options.Text("node-tls", "");

    /// <summary>Runs the event that a word names.</summary>
    public Task RunEventAsync(string word) => Catalog.Bind<EventAttribute, Task>(word, this)();
}
