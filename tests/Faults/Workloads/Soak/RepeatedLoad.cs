namespace ActorBroker.FaultHarness;

/// <summary>
/// A short piece of work with new connections, which is repeated. A message is one repetition, acknowledged if it
/// succeeds.
/// </summary>
internal sealed class RepeatedLoad(string name, int pauseSeconds, Func<RepeatedLoad, CancellationToken, Task> work) : Workload(name)
{
    private static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(1);

    /// <summary>Gets a random node. Node 1, which is observed, gets half of the clients.</summary>
    public static int AnyNode => Math.Max(1, Random.Shared.Next(4));

    /// <summary>Gets the action that creates what the work needs.</summary>
    public Func<Task> Create { get; init; } = static () => Task.CompletedTask;

    protected override Promise Promise => new() { HasReceivers = false };

    /// <summary>Fails the current repetition unless a condition holds.</summary>
    public static void Require(bool condition, string reason)
    {
        if (!condition)
        {
            throw new InvalidDataException(reason);
        }
    }

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => [0];

    public override Task CreateAsync() => Create();

    public override Task RunAsync(CancellationToken stop) => SuperviseAsync("client", async () =>
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(MaxDuration);
        var id = History.Send(lane: 0);
        await work(this, deadline.Token).WaitAsync(deadline.Token);
        History.Acknowledge(id);
    }, TimeSpan.FromSeconds(pauseSeconds), stop);
}
