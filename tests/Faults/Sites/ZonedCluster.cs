namespace ActorBroker.FaultHarness;

/// <summary>A secured cluster of five nodes in three zones, with a voter in each zone. Nodes and clients know each other by name.</summary>
internal sealed class ZonedCluster(Run run)
    : SecuredCluster(run.Work, run.SecureConfig, NameServer.NodeName, 5, ["broker.rack=zone-{zone}"])
{
    private const int Zones = 3;

    public NameServer Names { get; } = new();

    public override IEnumerable<int> Voters => Nodes.Ids.Take(Zones);

    [Site("zones")]
    public static ISite CreateZoned(Run run) => new ZonedCluster(run);

    public int[] ZoneOf(int id) => [.. Nodes.Ids.Where(other => other % Zones == id % Zones)];

    protected override void CreateNetwork()
    {
        base.CreateNetwork();
        Names.Start(run.Work);
        Nodes.StartOptions.AddRange(["--voters", $"{Zones}"]);
    }
}
