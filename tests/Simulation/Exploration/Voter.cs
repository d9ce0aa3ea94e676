using System.Collections.Immutable;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;

namespace Simulation.Exploration;

/// <summary>A controller node: the production acceptor over a simulated disk, and the production proposer during a term.</summary>
/// <param name="awaitsRestarted">Whether an election waits for all voters if one has just started, or does not wait at all.</param>
internal sealed class Voter(int index, bool awaitsRestarted) : Process(index)
{
    public const int Count = 3;

    private readonly List<JournalBatch> written = [];
    private readonly List<JournalBatch> assigned = [];
    private JournalAcceptor acceptor = null!;
    private JournalProposer? proposer;
    private JournalCheckpoint checkpoint = new(new Guid(index + 1, 0, 0, new byte[8]), default, default);
    private ControllerEpoch promised;
    private int flushed;
    private long? flushToken;

    /// <summary>The node whose proposer receives the acknowledgements after a flush.</summary>
    private int replyTo;
    private int terms;

    /// <summary>Gets the batches that this node has ever known to be committed. The laws' record, which survives every fault.</summary>
    public List<JournalBatch> Committed { get; } = [];

    /// <summary>Gets the epochs in which this node has served as the controller, for the laws.</summary>
    public List<ControllerEpoch> Served { get; } = [];

    /// <summary>Gets whether a fault has taken synced batches from the disk.</summary>
    public bool HasLostBatches { get; private set; }

    /// <summary>Gets whether the proposer has batches that are not committed.</summary>
    public bool IsWaiting => proposer is not null && proposer.Committed < proposer.Journal.EndOffset;

    public override IEnumerable<Choice> Choices
    {
        get
        {
            if (flushToken is not null)
            {
                yield return new Choice(StepKind.Unlimited, "flush");
            }

            if (proposer is { Phase: ProposerPhase.Serving })
            {
                yield return new Choice(StepKind.Write, "write");
            }

            yield return proposer is null ? new Choice(StepKind.Election, "start a term") : new Choice(StepKind.Timeout, "timeout");
            yield return new Choice(StepKind.Kill, "restart after a kill");
            for (var kept = flushed; kept < written.Count; kept++)
            {
                yield return new Choice(StepKind.PowerCut, $"restart after a power cut with {kept} batches", kept);
            }

            if (flushed > 0)
            {
                yield return new Choice(StepKind.Wipe, "restart with a damaged last batch", flushed - 1);
            }

            // The copy has the current promise. A voter that forgets a promise while its proposer runs is beyond the protocol.
            if (flushed > 0 && written[flushed - 1].Kind == JournalBatchKind.Events)
            {
                yield return new Choice(StepKind.Restore, "restart from a copy without the last write", flushed - 1);
            }
        }
    }

    private NodeId Id => new(Index);

    private JournalOutline Outline => written.Aggregate(JournalOutline.Empty, static (all, batch) => all.Append(batch));

    public bool HasSynced(int place, JournalBatch batch) => place < flushed && written[place] == batch;

    public override void Start()
    {
        Open();
        if (Index == 0)
        {
            StartTerm();
        }
    }

    public override void Take(Choice choice)
    {
        switch (choice.Kind)
        {
            case StepKind.Unlimited:
                Flush();
                break;
            case StepKind.Write:
                proposer!.TryPropose(1, out _, out var effects);
                Apply(effects);
                break;
            case StepKind.Election:
                StartTerm();
                break;
            case StepKind.Timeout:
                Apply(proposer!.Tick());
                break;
            default:
                Restart(choice);
                break;
        }
    }

    public override void Receive(int from, object message)
    {
        if (message is JournalRequest request)
        {
            replyTo = request.Epoch >= acceptor.Promised ? from : replyTo;
            Apply(acceptor.Step(request), from);
            NoteCommitted(written.TakeWhile(batch => batch.NextOffset <= acceptor.Committed));
        }
        else if (proposer is not null)
        {
            Apply(proposer.Step((JournalReply)message));
        }
    }

    private void Restart(Choice fault)
    {
        var kept = fault.Kind == StepKind.Kill ? written.Count : fault.Argument;
        HasLostBatches |= kept < flushed;
        written.RemoveRange(kept, written.Count - kept);
        if (fault.Kind == StepKind.Restore)
        {
            NoteSynced(kept);
        }

        EndTerm();
        flushToken = null;
        Open();
    }

    private void Open()
    {
        if (checkpoint.HasLostBatches(promised, Outline) || checkpoint.HasLostPromise(promised, Outline))
        {
            written.Clear();
            promised = default;
            checkpoint = JournalCheckpoint.OfReplacement(new Guid(Index + 1, 1, 0, new byte[8]));
        }

        NoteSynced(written.Count);
        acceptor = new JournalAcceptor(new JournalReplica(Id, checkpoint.ReplicaId), promised, Outline);
    }

    private void StartTerm()
    {
        // One tick resends everything.
        var options = new ProposerOptions(Id, [.. Enumerable.Range(0, Count).Select(static node => new NodeId(node))])
        {
            HeartbeatTicks = 1,
            ResendTicks = 1,
            RestartGraceTicks = awaitsRestarted ? int.MaxValue : 0,
        };
        proposer = new JournalProposer(options, new Guid(++terms, 0, 0, new byte[8]), promised);
        Apply(proposer.Start());
    }

    private void EndTerm()
    {
        proposer = null;
        assigned.Clear();
    }

    private void Flush()
    {
        var token = flushToken!.Value;
        flushToken = null;
        NoteSynced(written.Count);
        Apply(acceptor.OnFlushed(token), replyTo);
    }

    private void NoteSynced(int batches)
    {
        flushed = batches;
        var synced = batches == 0 ? default : new JournalPosition(written[batches - 1].NextOffset, written[batches - 1].Epoch);
        checkpoint = checkpoint with { Synced = synced };
    }

    private void Apply(ImmutableArray<AcceptorEffect> effects, int from)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case StorePromise promise:
                    promised = promise.Epoch;
                    checkpoint = checkpoint with { Promised = promised };
                    break;
                case TruncateJournal truncate:
                    written.RemoveAll(batch => batch.BaseOffset >= truncate.EndOffset);
                    NoteSynced(Math.Min(flushed, written.Count));
                    break;
                case WriteBatches write:
                    written.AddRange(write.Batches);
                    break;
                case FlushJournal flush:
                    flushToken = flush.Token;
                    break;
                case ReplyToProposer reply:
                    Send(from, reply.Reply);
                    break;
                case ReadForPull { Request: var pull }:
                    var batches = written.Where(batch => batch.BaseOffset >= pull.From.Offset);
                    Send(from, new Pulled(acceptor.Self, pull.Epoch, pull.From, [.. batches]));
                    break;
                default:
                    throw new InvalidOperationException($"The exploration has no snapshots: {effect}");
            }
        }
    }

    private void Apply(ImmutableArray<ProposerEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case SendRequest send:
                    Send(send.To.Value, send.Request);
                    break;
                case SendBatches send:
                    var batches = Read(send.UpTo).Where(batch => batch.BaseOffset >= send.Previous.Offset);
                    Send(send.To.Value, new AppendBatches(proposer!.Epoch, send.Previous, [.. batches], send.Committed));
                    break;
                case AssignBatch assign:
                    assigned.Add(assign.Batch);
                    break;
                case Commit commit:
                    NoteCommitted(Read(commit.Offset));
                    break;
                case StartServing start:
                    Served.Add(start.Epoch);
                    break;
                case StepDown:
                    EndTerm();
                    break;
                default:
                    throw new InvalidOperationException($"The exploration has no snapshots: {effect}");
            }
        }
    }

    /// <summary>Returns the proposer's journal below an offset, as far as the local acceptor still has the adopted part.</summary>
    private IEnumerable<JournalBatch> Read(Offset end) => written
        .Where(batch => batch.BaseOffset < assigned[0].BaseOffset).Concat(assigned)
        .TakeWhile(batch => batch.NextOffset <= end && proposer!.Journal.Contains(batch));

    private void NoteCommitted(IEnumerable<JournalBatch> batches)
    {
        foreach (var (place, batch) in batches.Index())
        {
            if (place == Committed.Count)
            {
                Committed.Add(batch);
            }
            else if (Committed[place] != batch)
            {
                throw new LawBrokenException($"the committed batch {Committed[place]} became {batch} on node {Index}");
            }
        }
    }
}
