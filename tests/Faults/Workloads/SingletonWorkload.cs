namespace ActorBroker.FaultHarness;

/// <summary>Follows each test node's requests to the singleton, and checks the instances' lifetimes. A lane is a node.</summary>
internal sealed class SingletonWorkload(ActorCluster cluster) : Workload("singleton")
{
    /// <summary>The time in which a node that was replaced during a pause must find out.</summary>
    private static readonly TimeSpan GraceAfterPause = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    protected override Promise Promise => new() { HasReceivers = false };

    [Workloads("singleton")]
    public static Workload[] Create(ActorCluster cluster) => [new SingletonWorkload(cluster)];

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => available;

    public override Task CreateAsync() => Task.CompletedTask;

    public override Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(cluster.Nodes.Ids.Select(id => SuperviseAsync($"node {id}", () => AwaitResponseAsync(id, stop), Interval, stop)));

    public override Task CheckAsync(bool isFinal)
    {
        var events = cluster.ReadEvents();
        var lifetimes = new Lifetimes(events);
        lifetimes.Problems().ForEach(Fail);
        foreach (var isolated in events.Where(static e => e.Kind == "isolated"))
        {
            var later = events.Where(e => e.Node == isolated.Node && e.TimeUs > isolated.TimeUs);
            if (later.FirstOrDefault(static e => e.Kind is "terminated" or "reconnected") is { Kind: "terminated" })
            {
                Fail($"node {isolated.Node} stopped while it was in a minority");
            }
        }

        foreach (var resumed in events.Where(e => e.Kind == "resume" && lifetimes.WasReplacedDuringPause(e)))
        {
            var deadlineUs = resumed.TimeUs + GraceAfterPause.TotalMicroseconds;
            if (!events.Exists(e => e.Incarnation == resumed.Incarnation && e.Kind == "terminated" && e.TimeUs <= deadlineUs))
            {
                throw new TimeoutException($"node {resumed.Node} did not stop within {GraceAfterPause.TotalSeconds} s after its pause");
            }
        }

        return Task.CompletedTask;
    }

    private async Task AwaitResponseAsync(int node, CancellationToken stop)
    {
        var id = History.Send(node);
        var sinceUs = SharedClock.NowUs;
        while (!cluster.ReadEvents(sinceUs).Exists(e => e.Node == node && e.Kind == "answer" && e.AskedUs >= sinceUs))
        {
            await Task.Delay(4 * Interval, stop);
        }

        History.Acknowledge(id);
    }
}
