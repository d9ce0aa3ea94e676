using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Node.Workers;

/// <summary>The cluster roles by which workers find each other. Workers do not register with the controller.</summary>
internal static class WorkerRoles
{
    private const string Worker = "worker";
    private const string TunnelPrefix = "tunnels-";

    /// <summary>Returns the role of the workers that have a service enabled. Sharding needs a response from all of them.</summary>
    public static string Of(string kind) => $"{Worker}-{kind}";

    public static IEnumerable<string> Of(BrokerOptions options, IEnumerable<string> kinds) => options.Node switch
    {
        { IsWorkerWithoutBroker: true } => [Worker, .. kinds.Select(Of), TunnelPrefix + options.Cluster.Links.Advertised],
        { IsWorker: true } => [Worker, .. kinds.Select(Of)],
        _ => [],
    };

    public static IReadOnlyList<int> LiveWorkers(ActorSystem system) =>
        [.. Members(system).Select(static member => MemberNode.NodeOf(member).Value).Order()];

    /// <summary>Returns the link address of a live worker that is not a broker; otherwise null.</summary>
    public static HostPort? TunnelAddressOf(ActorSystem system, NodeId node) => Members(system)
        .Where(member => MemberNode.NodeOf(member) == node).SelectMany(static member => member.Roles)
        .Where(static role => role.StartsWith(TunnelPrefix, StringComparison.Ordinal))
        .Select(static role => HostPort.TryParse(role[TunnelPrefix.Length..])).FirstOrDefault();

    public static bool IsMember(ActorSystem system, NodeId node) =>
        Cluster.Get(system).State.Members.Any(member => member.Status == MemberStatus.Up && MemberNode.NodeOf(member) == node);

    private static IEnumerable<Member> Members(ActorSystem system) => Cluster.Get(system).State.Members
        .Where(static member => member.HasRole(Worker) && member.Status is not (MemberStatus.Down or MemberStatus.Exiting));
}
