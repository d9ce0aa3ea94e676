using System.Globalization;
using ActorBroker.Model;
using Akka.Cluster;

namespace ActorBroker.Engine;

/// <summary>The roles in the cluster by which members tell which node they are.</summary>
public static class MemberNode
{
    private const string Prefix = "node-";

    /// <summary>The role that only this node has.</summary>
    public static string RoleOf(NodeId node) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{node.Value}");

    /// <summary>The id of a member's node; <see cref="NodeId.None"/> if it has none.</summary>
    public static NodeId NodeOf(Member member)
    {
        var role = member.Roles.FirstOrDefault(static role => role.StartsWith(Prefix, StringComparison.Ordinal));
        return role is not null && int.TryParse(role.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? new NodeId(id) : NodeId.None;
    }
}
