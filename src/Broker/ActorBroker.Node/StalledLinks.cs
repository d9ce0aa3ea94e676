using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Node;

/// <summary>
/// Finds the links that keep failing although their nodes respond on the cluster port. Membership handles the other failures. Not
/// thread-safe.
/// </summary>
/// <param name="listFailing">Returns each link that has not worked lately, with a count that grows with its failures.</param>
/// <param name="isHeard">Returns whether membership is in contact with a node now.</param>
internal sealed class StalledLinks(Func<IEnumerable<(NodeId Node, int Failures)>> listFailing, Func<NodeId, bool> isHeard)
{
    /// <summary>One failure may be noticed just after a blip has ended.</summary>
    private const int MinStrikes = 2;

    private Dictionary<NodeId, (int Failures, int Strikes)> suspects = [];

    /// <summary>Returns the nodes at the other ends. Call it regularly.</summary>
    public ImmutableArray<NodeId> Find()
    {
        suspects = listFailing().ToDictionary(static link => link.Node, link =>
        {
            var (failures, strikes) = suspects.GetValueOrDefault(link.Node);
            return (link.Failures, !isHeard(link.Node) ? 0 : link.Failures == failures ? strikes : strikes + 1);
        });
        return [.. suspects.Where(static link => link.Value.Strikes >= MinStrikes).Select(static link => link.Key).Order()];
    }
}
