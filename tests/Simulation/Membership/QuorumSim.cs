using System.Collections.Immutable;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;

namespace Simulation.Membership;

/// <summary>A controller node's journal, on a disk that never fails, and its proposer while it hosts the singleton.</summary>
internal sealed class QuorumSim(MemberSim node)
{
    private const int WriteIntervalMs = 500;
    private const int RestartPauseMs = 1_000;

    private readonly List<JournalBatch> written = [];
    private readonly List<JournalBatch> assigned = [];
    private JournalAcceptor acceptor = null!;
    private JournalProposer? proposer;
    private ControllerEpoch promised;
    private ControllerEpoch highestSeen;
    private long dueMs;

    public JournalReplica Replica { get; } = new(node.Id, new Guid(node.Id.Value, 0, 0, new byte[8]));

    public JournalOutline Outline { get; private set; } = JournalOutline.Empty;

    public bool IsServing => proposer?.Phase == ProposerPhase.Serving;

    private MembershipWorld World => node.World;

    public void Start()
    {
        acceptor = new(Replica, promised, Outline);
        proposer = null;
    }

    public bool TryChangeVoter(JournalReplica replica, bool isVoter)
    {
        Apply(isVoter ? proposer!.AddVoter(replica, out var verdict) : proposer!.RemoveVoter(replica, out verdict));
        return verdict.IsOk;
    }

    public void Tick(bool hostsSingleton)
    {
        if (!hostsSingleton)
        {
            proposer = null;
        }
        else if (proposer is not null)
        {
            proposer.Observers = [.. node.Gossip!.Members.Where(static member => member.Quorum is not null).Select(static one => one.Id)];
            Apply(proposer.Tick());
            if (IsServing && World.NowMs >= dueMs && proposer!.TryPropose(1, out _, out var effects))
            {
                dueMs = World.NowMs + WriteIntervalMs;
                Apply(effects);
            }
        }
        else if (World.NowMs >= dueMs)
        {
            var options = new ProposerOptions(node.Id, [.. node.Voters]) { RestartGraceTicks = 20 };
            proposer = new(options, new Guid(World.NextId(), 1, 0, new byte[8]), highestSeen > promised ? highestSeen : promised);
            assigned.Clear();
            Apply(proposer.Start());
        }
    }

    public void Receive(JournalReply reply) => Apply(proposer?.Step(reply) ?? []);

    public void Receive(MemberSim from, JournalRequest request) => Apply(from, acceptor.Step(request));

    private void Apply(MemberSim from, ImmutableArray<AcceptorEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case StorePromise promise:
                    promised = promise.Epoch;
                    break;
                case TruncateJournal truncate:
                    written.RemoveAll(batch => batch.BaseOffset >= truncate.EndOffset);
                    Outline = Outline.TruncateTo(truncate.EndOffset);
                    break;
                case WriteBatches write:
                    written.AddRange(write.Batches);
                    Outline = write.Batches.Aggregate(Outline, static (outline, batch) => outline.Append(batch));
                    break;
                case FlushJournal flush:
                    Apply(from, acceptor.OnFlushed(flush.Token));
                    break;
                case ReplyToProposer reply:
                    World.Send(node, from, reply.Reply);
                    break;
                case ReadForPull { Request: var pull }:
                    World.Send(
                        node, from, new Pulled(Replica, pull.Epoch, pull.From, [.. Between(written, pull.From.Offset, Outline.EndOffset)]));
                    break;
                default:
                    throw new InvalidOperationException($"This world has no snapshots: {effect}");
            }
        }
    }

    private void Apply(ImmutableArray<ProposerEffect> effects)
    {
        foreach (var effect in effects.TakeWhile(_ => proposer is not null))
        {
            switch (effect)
            {
                case SendRequest send:
                    World.Send(node, World.Nodes[send.To.Value - 1], send.Request);
                    break;
                case SendBatches send:
                    Send(send);
                    break;
                case AssignBatch assign:
                    assigned.Add(assign.Batch);
                    break;
                case Commit commit:
                    World.CommittedAtMs = World.NowMs;
                    World.Voters = proposer!.Journal.VotersBefore(commit.Offset);
                    break;
                case StartServing start:
                    World.Trace($"controller {node.Id} serves in epoch {start.Epoch}");
                    break;
                case StepDown end:
                    World.Trace($"controller {node.Id}: {end}");
                    (proposer, highestSeen, dueMs) = (null, end.Epoch, World.NowMs + RestartPauseMs);
                    break;
                default:
                    throw new InvalidOperationException($"This world has no snapshots: {effect}");
            }
        }
    }

    private void Send(SendBatches send)
    {
        var (from, adoptedEnd) = (send.Previous.Offset, assigned is [var first, ..] ? Offset.Min(first.BaseOffset, send.UpTo) : send.UpTo);
        ImmutableArray<JournalBatch> batches = [.. Between(written, from, adoptedEnd), .. Between(assigned, from, send.UpTo)];
        if (from == send.UpTo || (batches is [var head, ..] && head.BaseOffset == from && batches[^1].NextOffset == send.UpTo))
        {
            World.Send(node, World.Nodes[send.To.Value - 1], new AppendBatches(proposer!.Epoch, send.Previous, batches, send.Committed));
        }
    }

    private static IEnumerable<JournalBatch> Between(List<JournalBatch> batches, Offset from, Offset to) =>
        batches.Skip(batches.FindLastIndex(batch => batch.BaseOffset < from) + 1).TakeWhile(batch => batch.NextOffset <= to);
}
