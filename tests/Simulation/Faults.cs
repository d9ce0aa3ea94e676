using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation;

/// <summary>
/// What goes wrong. A lost disk must not happen twice at once: replicas protect against one. Until it is made good, nobody ends who does not know of its
/// registration either: the controller has to believe that it lost what was not flushed, which would be the second loss.
/// </summary>
public sealed class Faults(World world)
{
    private bool lacksDisk;
    private long calmUntil;

    public bool IsActive { get; private set; }

    /// <summary>Gets whether the run has random faults, as opposed to a drill.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>
    /// A graceful stop or a full disk shrinks the ISR without the leader. With <c>min.insync.replicas=1</c> that can
    /// leave only the replica whose loss the controller has not noticed yet.
    /// </summary>
    private bool MayShrinkBlindly => !lacksDisk || world.Shape.MinIsr > 1;

    public void Begin()
    {
        IsActive = HasBegun = true;
        world.Sickness.TakeSnapshot();
        Next();
    }

    /// <summary>From now on nothing goes wrong any more, and what did is made good.</summary>
    public void HealAll()
    {
        IsActive = false;
        world.Trace("all is healed");
        world.Network.Heal();
        foreach (var node in world.Nodes)
        {
            node.Resume();
            node.IsDiskFull = node.IsDiskSlow = false;
            node.Health.SkewMs = 0;
            node.Stay();
            node.Start();
        }
    }

    private void Next()
    {
        if (!IsActive)
        {
            return;
        }

        if (world.Now < calmUntil)
        {
            world.At(calmUntil - world.Now, Next);
            return;
        }

        lacksDisk &= !world.Checks.IsWhole();
        var node = world.Nodes[world.Random.Next(world.Nodes.Length)];
        switch (world.Random.Next(24))
        {
            case 0 or 1 or 2:
                Kill(node);
                break;
            case 3:
                Isolate(node);
                break;
            case 4:
                CutOneWay(node);
                break;
            case 5 or 6:
                world.Network.Heal();
                break;
            case 7:
                PauseForAWhile(node);
                break;
            case 8:
                world.Network.Loss = world.Chance(0.5) ? 0.2 : 0.02;
                break;
            case 9 when MayShrinkBlindly:
                node.Leave();
                world.At(world.Between(500, 4_000), node.Start);
                break;
            case 10:
                PowerCut();
                break;
            case 11:
                LoseDisk(node);
                break;
            case 12:
                node.Jump(world.Between(100, 5_000));
                break;
            case 13 when MayShrinkBlindly:
                FillDisk(node);
                break;
            case 14:
                SlowDown(node);
                break;
            case 15:
                Damage(node);
                break;
            case 16:
                CrashReplica(node);
                break;
            case 17:
                world.Sickness.TakeSnapshot();
                break;
            case 18 or 19 or 20 when MayInjure(world.Sickness.Node):
                Injure(world.Sickness.Node);
                break;
            case 21:
                world.Sickness.HangSyncs(world.Between(200, 5_000));
                break;
            case 22:
                world.Sickness.ShiftClock();
                break;
            case 23 when MayInjure(world.Sickness.Node) && world.Sickness.Node.Journal is not null:
                RollBackVoter(world.Sickness.Node);
                break;
        }

        world.At(world.Between(100, 2_500), Next);
    }

    private void Kill(SimNode node)
    {
        if (IsActive && MayEnd(node))
        {
            node.Kill(node.Syncs && world.Chance(0.7));
            world.At(world.Between(20, 3_000), node.Start);
        }
    }

    public void Isolate(SimNode node)
    {
        world.Trace($"node {node.Id} is cut off");
        foreach (var other in world.Nodes.Where(other => other != node))
        {
            world.Network.Cut(node.Id, other.Id);
            world.Network.Cut(other.Id, node.Id);
        }
    }

    private void CutOneWay(SimNode node)
    {
        var other = world.Nodes[world.Random.Next(world.Nodes.Length)];
        world.Trace($"nothing goes from node {node.Id} to node {other.Id}");
        world.Network.Cut(node.Id, other.Id);
    }

    private void PauseForAWhile(SimNode node)
    {
        world.Trace($"node {node.Id} stands still");
        node.Pause();
        world.At(world.Between(100, 5_000), node.Resume);
    }

    private void PowerCut()
    {
        if (!world.Chance(0.3))
        {
            return;
        }

        // One node that does not sync may lose its page cache: the others still hold what it acknowledged.
        var lossy = world.Nodes.All(node => node.IsRegistered) ? world.Nodes.FirstOrDefault(node => !node.Syncs && MayLoseRecords(node)) : null;
        lacksDisk |= lossy is not null;
        foreach (var node in world.Nodes.Where(MayEnd))
        {
            node.Kill(node.Syncs || node == lossy);
            world.At(world.Between(20, 2_000), node.Start);
        }
    }

    /// <summary>Sometimes a follower loses its disk just when it is to join, and is registered anew before the proposal comes to the controller.</summary>
    public void OnProposal(SimNode leader, TopicIdPartition partition, IEnumerable<NodeId> joining)
    {
        var controller = world.ControllerHint;
        if (!IsActive || lacksDisk || leader.Id == controller || world.Random.NextDouble() is var luck && luck >= 0.08 || joining.FirstOrDefault(NodeId.None) is var id && id == NodeId.None)
        {
            return;
        }

        if (luck >= 0.05)
        {
            CrashProposer(leader, partition, id);
            return;
        }

        if (id != controller && world[id].IsUp && world.Checks.CanSpare(id) && world.Nodes.Any(other => other.Controller is { HasAllVoters: true }))
        {
            lacksDisk = true;
            world[id].Kill(losesPower: false);
            world[id].LoseDisk();
            world.At(world.Between(1, 100), world[id].Start);
            world.Network.Cut(leader.Id, controller);
            world.At(world.Between(300, 1_300), () => world.Network.Mend(leader.Id, controller));
        }
    }

    /// <summary>The leader starts again before it hears what came of its proposal, and ends when the one who joined may have missed something.</summary>
    private void CrashProposer(SimNode leader, TopicIdPartition partition, NodeId joining)
    {
        var controller = world.ControllerHint;
        if (joining == controller)
        {
            return;
        }

        world.Network.Cut(controller, leader.Id);
        world.Network.Cut(leader.Id, joining);
        world.At(world.Between(1, 10), () => leader.CrashReplica(partition));
        world.At(world.Between(1_000, 2_500), () =>
        {
            world.Network.Mend(controller, leader.Id);
            world.Network.Mend(leader.Id, joining);
            if (IsActive)
            {
                Kill(leader);
            }
        });
    }

    /// <summary>Sometimes a successor crashes, and is fenced before the controller receives the withdrawal that names it.</summary>
    public void OnWithdrawal(SimNode sender, ReplicaInfo successor)
    {
        if (IsActive && world.Chance(0.1))
        {
            sender.AskController(new FenceBroker(successor.Node, successor.BrokerEpoch, "it has crashed"), static _ => { });
            world.At(0, () => Kill(world[successor.Node]));
        }
    }

    /// <summary>Sometimes a node loses all that it leads about when it writes what one of its coordinators has decided.</summary>
    public void OnCoordinatorStep(SimNode node)
    {
        if (IsActive && world.Chance(0.02) && node.Image.Brokers.GetValueOrDefault(node.Id) is { } broker)
        {
            world.At(world.Between(0, 30), () => node.AskController(new FenceBroker(node.Id, broker.Epoch, "what it leads is to move"), static _ => { }));
        }
    }

    /// <summary>Decides whether a request arrives seconds late, after its successors. That happens in every seventh seed.</summary>
    public bool IsStraggler(double chance) => IsActive && world.Shape.Seed % 7 == 0 && world.Chance(chance);

    /// <summary>One disk, or all of them, as shared storage is; then much is lost when the power goes.</summary>
    private void SlowDown(SimNode node)
    {
        var slow = world.Chance(0.5) ? [node] : world.Nodes;
        foreach (var one in slow)
        {
            one.IsDiskSlow = true;
        }

        world.At(world.Between(500, 3_000), () =>
        {
            if (IsActive)
            {
                PowerCut();
            }

            foreach (var one in slow)
            {
                one.IsDiskSlow = false;
            }
        });
    }

    /// <summary>Returns whether the node is not, and is not about to become, the only candidate of any partition.</summary>
    private bool MayLoseRecords(SimNode node) => world.Checks.IsWhole() && (world.Shape.MinIsr > 1
        || !(node.Replicas.Values.Any(replica => replica.IsProposing) || world.Nodes.Any(other => other.IsLeaving || other.IsDiskFull)));

    private bool MayEnd(SimNode node) => node.IsUp && (!lacksDisk || node.IsRegistered);

    private void CrashAll(SimNode except)
    {
        foreach (var node in world.Nodes.Where(node => node != except && MayEnd(node)))
        {
            node.Kill(node.Syncs);
            world.At(world.Between(20, 4_000), node.Start);
        }
    }

    private void FillDisk(SimNode node)
    {
        world.Trace($"the disk of node {node.Id} is full");
        node.IsDiskFull = true;
        world.At(world.Between(100, 4_000), () => node.IsDiskFull = false);
    }

    private void CrashReplica(SimNode node)
    {
        if (node.Replicas.Count > 0)
        {
            node.CrashReplica(node.Replicas.Keys.ElementAt(world.Random.Next(node.Replicas.Count)));
        }
    }

    /// <summary>A record that every replica holds on its disk can no longer be read on one of them.</summary>
    private void Damage(SimNode node)
    {
        if (lacksDisk || node.Logs.Count == 0 || !world.Checks.IsWhole())
        {
            return;
        }

        var (partition, log) = node.Logs.ElementAt(world.Random.Next(node.Logs.Count));
        var all = world.Nodes.Select(other => other.Logs.GetValueOrDefault(partition)).OfType<SimLog>().ToList();
        var (start, end) = (all.Max(other => other.Start), all.Min(other => other.Flushed));
        if (start < end)
        {
            var offset = world.Random.NextInt64(start, end);
            world.Trace($"offset {offset} of partition {partition.Partition} is damaged on node {node.Id}");
            log.Damage(offset);
        }
    }

    private bool MayInjure(SimNode node) => !lacksDisk && MayLoseRecords(node) && !world.Nodes.Any(other => other.IsPaused)
        && world.Nodes.Any(other => other.Controller is { HasAllVoters: true });

    /// <summary>
    /// Records and metadata are committed while one voter is cut off. Then all nodes crash, and the sick one loses that metadata.
    /// After a restored snapshot, which it cannot notice, all return within the quorum's grace period. After damage to the journal,
    /// the voters that have the metadata return later than that.
    /// </summary>
    private void RollBackVoter(SimNode node)
    {
        var (restoreJournal, crashMs) = (node.Journal.TakeSnapshot(), world.Between(2_000, 4_000));
        (lacksDisk, calmUntil) = (true, world.Now + crashMs + 5_000);
        world.Sickness.TakeSnapshot();
        var (lagging, sharedBatches) =
            (world[world.Voters.Where(id => id != node.Id).MinBy(id => id == world.ControllerHint)], node.Journal.Written.Count);
        Isolate(lagging);
        world.At(crashMs, () =>
        {
            if (!IsActive || !world.Nodes.All(other =>
                other.IsRegistered && !other.IsLeaving && !other.IsDiskSlow && other.Health.RemainingHangMs == 0)
                || !world.Checks.CanSpare(node.Id, others: 1) || node.Replicas.Values.Any(replica => replica.IsProposing))
            {
                return;
            }

            world.Network.Heal();
            var isDamaged = world.Chance(0.4);
            foreach (var other in world.Nodes)
            {
                other.Kill(other.Syncs);
                var isLate = isDamaged && other != node && other != lagging;
                world.At(isLate ? world.Between(4_000, 4_900) : world.Between(1_000, 1_900), other.Start);
            }

            if (isDamaged)
            {
                node.Journal.LoseBatchesFrom(sharedBatches);
                return;
            }

            world.Sickness.Restore();
            restoreJournal();
        });
    }

    /// <summary>
    /// The sick node stops, and returns with older or damaged files. Often the others crash too, then or when it is
    /// back.
    /// </summary>
    private void Injure(SimNode node)
    {
        lacksDisk = true;
        node.Kill(losesPower: node.Syncs);
        if (world.Chance(0.5))
        {
            world.Sickness.Restore();
        }
        else
        {
            world.Sickness.DamageFiles();
        }

        var startMs = world.Between(20, 1_000);
        world.At(startMs, node.Start);
        if (world.Chance(0.5))
        {
            CrashAll(except: node);
        }
        else
        {
            var other = world.Nodes[world.Random.Next(world.Nodes.Length)];
            world.At(startMs + world.Between(0, 1_000), () => Kill(other));
        }
    }

    /// <summary>Only when every replica is in sync, and all voters hold the journal: what one disk held, two others hold.</summary>
    private void LoseDisk(SimNode node)
    {
        if (!MayLoseRecords(node) || world.Nodes.Any(other => other.IsPaused) || !world.Nodes.Any(other => other.Controller is { HasAllVoters: true }))
        {
            return;
        }

        lacksDisk = true;
        node.Kill(losesPower: true);
        switch (world.Random.Next(3))
        {
            case 0 when !node.Syncs:
                // Only the page cache is lost.
                break;
            case 1:
                node.LoseTails();
                break;
            default:
                node.LoseDisk();
                break;
        }

        if (world.Chance(0.3))
        {
            CrashAll(except: node);
        }

        world.At(world.Between(20, 3_000), node.Start);
    }
}
