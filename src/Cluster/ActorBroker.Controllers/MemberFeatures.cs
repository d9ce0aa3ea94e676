using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Controllers;

/// <summary>Reports the feature levels of nodes that are not brokers as cluster roles, which every release passes on.</summary>
internal static class MemberFeatures
{
    private const string Prefix = "supports";

    public static IEnumerable<string> Roles => Feature.Ranges.Select(static range => $"{Prefix}_{range.Name}_{range.Min}_{range.Max}");

    /// <summary>Returns the value of <see cref="UpdateFeatures.OtherNodes"/>.</summary>
    public static Dictionary<NodeId, ImmutableArray<FeatureRange>> Read(ActorSystem system, IEnumerable<NodeId> voters)
    {
        var nodes = voters.ToDictionary(static id => id, static _ => ImmutableArray<FeatureRange>.Empty);
        foreach (var member in Cluster.Get(system).State.Members.Where(static member => !member.HasRole(ClusterMembers.BrokerRole)))
        {
            nodes[MemberNode.NodeOf(member)] = [.. member.Roles.Select(Parse).OfType<FeatureRange>()];
        }

        return nodes;
    }

    private static FeatureRange? Parse(string role) =>
        role.Split('_') is [Prefix, var name, var from, var to] && short.TryParse(from, out var min) && short.TryParse(to, out var max)
            ? new(name, min, max)
            : null;
}
