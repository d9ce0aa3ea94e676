using System.Globalization;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorBroker.Membership;

/// <summary>Tells other parts of a node about its contact with a member.</summary>
internal static class MemberContact
{
    private const string RemovalRole = "removal-ms-";

    /// <summary>Returns whether a member is up and has just been heard. The failure detector may tolerate a much longer silence.</summary>
    public static bool IsHeard(ActorSystem system, NodeId node)
    {
        var cluster = AkkaCluster.Get(system);
        var state = cluster.State;
        return state.Members.FirstOrDefault(member => MemberNode.NodeOf(member) == node) is { Status: MemberStatus.Up } found
            && (PromptFailureDetector.Find(cluster, found.Address) is { } detector
                ? detector.IsAvailable && detector.Silence < TimeSpan.FromSeconds(1) + cluster.Settings.HeartbeatInterval
                : !state.Unreachable.Contains(found));
    }

    /// <summary>Returns the least time until this node can be removed. A silence is mutual, but a pulse reports it later.</summary>
    public static TimeSpan FindTimeUntilRemoval(ActorSystem system)
    {
        var cluster = AkkaCluster.Get(system);
        var state = cluster.State;
        var silence = state.Members.Max(member => PromptFailureDetector.Find(cluster, member.Address)?.Silence) ?? TimeSpan.Zero;
        var remaining = state.Members.Select(RemovalTimeoutOf).DefaultIfEmpty().Min()
            - ((PeerContact.SilentIntervals + 2) * cluster.Settings.HeartbeatInterval);
        var isSettled = !cluster.IsTerminated && cluster.SelfMember.Status == MemberStatus.Up && state.Unreachable.Count == 0;
        return isSettled && silence < remaining ? remaining - silence : TimeSpan.Zero;
    }

    /// <summary>Returns the role that announces a node's removal timeout. Each node removes members by its own.</summary>
    public static string RoleOfRemovalTimeout(int timeoutMs) => string.Create(CultureInfo.InvariantCulture, $"{RemovalRole}{timeoutMs}");

    /// <summary>A node of 1.0.0 has no such role, and does not wait.</summary>
    private static TimeSpan RemovalTimeoutOf(Member member) =>
        member.Roles.FirstOrDefault(static role => role.StartsWith(RemovalRole, StringComparison.Ordinal)) is { } found
        && int.TryParse(found.AsSpan(RemovalRole.Length), CultureInfo.InvariantCulture, out var timeoutMs)
            ? TimeSpan.FromMilliseconds(timeoutMs)
            : TimeSpan.Zero;
}
