using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Engine;

/// <summary>Reachability and precedence of cluster members, from the view of one node.</summary>
internal static class ClusterMembers
{
    public const string ControllerRole = "controller";
    public const string BrokerRole = "broker";

    /// <summary>
    /// Returns the addresses of the members that this node reaches. Gossip marks a member as unreachable as soon as any
    /// node misses it, so gossip counts only for members that this node does not monitor.
    /// </summary>
    public static HashSet<Address> ReachedAddresses(this Cluster cluster)
    {
        var (state, detector) = (cluster.State, cluster.FailureDetector);
        return [.. state.Members.Where(IsReached).Select(static member => member.Address)];

        bool IsReached(Member member) =>
            !state.Unreachable.Contains(member) || (detector.IsMonitoring(member.Address) && detector.IsAvailable(member.Address));
    }

    /// <summary>Returns whether a member takes precedence over another: controller nodes come first, then older members.</summary>
    public static bool IsSeniorTo(this Member member, Member other) =>
        member.HasRole(ControllerRole) == other.HasRole(ControllerRole) ? member.IsOlderThan(other) : member.HasRole(ControllerRole);

    /// <summary>Returns whether this node is the most senior member, which hosts the controller or is about to.</summary>
    public static bool IsMostSenior(this Cluster cluster) => !cluster.State.Members.Any(member =>
        member.Address != cluster.SelfAddress && member.Status is not (MemberStatus.Down or MemberStatus.Exiting)
        && member.IsSeniorTo(cluster.SelfMember));
}
