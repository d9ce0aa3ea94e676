using System.Collections.Immutable;

namespace ActorBroker.Membership;

/// <summary>What a voter has found out about one node.</summary>
/// <param name="Missed">The members that the node itself does not reach.</param>
internal sealed record LinkEvidence<TNode>(bool IsReachable, ImmutableArray<TNode> Missed)
{
    public static LinkEvidence<TNode> Unreachable { get; } = new(false, []);
}

/// <summary>
/// Decides which nodes give way to partial cuts, from one voter's evidence. The nodes that the voter misses itself go first. Of the others,
/// the one with the most broken links goes, and then the next, until the rest reach each other. It has no state and no clock.
/// </summary>
internal static class BrokenLinks
{
    /// <summary>Returns whether the subject of an accusation gives way; null while evidence is missing.</summary>
    /// <param name="accuser">The node that misses the subject, or the subject itself if only the nodes' reports count.</param>
    /// <param name="look">Returns null if the voter does not know yet. It is called once for each node that matters.</param>
    /// <param name="rankOf">Of two nodes with as many broken links, the one with the higher rank gives way.</param>
    public static bool? GivesWay<TNode>(TNode subject, TNode accuser, Func<TNode, LinkEvidence<TNode>?> look, Func<TNode, int> rankOf)
        where TNode : notnull
    {
        Dictionary<TNode, LinkEvidence<TNode>?> found = new() { [subject] = look(subject) };
        if (found[subject] is { IsReachable: false })
        {
            return true;
        }

        for (var pending = new Queue<TNode>([accuser, .. found[subject]?.Missed ?? []]); pending.TryDequeue(out var node);)
        {
            if (!found.ContainsKey(node))
            {
                foreach (var missed in (found[node] = look(node))?.Missed ?? [])
                {
                    pending.Enqueue(missed);
                }
            }
        }

        if (found.ContainsValue(null))
        {
            return null;
        }

        var broken = found.Where(static node => node.Value!.IsReachable).ToDictionary(static node => node.Key, _ => new HashSet<TNode>());
        var links = found.SelectMany(static node => node.Value!.Missed, static (node, missed) => (node.Key, missed));
        foreach (var (from, to) in links.Append((accuser, subject)))
        {
            if (broken.TryGetValue(from, out var ofFrom) && broken.TryGetValue(to, out var ofTo) && ofFrom != ofTo)
            {
                ofFrom.Add(to);
                ofTo.Add(from);
            }
        }

        while (broken.TryGetValue(subject, out var remaining) && remaining.Count > 0)
        {
            var (worst, peers) = broken.MaxBy(node => (node.Value.Count, rankOf(node.Key)));
            broken.Remove(worst);
            foreach (var peer in peers)
            {
                broken[peer].Remove(worst);
            }
        }

        return !broken.ContainsKey(subject);
    }
}
