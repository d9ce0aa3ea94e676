using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

public sealed partial class JournalProposer
{
    /// <summary>The first offset of this epoch: only what lies above it is committed by counting.</summary>
    private Offset ownStart;

    /// <summary>The end of the batches that this proposer has to commit before it serves.</summary>
    private Offset completedAt;

    /// <summary>When a majority had last answered.</summary>
    private long majorityTick;

    /// <summary>A snapshot could not be sent; it is tried again with the next tick.</summary>
    public ImmutableArray<ProposerEffect> OnSnapshotFailed(NodeId to)
    {
        feed.OnSnapshotFailed(to);
        return Drain();
    }

    /// <summary>This node dropped its journal below a snapshot: who is further behind gets the snapshot first.</summary>
    public void OnJournalStart(JournalPosition snapshot)
    {
        if (Phase is ProposerPhase.Completing or ProposerPhase.Serving && snapshot.Offset > term.Journal.Start.Offset && term.Journal.Contains(snapshot))
        {
            term.Journal = term.Journal.DropBefore(snapshot);
        }
    }

    private void BeginCompleting()
    {
        Phase = ProposerPhase.Completing;
        majorityTick = term.Tick;
        ownStart = term.Journal.EndOffset;
        foreach (var promise in promises.All)
        {
            term.Committed = Offset.Max(Committed, promise.Committed);
        }

        Extend(1, JournalBatchKind.LeaderChange, voters: null);
        if (term.Journal.Voters is null)
        {
            Extend(1, JournalBatchKind.Voters, VoterSet.Of(options.Members.Select(node => promises.Of(node).From)));
        }

        completedAt = term.Journal.EndOffset;
        feed.Clear();
        foreach (var promise in promises.All)
        {
            Follow(promise);
        }
    }

    /// <summary>Begins to feed an acceptor from where its journal agrees with ours; a repeated promise of one that is fed already changes nothing.</summary>
    private void Follow(Promise promise)
    {
        var node = promise.From.Node;
        if (feed.Find(node) is { } follower && follower.Match != Offset.Unknown)
        {
            return;
        }

        // This node's outline in its promise is from before the adoption.
        var outline = node == options.Node ? term.Journal.TruncateTo(ownStart) : promise.Outline;
        var common = term.Journal.CommonEnd(outline)?.Offset ?? Offset.Unknown;
        feed.Begin(promise.From, common);
    }

    private void OnAccepted(Accepted accepted)
    {
        if (Phase == ProposerPhase.Adopting)
        {
            OnAdopted(accepted);
            return;
        }

        if (feed.Find(accepted.From.Node) is not { } follower)
        {
            return;
        }

        feed.Accept(follower, accepted.EndOffset);
        MaybeCommit();
        MaybeServe();
        MaybeReplaceVoter(follower);
        feed.FeedAll();
    }

    private void OnMismatch(Mismatch mismatch)
    {
        if (Phase == ProposerPhase.Adopting)
        {
            if (mismatch.From.Node == best!.From.Node)
            {
                // Its journal below is a snapshot by now.
                best = best with { Outline = mismatch.Outline };
                AdoptMore();
            }

            return;
        }

        if (feed.Find(mismatch.From.Node) is not { } follower)
        {
            return;
        }

        var common = term.Journal.CommonEnd(mismatch.Outline)?.Offset ?? Offset.Unknown;
        if (follower.Mode == FeedMode.Snapshot || (follower.Mode == FeedMode.Probing && follower.InFlight > 0 && follower.Next == common))
        {
            // The right append is under way; this answers an earlier one.
            return;
        }

        // A journal that was restored from an old copy no longer has what it acknowledged.
        follower.Match = Offset.Min(follower.Match, common);
        follower.ProbeFrom(common);
        feed.Feed(follower);
    }

    private void MaybeCommit()
    {
        var candidate = feed.HeldByMajority(term.Journal.Voters!);
        if (candidate <= Committed || candidate <= ownStart)
        {
            return;
        }

        Invariant.Check(2 * feed.CountHolders(term.Journal.Voters!, candidate) > term.Journal.Voters!.Voters.Length);
        Invariant.Check(term.Journal.PositionAt(candidate).Epoch == Epoch);
        term.Committed = candidate;
        term.Effects.Add(new Commit(candidate));
    }

    private void MaybeServe()
    {
        // The shell replays this node's log, so that must have everything too.
        if (Phase == ProposerPhase.Completing && Committed >= completedAt
            && feed.Find(options.Node) is { } local && local.Match >= completedAt)
        {
            Phase = ProposerPhase.Serving;
            term.Effects.Add(new StartServing(Epoch, completedAt));
        }
    }

    private void TickFollowers()
    {
        feed.Tick();
        if (term.Tick % options.ResendTicks == 0)
        {
            foreach (var node in promises.Members().Union(term.Observers).Where(node => feed.Find(node) is null))
            {
                term.Effects.Add(new SendRequest(node, new Prepare(Epoch, self)));
            }
        }

        if (feed.HearsMajority(term.Journal.Voters!))
        {
            majorityTick = term.Tick;
        }
        else if (term.Tick - majorityTick >= options.MajorityTimeoutTicks)
        {
            End(StepDownReason.LostMajority);
        }
    }
}
