using System.Collections.Immutable;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;

namespace Simulation;

/// <summary>A controller node's copy of the metadata journal: the acceptor and the disk that it writes to.</summary>
public sealed class SimJournal(World world, SimNode node)
{
    /// <summary>The value of <see cref="ProposerOptions.RestartGraceTicks"/> in the simulation, whose tick is 50 ms.</summary>
    public const int RestartGraceTicks = 30;

    private readonly List<JournalBatch> written = [];
    private readonly Dictionary<ControllerEpoch, NodeId> askers = [];
    private JournalCheckpoint checkpoint = new(world.NewGuid(), default, default);
    private ControllerEpoch promised;
    private int flushed;

    public JournalAcceptor? Acceptor { get; private set; }

    public ControllerEpoch Promised => promised;

    public IReadOnlyList<JournalBatch> Written => written;

    private JournalOutline Outline => written.Aggregate(JournalOutline.Empty, (all, batch) => all.Append(batch));

    public void Start()
    {
        if (checkpoint.HasLostBatches(promised, Outline) || checkpoint.HasLostPromise(promised, Outline))
        {
            world.Trace($"node {node.Id} sets its damaged journal aside");
            Clear(JournalCheckpoint.OfReplacement(world.NewGuid()));
        }

        flushed = written.Count;
        var outline = Outline;
        checkpoint = checkpoint with { Promised = promised, Synced = outline.End };
        Acceptor = new JournalAcceptor(new JournalReplica(node.Id, checkpoint.ReplicaId), promised, outline);
    }

    /// <summary>The process ends. A power failure takes what was not flushed.</summary>
    public void Stop(bool losesPower)
    {
        Acceptor = null;
        askers.Clear();
        if (losesPower && flushed < written.Count)
        {
            var kept = world.Between(flushed, written.Count);
            written.RemoveRange(kept, written.Count - kept);
        }
    }

    /// <summary>Whether this is the disk that is in the node now.</summary>
    public bool IsOnDisk(Guid directoryId) => directoryId == checkpoint.ReplicaId;

    /// <summary>A new disk.</summary>
    public void Lose() => Clear(new JournalCheckpoint(world.NewGuid(), default, default));

    /// <summary>Damages the journal or the promise of a node that is down. The next start has to notice it.</summary>
    public void Damage()
    {
        // Mostly near the end, where the other voters may not have the batches yet.
        var at = world.Between(world.Chance(0.7) ? Math.Max(0, written.Count - 4) : 0, written.Count);
        switch (world.Random.Next(4))
        {
            case 0 or 1 when at < written.Count:
                // A flipped bit, a zeroed range, or a lost or misdirected write: the valid batches end there.
                LoseBatchesFrom(at);
                break;
            case 2 when written.Count > 0:
                // The last write of the promise is lost.
                promised = new ControllerEpoch(Math.Max(0, promised.Value - 1));
                break;
            default:
                written.Clear();
                promised = default;
                break;
        }

        flushed = Math.Min(flushed, written.Count);
    }

    /// <summary>Damages a batch of a node that is down, so that its valid batches end there.</summary>
    public void LoseBatchesFrom(int index)
    {
        index = Math.Min(index, written.Count);
        written.RemoveRange(index, written.Count - index);
        flushed = Math.Min(flushed, index);
    }

    /// <summary>Copies what is on disk. The returned action restores that copy while the node is down, which it cannot notice.</summary>
    public Action TakeSnapshot()
    {
        var (batches, promise, stored) = (written[..flushed], promised, checkpoint);
        return () =>
        {
            Clear(stored);
            written.AddRange(batches);
            (promised, flushed) = (promise, batches.Count);
        };
    }

    public void Receive(NodeId from, JournalRequest request)
    {
        askers[request.Epoch] = from;
        Apply(Acceptor!.Step(request), from);
    }

    /// <summary>The batches from one offset to another, when this journal holds just them.</summary>
    public ImmutableArray<JournalBatch> Read(Offset from, Offset to) => [.. written.Where(batch => batch.BaseOffset >= from && batch.NextOffset <= to)];

    private void Clear(JournalCheckpoint next)
    {
        written.Clear();
        (promised, flushed, checkpoint) = (default, 0, next);
    }

    private void Apply(ImmutableArray<AcceptorEffect> effects, NodeId? from)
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
                    flushed = Math.Min(flushed, written.Count);
                    NoteSynced();
                    break;
                case WriteBatches write:
                    written.AddRange(write.Batches);
                    break;
                case FlushJournal flush:
                    Flush(flush.Token);
                    break;
                case ReplyToProposer reply:
                    world.Network.Send(node.Id, from ?? askers[reply.Reply.Epoch], reply.Reply);
                    break;
                case ReadForPull pull:
                    var batches = written.Where(batch => batch.BaseOffset >= pull.Request.From.Offset).Take(5).ToImmutableArray();
                    world.Network.Send(node.Id, from!.Value, new Pulled(Acceptor!.Self, pull.Request.Epoch, pull.Request.From, batches));
                    break;
                default:
                    throw new InvalidOperationException($"no snapshots here: {effect}");
            }
        }
    }

    private void Flush(long token)
    {
        var last = written[^1];
        node.Later(node.FlushMs(), () =>
        {
            var at = written.FindLastIndex(batch => batch == last);
            flushed = Math.Max(flushed, at + 1);
            NoteSynced();
            Apply(Acceptor!.OnFlushed(token), null);
        });
    }

    private void NoteSynced() => checkpoint = checkpoint with
    {
        Synced = flushed == 0 ? default : new JournalPosition(written[flushed - 1].NextOffset, written[flushed - 1].Epoch),
    };
}
