using System.Security.Cryptography;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>What the application host knows of a cluster, whatever its nodes run in.</summary>
internal sealed class ActorBrokerCluster(string name)
{
    private readonly List<ActorBrokerNode> nodes = [];
    private readonly string cookie = RandomNumberGenerator.GetHexString(64, lowercase: true);

    public string Name => name;

    public IReadOnlyList<ActorBrokerNode> Nodes => nodes;

    /// <summary>By their names.</summary>
    public Dictionary<string, ActorBrokerTopic> Topics { get; } = [];

    /// <summary>Kafka's settings of all nodes, and ours, by their names.</summary>
    public Dictionary<string, string> Settings { get; } = [];

    /// <summary>Gets the settings of the first node alone. <see cref="Settings"/> take precedence.</summary>
    public Dictionary<string, string> FirstNodeSettings { get; } = [];

    /// <summary>All nodes, <c>host:port</c> separated by commas.</summary>
    public ReferenceExpression ConnectionString
    {
        get
        {
            var expression = new ReferenceExpressionBuilder();
            foreach (var node in nodes)
            {
                expression.AppendLiteral(node.Id == 1 ? "" : ",");
                expression.AppendFormatted(new ActorBrokerAddress(node));
            }

            return expression.Build();
        }
    }

    public void Add(ActorBrokerNode node) => nodes.Add(node);

    /// <summary>Like the Kafka port, an HTTP port must accept connections from outside the container, under its network names.</summary>
    public void AllowHttpFromOtherContainers()
    {
        FirstNodeSettings["console.allow-remote-anonymous"] = "true";
        FirstNodeSettings["console.hosts"] = $"{name},{name}.dev.internal";
    }

    /// <summary>Passes the cookie in the environment, because other users can read a command line.</summary>
    public void AddCookie(EnvironmentCallbackContext context)
    {
        if (nodes.Count > 1)
        {
            context.EnvironmentVariables["ACTORBROKER__CLUSTER__COOKIE"] = cookie;
        }
    }

    /// <summary>What a node is told on its command line.</summary>
    public IEnumerable<string> SettingsOf(ActorBrokerNode node)
    {
        var settings = new Dictionary<string, string>(node.Listeners) { ["node.id"] = $"{node.Id}", ["group.initial.rebalance.delay.ms"] = "0" };
        if (nodes.Count > 1)
        {
            var replicas = Math.Min(3, nodes.Count);
            settings["controller.quorum.voters"] = string.Join(',', nodes.Take(nodes.Count < 3 ? 1 : 3).Select(static node => $"{node.Id}@{node.Control}"));
            settings["process.roles"] = node.Id == 1 || (nodes.Count >= 3 && node.Id <= 3) ? "broker,controller" : "broker";
            foreach (var (setting, value) in node.NodeListeners)
            {
                settings[setting] = value;
            }

            foreach (var topic in (string[])["offsets.topic", "transaction.state.log", "share.coordinator.state.topic"])
            {
                settings[$"{topic}.replication.factor"] = $"{replicas}";
            }

            settings["transaction.state.log.min.isr"] = settings["share.coordinator.state.topic.min.isr"] = $"{Math.Max(1, replicas - 1)}";
            settings["default.replication.factor"] = $"{replicas}";
        }

        foreach (var (setting, value) in node.Id == 1 ? FirstNodeSettings.Concat(Settings) : Settings)
        {
            settings[setting] = value;
        }

        return settings.SelectMany(static setting => (string[])["--set", $"{setting.Key}={setting.Value}"]);
    }
}

/// <summary>A topic that is there before anybody who waits for the cluster starts.</summary>
/// <param name="Partitions">-1 for the cluster's default.</param>
internal sealed record ActorBrokerTopic(int Partitions, IReadOnlyDictionary<string, string?> Configs);
