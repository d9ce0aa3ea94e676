namespace ActorBroker.FaultHarness;

/// <summary>One standalone process on loopback.</summary>
/// <param name="launcher">A script with the commands of deploy/local-cluster, which may start Apache Kafka instead.</param>
internal sealed class SingleNode(string work, string launcher, params string[] settings) : ISite
{
    public Nodes Nodes { get; } = new(Path.Combine(work, "single"), 1, 9092) { Script = launcher };

    public Task StartAsync(string program) => Nodes.StartAsync(program, settings);

    /// <summary>The workloads' progress shows all that a single node has to do.</summary>
    public Task AwaitHealthyAsync(IReadOnlyList<int> ids) => Task.CompletedTask;
}
