namespace Aspire.Hosting.ApplicationModel;

/// <summary>One node of a cluster, and where it listens.</summary>
/// <param name="resource">The process or container that it is.</param>
/// <param name="id">From 1 on.</param>
/// <param name="port">Of this machine, for clients.</param>
internal abstract class ActorBrokerNode(IResourceWithEndpoints resource, int id, int port)
{
    /// <summary>The endpoint's name, as that of Aspire's own Kafka resource.</summary>
    public const string ClientsEndpoint = "tcp";

    public IResourceWithEndpoints Resource => resource;

    public int Id => id;

    public int Port => port;

    /// <summary>Where the other nodes find it.</summary>
    public abstract string Control { get; }

    /// <summary>Settings that say where clients, and browsers, find it.</summary>
    public abstract IReadOnlyDictionary<string, string> Listeners { get; }

    /// <summary>Settings that say where it listens for the other nodes.</summary>
    public abstract IReadOnlyDictionary<string, string> NodeListeners { get; }

    /// <summary>Where clients in containers of the application find it; null for an address of this machine.</summary>
    public virtual string? Inside => null;
}

/// <summary>A node that is a process of this machine.</summary>
internal sealed class ActorBrokerProcess(ExecutableResource resource, int id, int port) : ActorBrokerNode(resource, id, port)
{
    /// <summary>The endpoint of the first node's console, a web page that shows the whole cluster.</summary>
    public const string ConsoleEndpoint = "console";

    private readonly int controlPort = FreePort.Next();
    private readonly int linksPort = FreePort.Next();

    /// <summary>Of the console; null on all nodes but the first.</summary>
    public int? ConsolePort { get; } = id == 1 ? FreePort.Next() : null;

    public override string Control => $"127.0.0.1:{controlPort}";

    public override IReadOnlyDictionary<string, string> Listeners => new Dictionary<string, string>
    {
        ["listeners"] = $"PLAINTEXT://localhost:{Port}",
        [ConsolePort is null ? "console.enabled" : "console.listener"] = ConsolePort is null ? "false" : $"127.0.0.1:{ConsolePort}",
    };

    public override IReadOnlyDictionary<string, string> NodeListeners => new Dictionary<string, string> { ["cluster.listener"] = Control, ["cluster.links.listener"] = $"127.0.0.1:{linksPort}" };
}

/// <summary>A node that is a container. It has the same ports as all others, at a name of its own.</summary>
internal sealed class ActorBrokerContainer(ContainerResource resource, int id, int port) : ActorBrokerNode(resource, id, port)
{
    /// <summary>In the container, for clients on this machine.</summary>
    public const int OutsidePort = 9092;

    /// <summary>Where the image has its volume.</summary>
    public const string DataDirectory = "/var/lib/actorbroker";

    private const int ControlPort = 9093;
    private const int InsidePort = 9095;

    public override string Control => $"{Resource.Name}:{ControlPort}";

    public override string Inside => $"{Resource.Name}:{InsidePort}";

    /// <summary>Without a console: where nobody logs in, it is only for browsers on the node's own machine, and that is the container.</summary>
    public override IReadOnlyDictionary<string, string> Listeners => new Dictionary<string, string>
    {
        ["listeners"] = $"OUTSIDE://0.0.0.0:{OutsidePort},INSIDE://0.0.0.0:{InsidePort}",
        ["advertised.listeners"] = $"OUTSIDE://localhost:{Port},INSIDE://{Inside}",
        ["listener.security.protocol.map"] = "OUTSIDE:PLAINTEXT,INSIDE:PLAINTEXT",
        ["console.enabled"] = "false",
    };

    public override IReadOnlyDictionary<string, string> NodeListeners => new Dictionary<string, string> { ["cluster.listener"] = $"0.0.0.0:{ControlPort}", ["cluster.advertised"] = Control };
}
