namespace ActorBroker.FaultHarness;

/// <summary>One standalone process on loopback.</summary>
internal sealed class SingleNode(Run run, params string[] settings) : ISite
{
    public Nodes Nodes { get; } = new(Path.Combine(run.Work, "single"), 1, 9092) { Script = run.Launcher };

    [Site("single")]
    public static ISite Create(Run run, string flushMode = "") =>
        new SingleNode(run, flushMode is "" ? [] : [$"topics.defaults.flush.mode={flushMode}"]);

    [Site("single-compacting")]
    public static ISite Compacting(Run run) => new SingleNode(run, "log.segment.bytes=1048576", "log.cleaner.backoff.ms=500");

    [Site("single-two-disks")]
    public static ISite TwoDisks(Run run) => new SingleNode(run, new DirectoryMoves(run.Work).Settings);

    public Task StartAsync(string program) => Nodes.StartAsync(program, settings);

    /// <summary>The workloads' progress shows all that a single node has to do.</summary>
    public Task AwaitHealthyAsync(IReadOnlyList<int> ids) => Task.CompletedTask;
}
