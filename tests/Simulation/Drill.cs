using ActorBroker.Metadata;
using ActorBroker.Model;

namespace Simulation;

/// <summary>The faults under which pauses are bounded.</summary>
public enum DrillFault
{
    Crash,
    Freeze,
    Isolation,
    GracefulStop,
    FullDisk,
    LostDisk,
    ReplicaCrash,
    ClockJump,

    /// <summary>All nodes crash, and one stays down.</summary>
    PowerCut,

    /// <summary>The controllers lose their majority while all brokers keep running.</summary>
    NoQuorum,

    /// <summary>Two of the three controller nodes crash, and later one returns.</summary>
    MajorityCrash,
    HungDisk,
    SlowDisk,

    /// <summary>A disk hangs again and again, with short recoveries.</summary>
    FlakyDisk,

    /// <summary>All disks become equally slow.</summary>
    SlowStorage,

    /// <summary>All nodes crash, and one returns with an earlier snapshot of its directory.</summary>
    OlderDirectory,

    /// <summary>All nodes crash, one has lost writes, and the elected replicas hear from the others only after the timeout.</summary>
    LateCandidates,
}

/// <summary>Applies one fault to a healthy cluster and bounds the pause of every API family while the fault lasts.</summary>
public sealed class Drill(World world)
{
    /// <summary>Covers a controller election, a broker session timeout and an ISR change.</summary>
    private const int FailoverBoundMs = 4_000;

    /// <summary>How long a majority with a restarted voter waits for the remaining one.</summary>
    private const int RestartGraceMs = SimJournal.RestartGraceTicks * 50;

    /// <summary>The bound for requests that the fault must not affect.</summary>
    private const int UnaffectedBoundMs = 1_500;

    /// <summary>An isolated broker closes its client connections after this time, and then periodically.</summary>
    private const int IsolationDetectedMs = 2_000;
    private const int IsolatedConnectionMs = 1_000;

    private const int DurationMs = 11_000;
    private const int ProbeIntervalMs = 100;

    private long nextDisconnectAt = long.MaxValue;
    private bool isOver;

    public DrillFault Fault { get; } = (DrillFault)(world.Shape.Seed % Enum.GetValues<DrillFault>().Length);

    /// <summary>Gets the running node that cluster membership has excluded, if any.</summary>
    public SimNode? Unreachable { get; private set; }

    public void Run()
    {
        Probe();
        world.Advance(() => world.Now < 30_000 && !(world.Progress.HasStarted && world.Checks.IsWhole()));
        if (!world.Progress.HasStarted)
        {
            throw new LawBrokenException("some requests never succeeded, although there was no fault");
        }

        var node = world.Chance(0.5) ? world[world.ControllerHint] : AnyNode();
        world.Trace($"drill: {Fault}, node {node.Id}");
        Apply(node);
        var lacksVoter = Fault is DrillFault.PowerCut or DrillFault.MajorityCrash;
        Observe(FailoverBoundMs + (lacksVoter ? RestartGraceMs : 0), static (_, _) => true);
        (Unreachable, isOver) = (null, true);
    }

    private void Apply(SimNode node)
    {
        switch (Fault)
        {
            case DrillFault.Crash:
                node.Kill(losesPower: true);
                break;
            case DrillFault.Freeze:
                Unreachable = node;
                node.Pause();
                break;
            case DrillFault.Isolation:
                Unreachable = node;
                world.Faults.Isolate(node);
                nextDisconnectAt = world.Now + IsolationDetectedMs;
                break;
            case DrillFault.GracefulStop:
                node.Leave();
                break;
            case DrillFault.FullDisk:
                node.IsDiskFull = true;
                break;
            case DrillFault.LostDisk:
                node.Kill(losesPower: false);
                node.LoseDisk();
                world.At(world.Between(20, 3_000), node.Start);
                break;
            case DrillFault.ReplicaCrash:
                node.Replicas.Keys.ToList().ForEach(node.CrashReplica);
                break;
            case DrillFault.ClockJump:
                node.Jump(world.Between(100, 5_000));
                break;
            case DrillFault.PowerCut:
                CutPower(staysDown: node);
                break;
            case DrillFault.NoQuorum:
                world.Network.DropsJournalRequests = true;
                Observe(UnaffectedBoundMs, static (family, _) => family != ApiFamily.Admin);
                world.Network.DropsJournalRequests = false;
                break;
            case DrillFault.MajorityCrash:
                CrashMajority();
                break;
            case DrillFault.HungDisk:
                node.Health.Hang(DurationMs);
                break;
            case DrillFault.SlowDisk or DrillFault.FlakyDisk:
                Sicken(node);
                break;
            case DrillFault.SlowStorage:
                SlowDownAll();
                break;
            case DrillFault.OlderDirectory:
                world.Sickness.TakeSnapshot();
                AdvanceBy(world.Between(200, 2_000));
                CutPower(staysDown: null);
                world.Sickness.Restore();
                break;
            case DrillFault.LateCandidates:
                DelayCandidates();
                break;
        }
    }

    /// <summary>The node must be demoted within seconds, and stay out for as long as its disk is sick.</summary>
    private void Sicken(SimNode node)
    {
        node.IsDiskSlow = Fault == DrillFault.SlowDisk;
        var since = world.Now;
        while (world.Now < since + DurationMs)
        {
            if (Fault == DrillFault.FlakyDisk && (world.Now - since) % 2_000 < ProbeIntervalMs)
            {
                node.Health.Hang(1_500);
            }

            AdvanceBy(ProbeIntervalMs - ((world.Now - since) % ProbeIntervalMs));
            var image = world[world.ControllerHint].Image;
            if (world.Now > since + 5_000
                && image.Topics.Values.Any(topic => topic.Partitions.Any(partition => partition.Isr.Contains(node.Id))))
            {
                throw new LawBrokenException($"{Fault}: node {node.Id} is in sync {world.Now - since} ms after its disk became sick");
            }
        }

        node.IsDiskSlow = false;
    }

    /// <summary>The producer pauses, so that no leader commits other records in the place of the lost ones.</summary>
    private void DelayCandidates()
    {
        var sick = world.Sickness.Node;
        world.Client.IsPaused = true;
        AdvanceBy(1_000);
        CutPower(staysDown: null);
        foreach (var (node, (id, log)) in world.Nodes.SelectMany(static node => node.Logs, static (node, log) => (node, log)))
        {
            if (id.TopicId == Client.TopicId)
            {
                log.HighWatermark = log.End;
                log.TruncateTo(new Offset(node == sick ? Math.Max(log.Start, log.End - 3) : log.End));
            }
        }

        world.Network.DropsFollowerStates = true;
        AdvanceBy(world.CandidateTimeoutMs + 3_000);
        world.Network.DropsFollowerStates = false;
        AdvanceBy(2_000);
        world.Client.IsPaused = false;
    }

    private void SlowDownAll()
    {
        foreach (var node in world.Nodes)
        {
            node.IsDiskSlow = true;
        }

        for (var until = world.Now + (DurationMs / 2); world.Now < until; AdvanceBy(ProbeIntervalMs))
        {
            if (world.Nodes.FirstOrDefault(node => world[world.ControllerHint].Controller?.HasDemoted(node.Id) == true) is { } demoted)
            {
                throw new LawBrokenException($"node {demoted.Id} is demoted although all disks are equally slow");
            }
        }

        foreach (var node in world.Nodes)
        {
            node.IsDiskSlow = false;
        }
    }

    private void AdvanceBy(long durationMs)
    {
        var until = world.Now + durationMs;
        world.Advance(() => world.Now < until);
    }

    /// <summary>A returning node that does not sync keeps its page cache, as after <c>kill -9</c>.</summary>
    private void CutPower(SimNode? staysDown)
    {
        foreach (var node in world.Nodes)
        {
            node.Kill(losesPower: node.Syncs || node == staysDown);
            if (node != staysDown)
            {
                world.At(world.Between(20, 300), node.Start);
            }
        }
    }

    private void CrashMajority()
    {
        var crashed = world.Voters.RemoveAt(world.Random.Next(world.Voters.Length));
        var partitions = AnyNode().Image.FindTopic(Client.TopicId)!.Partitions;
        foreach (var id in crashed)
        {
            world[id].Kill(world[id].Syncs);
        }

        // Reads need only the leader. Writes need every in-sync replica, because the ISR cannot shrink.
        Observe(UnaffectedBoundMs, (family, key) => key is int index
            && (family == ApiFamily.Fetch ? !crashed.Contains(partitions[index].Leader) : !partitions[index].Isr.Any(crashed.Contains)));
        world[crashed[world.Random.Next(crashed.Length)]].Start();
    }

    private void Observe(long boundMs, Func<ApiFamily, object, bool> isRequired)
    {
        var since = world.Now;
        while (world.Now < since + DurationMs)
        {
            AdvanceBy(ProbeIntervalMs);
            world.Progress.Check(Fault, since, boundMs, isRequired);
        }
    }

    /// <summary>Sends the requests that the other clients send rarely or never.</summary>
    private void Probe()
    {
        if (isOver)
        {
            return;
        }

        world.At(ProbeIntervalMs, Probe);
        if (world.Now >= nextDisconnectAt)
        {
            // An isolated coordinator keeps returning CONCURRENT_TRANSACTIONS, so its producers never time out.
            world.Producers.Disconnect(Unreachable!.Id);
            nextDisconnectAt += IsolatedConnectionMs;
        }

        var reachable = world.Nodes.Where(node => node.IsUp && node != Unreachable).ToList();
        var node = reachable.ElementAtOrDefault(world.Random.Next(reachable.Count));
        if (node?.Image.FindTopic(Client.TopicId) is not { } topic)
        {
            return;
        }

        AlterTopic(node);
        foreach (var partition in topic.Partitions)
        {
            var id = new TopicIdPartition(topic.Id, partition.Index);
            if (reachable.Find(other => other.Id == partition.Leader)?.ReplicaOf(id) is { IsLeading: true } leader)
            {
                leader.OnDelete(new Offset(leader.Log.Start + (world.Client.IsPaused ? 0 : 1)));
                if (world.Checks.ShowsAcknowledged(leader))
                {
                    world.Progress.Note(ApiFamily.Fetch, partition.Index);
                }
            }
        }
    }

    private void AlterTopic(SimNode through)
    {
        var edit = new ConfigEdit("retention.ms", ConfigOperation.Set, $"{world.Now}");
        through.AskController(new AlterConfigs([new ResourceEdits(ConfigResource.Topic(Client.TopicName), [edit], false)], false), reply =>
        {
            if (reply is AlterConfigsReply([(_, { IsOk: true })]))
            {
                world.Progress.Note(ApiFamily.Admin, Client.TopicName);
            }
        });
    }

    private SimNode AnyNode() => world.Nodes[world.Random.Next(world.Nodes.Length)];
}
