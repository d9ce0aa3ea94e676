using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>Chooses the brokers to demote, so that the others can all replicate with each other.</summary>
internal static class StalledLinkRule
{
    /// <summary>
    /// Returns a broker with which the subject cannot replicate, if the subject has to give way; otherwise null. The broker with the most
    /// stalled links goes first. Of two with as many, it is the one that others fail to reach, because a blocked port is the usual cause.
    /// </summary>
    public static NodeId? Blame(NodeId subject, IEnumerable<(NodeId From, NodeId To)> stalled)
    {
        var links = stalled.ToList();
        while (links.Exists(link => link.From == subject || link.To == subject))
        {
            var ends = links.SelectMany(static link => new[] { (Node: link.From, Peer: link.To), (Node: link.To, Peer: link.From) });
            var worst = ends.Distinct().GroupBy(static end => end.Node, static end => end.Peer)
                .MaxBy(peers => (peers.Count(), links.Count(link => link.To == peers.Key), peers.Key.Value))!;
            if (worst.Key == subject)
            {
                return worst.Min();
            }

            links.RemoveAll(link => link.From == worst.Key || link.To == worst.Key);
        }

        return null;
    }
}
