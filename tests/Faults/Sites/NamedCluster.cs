namespace ActorBroker.FaultHarness;

/// <summary>A plain cluster whose nodes and clients know each other only by name.</summary>
internal sealed class NamedCluster(string work)
    : ProcessCluster(work, null, Credentials.Anonymous, Credentials.Anonymous, NameServer.NodeName)
{
    private readonly string work = work;

    public NameServer Names { get; } = new();

    [Site("named")]
    public static ISite Create(Run run) => new NamedCluster(run.Work);

    public override Task StartAsync(string program)
    {
        Network.Create();
        Names.Start(work);
        return Nodes.StartAsync(program);
    }
}
