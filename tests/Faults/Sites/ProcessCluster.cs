using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Processes with the shipped settings and no security, each with its own address in its own network namespace.</summary>
internal class ProcessCluster : ISite
{
    protected const int KafkaPort = 9092;

    private readonly Dictionary<int, ServiceClient> clients;

    /// <param name="config">The nodes' HOCON file; null for that of the launcher.</param>
    /// <param name="user">The user of the workloads.</param>
    /// <param name="host">The nodes' address or name, in which <c>{id}</c> is a node's id.</param>
    public ProcessCluster(
        string work, string? config, Credentials administrator, Credentials user, string host = BridgeNetwork.NodeAddress, int count = 3)
    {
        Nodes = new Nodes(Path.Combine(work, "cluster"), count, KafkaPort, config)
        {
            Host = host,
            NetworkNamespace = BridgeNetwork.NodeNamespace,
            Operator = administrator,
        };
        Network = new BridgeNetwork(Nodes);
        View = new ClusterView(Nodes);
        clients = Nodes.Ids.ToDictionary(static id => id, id => new ServiceClient(Nodes, id, user));
    }

    public Nodes Nodes { get; }

    public BridgeNetwork Network { get; }

    public ClusterView View { get; }

    public virtual IEnumerable<int> Voters => Nodes.Ids;

    public ServiceClient Client => ClientOf(1);

    /// <summary>Gets the properties of the workloads' Kafka clients, which abandon an unresponsive node sooner than by default.</summary>
    public virtual Dictionary<string, string> ClientProperties => new()
    {
        ["bootstrap.servers"] = Nodes.Bootstrap,
        ["request.timeout.ms"] = "3000",
        ["socket.connection.setup.timeout.ms"] = "3000",
    };

    [Site("plain")]
    public static ISite Plain(Run run) => new ProcessCluster(run.Work, null, Credentials.Anonymous, Credentials.Anonymous);

    public ServiceClient ClientOf(int id) => clients[id];

    public virtual Task StartAsync(string program)
    {
        Network.Create();
        return Nodes.StartAsync(program);
    }

    public virtual async Task AwaitHealthyAsync(IReadOnlyList<int> ids)
    {
        await using var admin = new KafkaAdmin(new ClientOptions
        {
            RequestTimeoutMs = 3_000,
            BootstrapServers = Nodes.Bootstrap.Split(',')[ids[0] - 1],
            Security = Nodes.Operator.Kafka,
        });
        await Nodes.Await($"the in-sync replicas are those of nodes {string.Join(", ", ids)}", async () =>
            (await admin.ListTopicsAsync(includeInternal: true)).SelectMany(static topic => topic.Partitions)
                .All(partition => partition.Isr.Order().SequenceEqual(ids.Intersect(partition.Replicas))));
    }

    public virtual async Task<int> FindControllerAsync()
    {
        await using var admin = Nodes.CreateAdmin();
        var controller = -1;
        await Nodes.Await("a controller is active", async () =>
        {
            controller = (await admin.DescribeQuorumAsync()).LeaderId;
            return controller > 0;
        });
        return controller;
    }

    /// <summary>Sends a signal to nodes within a moment of each other.</summary>
    public virtual void Send(Signal signal, params int[] ids) => Signals.Send(signal, [.. ids.Select(Nodes.ProcessOf)]);

    /// <summary>Is called after nodes have been cut off from the majority, and again before they are reconnected.</summary>
    public virtual void OnCut(int[] ids, bool isCut)
    {
    }

    public int CountRemovals(int id) => Nodes.LogOf(id).AsSpan().Count("the cluster removed this node");

    /// <summary>Requires that nodes are still running, and that the cluster has never removed them.</summary>
    /// <exception cref="TimeoutException">One was removed, which a slow machine can also cause.</exception>
    public void RequireMembers(IEnumerable<int> ids)
    {
        List<int> lost = [.. ids.Where(id => CountRemovals(id) > 0 || !Nodes.ProcessOf(id).IsAlive)];
        if (lost is not [])
        {
            throw new TimeoutException($"node {string.Join(", ", lost)} exited or was removed from the cluster");
        }
    }
}
