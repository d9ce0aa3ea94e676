using System.Reflection;

namespace ActorBroker.Membership;

/// <summary>Reads types that are internal to Akka.Cluster. If an upgrade renames them, every read returns null and the tests fail.</summary>
internal static class ClusterInternals
{
    public static readonly PropertyInfo? From = Find("GossipEnvelope")?.GetProperty("From");
    public static readonly PropertyInfo? NewState = Find("InternalClusterAction+PublishChanges")?.GetProperty("NewState");
    public static readonly PropertyInfo? LatestGossip = Find("MembershipState")?.GetProperty("LatestGossip");
    public static readonly PropertyInfo? Version = Find("Gossip")?.GetProperty("Version");
    public static readonly PropertyInfo? Members = Find("Gossip")?.GetProperty("Members");
    public static readonly PropertyInfo? Overview = Find("Gossip")?.GetProperty("Overview");
    public static readonly PropertyInfo? Seen = Find("GossipOverview")?.GetProperty("Seen");
    public static readonly PropertyInfo? Reachability = Find("GossipOverview")?.GetProperty("Reachability");
    public static readonly PropertyInfo? IsAllReachable = Find("Reachability")?.GetProperty("IsAllReachable");

    public static Type? Find(string name) => typeof(Akka.Cluster.Cluster).Assembly.GetType($"Akka.Cluster.{name}");

    /// <summary>Returns null if the target is of another type.</summary>
    public static object? Read(this PropertyInfo? property, object? target) =>
        property?.DeclaringType?.IsInstanceOfType(target) == true ? property.GetValue(target) : null;
}
