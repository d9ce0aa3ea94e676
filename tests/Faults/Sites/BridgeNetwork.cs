namespace ActorBroker.FaultHarness;

/// <summary>
/// A bridge that connects this process to a network namespace for each node. The script <c>run</c> isolates it. A fault changes the
/// hardware address to which one node sends its packets for another, so clients still reach every node.
/// </summary>
internal sealed class BridgeNetwork(Nodes nodes)
{
    public const string NodeAddress = "10.77.0.{id}";
    public const string NodeNamespace = "node-{id}";
    public const string ClientAddress = "10.77.0.254";

    /// <summary>No interface has this hardware address, so packets to it are lost without an error.</summary>
    private const string BlackHole = "02:00:00:00:00:01";

    private readonly HashSet<(int From, int To)> cuts = [];
    private PacketRelay? relay;

    public static string AddressOf(int id) => NodeAddress.Replace("{id}", $"{id}", StringComparison.Ordinal);

    public void Create()
    {
        Ip("link add switch type bridge");
        Ip($"address add {ClientAddress}/24 dev switch");
        Ip("link set switch up");
        foreach (var id in nodes.Ids)
        {
            AddHost(id);
        }
    }

    public void AddHost(int id)
    {
        Ip($"netns add node-{id}");
        Ip($"link add port-{id} type veth peer name eth0 address {PacketRelay.HardwareAddressOf(id)} netns node-{id}");
        Ip($"link set port-{id} master switch up");
        Ip(id, $"address add {AddressOf(id)}/24 dev eth0");
        Ip(id, "link set eth0 up");
        Ip(id, "link set lo up");
    }

    /// <summary>Drops all packets between a node and the other nodes.</summary>
    public void Cut(int id) => Cut(id, nodes.Ids.Except([id]));

    public void Heal(int id) => Heal(id, nodes.Ids.Except([id]));

    public void Cut(int id, IEnumerable<int> peers) => Change(RoutesOf(id, peers), route => cuts.Add(route));

    public void Heal(int id, IEnumerable<int> peers) => Change(RoutesOf(id, peers), route => cuts.Remove(route));

    /// <summary>Drops the packets of each route, in its direction only.</summary>
    public void Cut(IEnumerable<(int From, int To)> routes) => Change(routes, route => cuts.Add(route));

    public void Heal(IEnumerable<(int From, int To)> routes) => Change(routes, route => cuts.Remove(route));

    /// <summary>Sends all later packets between the nodes through a relay, which can delay and drop them.</summary>
    public PacketRelay Relay()
    {
        if (relay is null)
        {
            Ip($"link add port-relay type veth peer name {PacketRelay.Interface}");
            Ip("link set port-relay master switch up");
            Ip($"link set {PacketRelay.Interface} arp off up");
            relay = new();
            Change(nodes.Ids.SelectMany(id => RoutesOf(id, nodes.Ids.Where(peer => peer > id))), static _ => { });
        }

        return relay;
    }

    private static void Ip(string command) => CommandLine.Execute("ip", command.Split(' '));

    private static void Ip(int id, string command) =>
        CommandLine.Execute("nsenter", [$"--net=/run/netns/node-{id}", "ip", .. command.Split(' ')]);

    private static IEnumerable<(int From, int To)> RoutesOf(int id, IEnumerable<int> peers) =>
        peers.SelectMany(peer => new[] { (id, peer), (peer, id) });

    private void Change(IEnumerable<(int From, int To)> routes, Action<(int, int)> change)
    {
        lock (cuts)
        {
            foreach (var (from, to) in routes)
            {
                change((from, to));
                var next = cuts.Contains((from, to)) ? BlackHole : PacketRelay.HardwareAddressOf(to, isRelayed: relay is not null);
                Ip(from, $"neighbour replace {AddressOf(to)} dev eth0 lladdr {next} nud permanent");
            }
        }
    }
}
