using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Coordination;

/// <summary>A node's connection to the coordinator.</summary>
internal sealed class NodeLink(INodeChannel channel, NodeHello hello)
{
    public INodeChannel Channel => channel;

    public int Node { get; } = hello.Node;

    public long Run { get; } = hello.Run;

    public string[] Topics { get; } = hello.Topics;

    public long HeardMs { get; set; }

    public WaitingReport? Waiting { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>Gets or sets whether the hello is processed, so that new assignments follow the repeated ones.</summary>
    public bool IsGreeted { get; set; }

    public void Close()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            channel.Send(new LinkClosed());
        }
    }
}

/// <summary>The nodes that the coordinator is connected to, and the decision that one is lost.</summary>
internal sealed class CoordinatorLinks(EngineContext context, IMqttCluster cluster)
{
    /// <summary>The time in which a live node reconnects, for example to a new coordinator.</summary>
    public const int ReconnectMs = 2000;

    private const int SilenceMs = 10_000;

    /// <summary>The time after which a node is lost although it is still a member of the cluster.</summary>
    private const int AbsenceMs = 15_000;

    private readonly Dictionary<int, NodeLink> links = [];
    private readonly long startedMs = context.UptimeMs;

    public IEnumerable<NodeLink> Open => links.Values.Where(static link => !link.IsClosed);

    /// <summary>Gets whether every live broker has reported its topics.</summary>
    public bool AreComplete => cluster.LiveNodes.All(node => links.GetValueOrDefault(node) is { IsClosed: false });

    public void Add(NodeLink link)
    {
        links.GetValueOrDefault(link.Node)?.Close();
        (links[link.Node], link.HeardMs) = (link, context.UptimeMs);
    }

    public NodeLink? Find(SessionHolder? holder) =>
        holder is not null && links.GetValueOrDefault(holder.Node) is { IsClosed: false, IsGreeted: true } link && link.Run == holder.Run
            ? link
            : null;

    /// <summary>Returns whether a node is connected, or is not fenced and may be about to reconnect.</summary>
    public bool MayRespond(int node) =>
        links.GetValueOrDefault(node) is { IsClosed: false } || (AbsentMs(node) < ReconnectMs && cluster.LiveNodes.Contains(node));

    public bool IsLost(int node, long run) => links.GetValueOrDefault(node) is { IsClosed: false } link
        ? link.Run != run
        : AbsentMs(node) >= (cluster.IsMember(node) ? AbsenceMs : ReconnectMs);

    /// <summary>A node that loses power closes no connection.</summary>
    public void CloseUnresponsive()
    {
        var live = cluster.LiveNodes;
        foreach (var link in Open.Where(link => context.UptimeMs - link.HeardMs >= (live.Contains(link.Node) ? SilenceMs : ReconnectMs)))
        {
            link.Close();
        }
    }

    private long AbsentMs(int node) => context.UptimeMs - (links.GetValueOrDefault(node)?.HeardMs ?? startedMs);
}
