namespace ActorBroker.FaultHarness;

/// <summary>A bridge that connects this process to a network namespace for each node. The script <c>run</c> isolates it.</summary>
internal sealed class BridgeNetwork(Nodes nodes)
{
    public const string NodeAddress = "10.77.0.{id}";
    public const string NodeNamespace = "node-{id}";
    public const string ClientAddress = "10.77.0.254";

    /// <summary>No interface has this hardware address, so packets to it are lost without an error.</summary>
    private const string BlackHole = "02:00:00:00:00:01";

    public void Create()
    {
        Ip("link add switch type bridge");
        Ip($"address add {ClientAddress}/24 dev switch");
        Ip("link set switch up");
        foreach (var id in nodes.Ids)
        {
            Ip($"netns add node-{id}");
            Ip($"link add port-{id} type veth peer name eth0 netns node-{id}");
            Ip($"link set port-{id} master switch up");
            Ip(id, $"address add {nodes.HostOf(id)}/24 dev eth0");
            Ip(id, "link set eth0 up");
            Ip(id, "link set lo up");
        }
    }

    /// <summary>Drops all packets between a node and the other nodes. Clients still reach both sides.</summary>
    public void Cut(int id) => Cut(id, nodes.Ids.Except([id]));

    public void Heal(int id) => Heal(id, nodes.Ids.Except([id]));

    public void Cut(int id, IEnumerable<int> peers)
    {
        foreach (var (from, to) in RoutesOf(id, peers))
        {
            Ip(from, $"neighbour replace {nodes.HostOf(to)} dev eth0 lladdr {BlackHole} nud permanent");
        }
    }

    public void Heal(int id, IEnumerable<int> peers)
    {
        foreach (var (from, to) in RoutesOf(id, peers))
        {
            Ip(from, $"neighbour delete {nodes.HostOf(to)} dev eth0");
        }
    }

    private static void Ip(string command) => CommandLine.Execute("ip", command.Split(' '));

    private static void Ip(int id, string command) =>
        CommandLine.Execute("nsenter", [$"--net=/run/netns/node-{id}", "ip", .. command.Split(' ')]);

    private static IEnumerable<(int From, int To)> RoutesOf(int id, IEnumerable<int> peers) =>
        peers.SelectMany(peer => new[] { (id, peer), (peer, id) });
}
