namespace ActorBroker.FaultHarness;

/// <summary>Drops the packets between nodes and their peers.</summary>
/// <param name="direction">Which packets are lost, as the nodes see it: in, out or both.</param>
internal sealed class Cut(BridgeNetwork network, int[] nodes, int[] peers, string direction = "both")
{
    private readonly List<(int From, int To)> routes = direction switch
    {
        "in" => [.. Routes(peers, nodes)],
        "out" => [.. Routes(nodes, peers)],
        "both" => [.. Routes(nodes, peers), .. Routes(peers, nodes)],
        _ => throw new ArgumentException($"'{direction}' is not a direction. Use in, out or both."),
    };

    public void Start() => network.Cut(routes);

    public void Heal() => network.Heal(routes);

    private static IEnumerable<(int, int)> Routes(int[] senders, int[] receivers) => senders.SelectMany(_ => receivers, ValueTuple.Create);
}
