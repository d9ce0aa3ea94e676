using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

public sealed partial class JournalProposer
{
    private int attempts;
    private long retryAtTick = long.MaxValue;
    private long askedAtTick;
    private long adoptingSinceTick;

    /// <summary>When a majority had promised this epoch; null before that.</summary>
    private long? electedAtTick;

    /// <summary>The promise whose journal is adopted.</summary>
    private Promise? best;

    /// <summary>This node's journal once its acceptor has written what was pulled last.</summary>
    private JournalOutline? pulledJournal;

    /// <summary>Whom it waits for before it can serve; null when enough have promised.</summary>
    public AwaitedPromises? Awaited => Phase == ProposerPhase.Preparing ? promises.Awaited : null;

    /// <summary>Gets the nodes whose damaged journals keep the proposer from being elected although all members have promised.</summary>
    internal IEnumerable<NodeId> BlockingReplacements => Awaited is { Missing.IsEmpty: true } ? promises.Replacements() : [];

    /// <inheritdoc cref="Promises.LostMajority"/>
    internal List<NodeId> LostMajority => Phase == ProposerPhase.Preparing ? promises.LostMajority() : [];

    /// <inheritdoc cref="Promises.Restored"/>
    internal IEnumerable<NodeId> RestoredVoters => promises.Restored();

    private void PrepareNext()
    {
        Phase = ProposerPhase.Preparing;
        highestSeen = Epoch = ControllerEpoch.Max(highestSeen, Epoch).Next;
        attempts++;
        retryAtTick = long.MaxValue;
        electedAtTick = null;
        promises.Clear();
        best = null;
        pulledJournal = null;
        AskForPromises();
    }

    /// <summary>The first refusal only tells the epoch to beat; several mean that two proposers contend, and each waits longer, the higher node longest.</summary>
    private void PrepareLater()
    {
        if (attempts == 1)
        {
            PrepareNext();
            return;
        }

        Phase = ProposerPhase.Preparing;
        var rank = Math.Max(0, options.Members.IndexOf(options.Node));
        retryAtTick = Math.Min(retryAtTick, term.Tick + (Math.Min(attempts, 8) * (1 + rank)));
    }

    private void TickPreparing()
    {
        if (term.Tick >= retryAtTick)
        {
            PrepareNext();
        }
        else if (retryAtTick == long.MaxValue && !TryBeginAdopting()
            && (electedAtTick is not null || term.Tick - askedAtTick >= options.ResendTicks))
        {
            AskForPromises();
        }
    }

    private void AskForPromises()
    {
        askedAtTick = term.Tick;
        foreach (var node in promises.Members().Where(node => !promises.Has(node)))
        {
            term.Effects.Add(new SendRequest(node, new Prepare(Epoch, self)));
        }
    }

    private void OnPromise(Promise promise)
    {
        if (Phase is ProposerPhase.Completing or ProposerPhase.Serving)
        {
            Follow(promise);
            return;
        }

        promises.Add(promise);
        if (Phase == ProposerPhase.Preparing && retryAtTick == long.MaxValue)
        {
            TryBeginAdopting();
        }
    }

    private bool TryBeginAdopting()
    {
        if (promises.FindAdoptable() is not { } newest)
        {
            return false;
        }

        // If a voter was restored from an old copy, only a voter outside this majority may still have a committed batch.
        electedAtTick ??= term.Tick;
        if (!promises.IsConclusive(newest) && term.Tick - electedAtTick < options.RestartGraceTicks)
        {
            return false;
        }

        BeginAdopting(newest);
        return true;
    }

    private void BeginAdopting(Promise newest)
    {
        Invariant.Check(!promises.All.Any(promise => promise.Outline.IsNewerThan(newest.Outline)));
        Phase = ProposerPhase.Adopting;
        best = newest;
        term.Journal = promises.Of(options.Node).Outline;
        adoptingSinceTick = term.Tick;
        AdoptMore();
    }

    private void AdoptMore()
    {
        pulledJournal = null;
        askedAtTick = term.Tick;
        var wanted = best!.Outline;
        if (term.Journal.End == wanted.End)
        {
            BeginCompleting();
        }
        else if (term.Journal.CommonEnd(wanted) is { } common)
        {
            term.Effects.Add(new SendRequest(best.From.Node, new Pull(Epoch, common)));
        }
        else
        {
            term.Effects.Add(new PullSnapshot(best.From.Node, wanted.Start));
        }
    }

    private void OnPulled(Pulled pulled)
    {
        if (Phase != ProposerPhase.Adopting || pulled.From != best!.From || pulled.Batches.IsEmpty || term.Journal.CommonEnd(best.Outline) != pulled.Previous)
        {
            return;
        }

        pulledJournal = pulled.Batches.Aggregate(term.Journal.TruncateTo(pulled.Previous.Offset), (outline, batch) => outline.Append(batch));
        term.Effects.Add(new SendRequest(options.Node, new AppendBatches(Epoch, pulled.Previous, pulled.Batches, Offset.Zero)));
    }

    /// <summary>The shell has stored a snapshot of the journal that is being adopted.</summary>
    /// <param name="voters">The voter set that it names.</param>
    public ImmutableArray<ProposerEffect> OnSnapshotPulled(ControllerEpoch epoch, JournalPosition snapshot, VoterSet? voters)
    {
        if (Phase == ProposerPhase.Adopting && epoch == Epoch && snapshot.Offset > term.Journal.Start.Offset)
        {
            pulledJournal = term.Journal.Contains(snapshot) ? term.Journal.DropBefore(snapshot) : JournalOutline.OfSnapshot(snapshot, voters);
            term.Effects.Add(new SendRequest(options.Node, new InstallSnapshot(Epoch, snapshot, voters)));
        }

        return Drain();
    }

    private void OnAdopted(Accepted accepted)
    {
        if (accepted.From.Node == options.Node && pulledJournal is { } written && accepted.EndOffset == written.EndOffset)
        {
            term.Journal = written;
            adoptingSinceTick = term.Tick;
            AdoptMore();
        }
    }

    private void TickAdopting()
    {
        if (term.Tick - adoptingSinceTick >= options.MajorityTimeoutTicks)
        {
            // Its node is gone: prepare again, and see who has the newest journal now.
            PrepareNext();
        }
        else if (term.Tick - askedAtTick >= options.ResendTicks)
        {
            AdoptMore();
        }
    }
}
