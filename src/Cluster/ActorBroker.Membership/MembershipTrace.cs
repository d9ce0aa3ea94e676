using ActorBroker.Model;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Membership;

/// <summary>What is to be said of the cluster's members. Ids: 3000 who has left, 3100 how this node joins.</summary>
internal static partial class MembershipTrace
{
    [LoggerMessage(3000, LogLevel.Information, "the process of {Address} has exited: {Reason}")]
    public static partial void ProcessEnded(ILogger logger, Address address, string reason);

    [LoggerMessage(3001, LogLevel.Information, "downing {Address}")]
    public static partial void Downing(ILogger logger, Address address);

    [LoggerMessage(3050, LogLevel.Warning,
        "This node cannot reach {Address}, but the controllers can. It leaves the cluster and rejoins when the link works again")]
    public static partial void Outvoted(ILogger logger, Address address);

    [LoggerMessage(3051, LogLevel.Warning,
        "This node cannot reach a majority of the controllers. It keeps serving the partitions that it leads, but cannot change "
        + "metadata. Start the missing controllers, or check the network")]
    public static partial void QuorumLost(ILogger logger);

    [LoggerMessage(3052, LogLevel.Warning,
        "This node may be isolated, and other brokers may lead its partitions. Clients that make no progress are disconnected "
        + "so that they try other brokers (cluster.membership.isolated-connection-timeout)")]
    public static partial void Isolated(ILogger logger);

    [LoggerMessage(3053, LogLevel.Information, "This node reaches a majority of the controllers again")]
    public static partial void QuorumRegained(ILogger logger);

    [LoggerMessage(3150, LogLevel.Warning,
        "Node {Node} and node(s) {Unreachable} cannot reach each other. This node joins the cluster when it reaches every member. "
        + "Check the network between them in both directions, and cluster.advertised")]
    public static partial void JoinBlocked(ILogger logger, NodeId node, string unreachable);

    [LoggerMessage(3100, LogLevel.Information, "{Reason}")]
    public static partial void Joining(ILogger logger, string reason);

    [LoggerMessage(3101, LogLevel.Warning,
        "still looking for the cluster: neither a member nor a majority of the controllers responds at {Voters}. Start those nodes, "
        + "or correct actorbroker.cluster.voters; if connections are rejected because of the cookie, give all nodes the same "
        + "actorbroker.cluster.cookie. They must reach this node at {Host}:{Port}; otherwise correct actorbroker.cluster.advertised")]
    public static partial void StillLooking(ILogger logger, string voters, string? host, int? port);

    [LoggerMessage(3102, LogLevel.Warning,
        "this node reaches only a minority of the controllers, and {Reason}: leaving the cluster to rejoin")]
    public static partial void LeavingMinority(ILogger logger, string reason);

    [LoggerMessage(3002, LogLevel.Warning,
        "a heartbeat was sent after {ElapsedMs} ms instead of {IntervalMs} ms, so other nodes may mark this node as unreachable. "
        + "Check for CPU overload, swapping and pauses of the process")]
    public static partial void HeartbeatDelayed(ILogger logger, long elapsedMs, long intervalMs);
}
