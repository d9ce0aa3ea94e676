using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

/// <summary>The promises that a proposer has for its epoch, and what they allow.</summary>
internal sealed class Promises(ProposerTerm term)
{
    private readonly SortedDictionary<NodeId, Promise> byNode = [];

    public IEnumerable<Promise> All => byNode.Values;

    /// <summary>Whom the proposer waits for.</summary>
    public AwaitedPromises Awaited => new(byNode.Values.All(promise => promise.Outline.Voters is null), [.. Members().Where(node => !Has(node))]);

    public bool Has(NodeId node) => byNode.ContainsKey(node);

    /// <exception cref="KeyNotFoundException">The node has not promised.</exception>
    public Promise Of(NodeId node) => byNode[node];

    public void Add(Promise promise) => byNode[promise.From.Node] = promise;

    public void Clear() => byNode.Clear();

    /// <summary>Everybody who may hold a journal: the configured members, and whom the journals name.</summary>
    public IEnumerable<NodeId> Members() => byNode.Values.SelectMany(promise => promise.Outline.Voters?.Voters ?? [])
        .Concat(term.Journal.Voters?.Voters ?? [])
        .Select(voter => voter.Node).Concat(term.Options.Members).Append(term.Options.Node).Distinct().Order().ToList();

    /// <summary>The newest journal promised, when its own voters' majority is among those who promised, and this node is.</summary>
    public Promise? FindAdoptable()
    {
        if (!Has(term.Options.Node))
        {
            return null;
        }

        var newest = Newest();
        var isElected = newest.Outline.Voters is { } voters
            ? byNode.Values.Count(promise => voters.Contains(promise.From)) >= voters.Majority && !DependsOnCopy(voters)
            : term.Options.Members.All(Has) && !(newest.Outline.IsEmpty && Replacements().Any());
        return isElected ? newest : null;
    }

    /// <summary>Returns whether all voters have promised, or a majority whose journals cannot have been restored from old copies.</summary>
    public bool IsConclusive(Promise newest) => newest.Outline.Voters is not { } voters
        || voters.Voters.All(voter => Has(voter.Node))
        || byNode.Values.Count(promise => voters.Contains(promise.From) && promise.Committed > Offset.Zero) >= voters.Majority;

    /// <summary>Returns the nodes whose journals were restored from copies.</summary>
    public IEnumerable<NodeId> Restored() =>
        byNode.Values.Where(static promise => promise.Committed == Offset.Unknown).Select(static promise => promise.From.Node);

    /// <summary>Returns the nodes that have replaced a damaged journal and have not regained their vote.</summary>
    public IEnumerable<NodeId> Replacements() => byNode.Values
        .Where(promise => ReplacementId.Matches(promise.From.DirectoryId) && Newest().Outline.Voters?.Contains(promise.From) != true)
        .Select(promise => promise.From.Node);

    /// <summary>Returns the voters that have returned with another disk, if too few others remain for a majority.</summary>
    public List<NodeId> LostMajority()
    {
        if (byNode.Count == 0 || Newest().Outline.Voters is not { } voters)
        {
            return [];
        }

        var lost = voters.Voters.Where(voter => byNode.TryGetValue(voter.Node, out var promise) && promise.From != voter).ToList();
        return voters.Voters.Length - lost.Count < voters.Majority ? lost.ConvertAll(static voter => voter.Node) : [];
    }

    /// <summary>Before anybody is fed: the voters that the newest journal heard of names, those configured where none does, and who has promised.</summary>
    public ImmutableArray<ReplicaProgress> Describe()
    {
        var newest = byNode.Values.Select(promise => promise.Outline).Aggregate(term.Journal, (left, right) => right.IsNewerThan(left) ? right : left);
        var voters = newest.Voters?.Voters ?? [.. term.Options.Members.Select(node => new JournalReplica(node, Guid.Empty))];
        return [.. voters.Select(voter => new ReplicaProgress(voter, true, EndOfVoter(voter), Has(voter.Node) ? term.Tick : 0, 0))];

        // A voter's journal is gone if its node has another disk, even if the last controller has already filled that disk.
        Offset EndOfVoter(JournalReplica voter) =>
            newest.Voters is not null && Has(voter.Node) && Of(voter.Node).From != voter ? Offset.Zero : EndOf(voter.Node);
    }

    /// <summary>The end of a node's journal; unknown when it has not promised.</summary>
    public Offset EndOf(NodeId node) => byNode.TryGetValue(node, out var promise) ? promise.Outline.EndOffset : Offset.Unknown;

    private Promise Newest() => byNode.Values.Aggregate((left, right) => right.Outline.IsNewerThan(left.Outline) ? right : left);

    /// <summary>A restored voter may have forgotten a batch that it committed together with a voter that has not promised.</summary>
    private bool DependsOnCopy(VoterSet voters) => !voters.Voters.All(voter => Has(voter.Node))
        && byNode.Values.Count(promise => voters.Contains(promise.From) && promise.Committed != Offset.Unknown) < voters.Majority;
}
