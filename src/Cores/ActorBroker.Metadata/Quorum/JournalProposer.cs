using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

/// <summary>
/// The controller's part of the quorum. It takes an epoch above all that it has seen, prepares it at the acceptors, adopts the newest journal of a majority,
/// completes it there with a first batch of its own epoch, and then serves: it gives proposals their places, sends them to all acceptors without waiting, and
/// commits what a majority has on disk. A newer epoch anywhere ends it. A pure state machine: every call returns what the shell has to do; it does no I/O and
/// knows no clock but ticks.
/// <para>Safety is Raft's (and Paxos'): a journal is adopted when it is the newest among replicas that include a majority of its own newest voter set; only
/// batches of the proposer's own epoch are committed by counting, and what is before them with them; voter sets change by one place at a time, each change
/// committed before the next. A new cluster needs all its configured members once, so that nobody who has merely lost a disk can take part in founding
/// another one; from then on the journal names each voter with its directory id.</para>
/// <para>A member that comes back with an empty disk is no voter: first its place in the voter set is emptied (a placeholder), and when it holds the whole
/// journal, its new directory fills the place.</para>
/// </summary>
public sealed partial class JournalProposer
{
    private readonly ProposerOptions options;
    private readonly ProposerId self;
    private readonly ProposerTerm term;
    private readonly Promises promises;
    private readonly JournalFeed feed;

    private ControllerEpoch highestSeen;

    /// <param name="incarnation">A new random id.</param>
    /// <param name="highestSeen">The highest epoch that the shell knows of, for example the promise on its own disk; the first try is above it.</param>
    public JournalProposer(ProposerOptions options, Guid incarnation, ControllerEpoch highestSeen)
    {
        this.options = options;
        this.highestSeen = highestSeen;
        self = new ProposerId(options.Node, incarnation);
        term = new ProposerTerm(options);
        promises = new Promises(term);
        feed = new JournalFeed(term);
    }

    public ProposerPhase Phase { get; private set; } = ProposerPhase.Preparing;

    /// <summary>The epoch that this proposer tries or has.</summary>
    public ControllerEpoch Epoch { get; private set; }

    /// <summary>Everything below is decided.</summary>
    public Offset Committed => term.Committed;

    /// <summary>Ticks since it began.</summary>
    public long Ticks => term.Tick;

    /// <summary>The journal as the proposer extends it; before it serves, its node's.</summary>
    public JournalOutline Journal => term.Journal;

    /// <summary>Gets or sets whether the shell is in contact with all nodes, so that idle acceptors need fewer heartbeats.</summary>
    internal bool IsQuiet { get => feed.IsQuiet; set => feed.IsQuiet = value; }

    /// <inheritdoc cref="ProposerTerm.Observers"/>
    internal IEnumerable<NodeId> Observers { get => term.Observers; set => term.Observers = value; }

    /// <summary>Begins.</summary>
    public ImmutableArray<ProposerEffect> Start()
    {
        PrepareNext();
        return Drain();
    }

    /// <summary>Handles an acceptor's answer. Answers to other epochs are ignored, except that a newer promise is heeded.</summary>
    public ImmutableArray<ProposerEffect> Step(JournalReply reply)
    {
        if (Phase == ProposerPhase.SteppedDown || reply.Epoch != Epoch)
        {
            return [];
        }

        feed.NoteReply(reply.From);
        switch (reply)
        {
            case Refused refused:
                OnRefused(refused);
                break;
            case Promise promise:
                OnPromise(promise);
                break;
            case Pulled pulled:
                OnPulled(pulled);
                break;
            case Accepted accepted:
                OnAccepted(accepted);
                break;
            case Mismatch mismatch:
                OnMismatch(mismatch);
                break;
            default:
                throw new ArgumentException($"unknown journal reply {reply.GetType().Name}", nameof(reply));
        }

        return Drain();
    }

    /// <summary>Time passes: what was lost is sent again, idle acceptors hear of the committed offset, a proposer without majority ends.</summary>
    public ImmutableArray<ProposerEffect> Tick()
    {
        term.Tick++;
        switch (Phase)
        {
            case ProposerPhase.Preparing:
                TickPreparing();
                break;
            case ProposerPhase.Adopting:
                TickAdopting();
                break;
            case ProposerPhase.Completing or ProposerPhase.Serving:
                TickFollowers();
                break;
        }

        return Drain();
    }

    /// <summary>Gives a batch of events its place and sends it. False, and nothing happens, unless the proposer serves.</summary>
    /// <param name="count">Records in the batch.</param>
    public bool TryPropose(int count, out JournalBatch? batch, out ImmutableArray<ProposerEffect> effects)
    {
        batch = null;
        effects = [];
        if (Phase != ProposerPhase.Serving)
        {
            return false;
        }

        batch = Extend(count, JournalBatchKind.Events, voters: null);
        feed.FeedAll();
        effects = Drain();
        return true;
    }

    /// <summary>The state of the quorum for people.</summary>
    public QuorumStatus Describe() => Phase is ProposerPhase.Preparing or ProposerPhase.Adopting
        ? new(options.Node, Epoch, Phase, Committed, promises.EndOf(options.Node), Ticks, promises.Describe())
        : new(options.Node, Epoch, Phase, Committed, Journal.EndOffset, Ticks, feed.Describe());

    private void OnRefused(Refused refused)
    {
        highestSeen = ControllerEpoch.Max(highestSeen, refused.Promised);
        if (Phase is ProposerPhase.Preparing or ProposerPhase.Adopting)
        {
            PrepareLater();
        }
        else if (refused.Promised > Epoch)
        {
            End(StepDownReason.Deposed);
        }
        else if (feed.Find(refused.From.Node) is null)
        {
            // It had promised us this epoch before it was restarted, and cannot say so again. Its answer to an append tells what it holds.
            feed.Begin(refused.From, Journal.EndOffset);
        }
    }

    private void End(StepDownReason reason)
    {
        Phase = ProposerPhase.SteppedDown;
        term.Effects.Add(new StepDown(reason, ControllerEpoch.Max(highestSeen, Epoch)));
    }

    private JournalBatch Extend(int count, JournalBatchKind kind, VoterSet? voters)
    {
        var batch = new JournalBatch(Epoch, term.Journal.EndOffset, count, kind, voters);
        term.Journal = term.Journal.Append(batch);
        term.Effects.Add(new AssignBatch(batch));
        return batch;
    }

    private ImmutableArray<ProposerEffect> Drain() => term.Effects.Count == 0 ? [] : term.Effects.DrainToImmutable();
}
