using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

public sealed partial class JournalProposer
{
    /// <summary>Makes a replica a voter, once it holds the whole journal: every configured node is fed, with a vote or without.</summary>
    /// <param name="verdict">Why not; or that the change is on its way: it is in force at once, and done when committed.</param>
    public ImmutableArray<ProposerEffect> AddVoter(JournalReplica replica, out Verdict verdict)
    {
        verdict = ChangeProblem() is { } problem ? problem
            : term.Journal.Voters!.Find(replica.Node) is { IsPlaceholder: false } voter
                ? new(MetadataError.DuplicateVoter, $"node {replica.Node} is already a voter, as {voter}")
            : HoldsAll(replica) ? Verdict.Ok
            : !options.Members.Union(term.Observers).Contains(replica.Node)
                ? new(MetadataError.InvalidRequest, $"node {replica.Node} is not a running controller (actorbroker.cluster.voters)")
            : new(MetadataError.VoterNotCaughtUp,
                $"node {replica.Node} has not caught up with the metadata journal yet; check that it runs");
        return verdict.IsOk ? ChangeVoters(term.Journal.Voters!.With(replica)) : [];
    }

    /// <summary>Takes a replica's vote away.</summary>
    /// <param name="verdict">Why not; or that the change is on its way.</param>
    public ImmutableArray<ProposerEffect> RemoveVoter(JournalReplica replica, out Verdict verdict)
    {
        verdict = ChangeProblem() is { } problem ? problem
            : term.Journal.Voters!.Find(replica.Node) is not { } voter
                ? new(MetadataError.VoterNotFound, $"node {replica.Node} is not a voter")
            : voter != replica
                ? new(MetadataError.VoterNotFound, $"node {replica.Node} is a voter with a different directory: {voter}, not {replica}")
            : term.Journal.Voters!.Voters.Length == 1 ? new(MetadataError.InvalidRequest, $"node {replica.Node} is the only voter")
            : Verdict.Ok;
        return verdict.IsOk ? ChangeVoters(term.Journal.Voters!.Without(replica.Node)) : [];
    }

    private bool HoldsAll(JournalReplica replica) => feed.Find(replica.Node) is { } follower && follower.Replica == replica && follower.Match >= Committed;

    private Verdict? ChangeProblem() =>
        Phase != ProposerPhase.Serving ? new(MetadataError.NotController, $"the controller is not active yet ({Phase})")
        : term.Journal.VoterSets[^1].Offset >= Committed ? new(MetadataError.InvalidRequest, "another voter change is not committed yet")
        : null;

    private ImmutableArray<ProposerEffect> ChangeVoters(VoterSet next)
    {
        Extend(1, JournalBatchKind.Voters, next);
        MaybeCommit();
        feed.FeedAll();
        return Drain();
    }

    /// <summary>A member came back with another disk. Two steps, each committed before the next: its place is emptied, and when it holds what the journal holds,
    /// filled again. The majority stays of the same size, so that the ones before and after always meet.</summary>
    private void MaybeReplaceVoter(Follower follower)
    {
        var replica = follower.Replica;
        if (term.Journal.Voters!.Find(replica.Node) is not { } place || place == replica || follower.Match < Committed || ChangeProblem() is not null)
        {
            return;
        }

        var next = place.IsPlaceholder ? replica : place with { DirectoryId = Guid.Empty };
        Extend(1, JournalBatchKind.Voters, term.Journal.Voters.With(next));
    }
}
