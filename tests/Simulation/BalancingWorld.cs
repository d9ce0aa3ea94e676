using ActorBroker.Metadata;
using ActorBroker.Metadata.ContinuousBalancing;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace Simulation;

/// <summary>Runs continuous balancing while brokers join, die and fill up, operators intervene, and controllers change.</summary>
internal sealed class BalancingWorld(int seed, Action<string>? trace = null)
{
    private const long HourMs = 3_600_000;

    private readonly Random random = new(seed);
    private readonly SimBalancedCluster cluster = new(seed);
    private readonly HashSet<TopicIdPartition> manual = [];

    /// <summary>Most seeds save time with a longer interval. The others have the default settings.</summary>
    private readonly BalancingOptions options =
        seed % 100 == 0 ? new() { Enabled = true } : new() { Enabled = true, IntervalMs = 100_000, MaxMoves = 2 + (seed % 7) };

    private ContinuousBalancer balancer = new();
    private BalancerRound? round;
    private MonotonicTime? manualAt;
    private MonotonicTime lastMoveAt;

    public int Moves { get; private set; }

    public int Cancellations { get; private set; }

    private ClusterImage Image => cluster.State.Image;

    public void Run()
    {
        cluster.Create();
        RunFor(HourMs, hasFaults: true);
        Heal();
        var deadline = cluster.Now + (8 * HourMs);
        for (lastMoveAt = cluster.Now; cluster.Now - lastMoveAt < options.DeadBrokerTimeoutMs + (2 * options.SettleTimeMs);)
        {
            Require(cluster.Now < deadline, "the moves do not end");
            RunRound(hasFaults: false);
        }

        CheckOutcome();
        var moves = Moves;
        RunFor(seed % 1_000 == 0 ? 24 * HourMs : 0, hasFaults: false);
        Require(Moves == moves, "a balanced cluster started to move again");
    }

    private void RunFor(long durationMs, bool hasFaults)
    {
        for (var end = cluster.Now + durationMs; cluster.Now < end;)
        {
            RunRound(hasFaults);
        }
    }

    private void RunRound(bool hasFaults)
    {
        cluster.Now += options.IntervalMs;
        var before = Image;
        cluster.Replicate();
        CheckSafety(before);
        manual.RemoveWhere(id => !SimBalancedCluster.Find(Image, id).IsReassigning);
        cluster.Report(lossPercentage: hasFaults ? 5 : 0);
        round = balancer.RunRound(cluster.State, options, cluster.Now);

        // Faults strike between planning and deciding.
        if (hasFaults && random.Next(450_000) < options.IntervalMs)
        {
            InjectFault();
        }

        if (round is not null)
        {
            before = Image;
            foreach (var step in ((BalancerStepsTaken)cluster.Decide(round.Command)).Steps)
            {
                CheckStep(step, SimBalancedCluster.Find(before, step.Partition));
            }

            CheckSafety(before);
        }
    }

    private void InjectFault()
    {
        var broker = cluster.Brokers[random.Next(cluster.Brokers.Count)];
        (string Name, Action Run) fault = random.Next(10) switch
        {
            < 3 when Image.Brokers[broker].Fenced => ("restart", () => cluster.Start(broker)),
            < 3 => ("crash", () => cluster.Kill(broker)),
            < 5 => ("add a broker", cluster.AddBroker),
            5 => ("fill the disk", () => cluster.FillDisk(broker)),
            6 => ("maintenance", () => cluster.SetMode(BrokerModes.MaintenanceConfig, random.Next(2) == 0 ? broker : null)),
            7 => ("drain", () => cluster.SetMode(BrokerModes.DrainingConfig, broker)),
            8 => ("reassign", () => Reassign(cluster.Partitions[random.Next(cluster.Partitions.Count)], broker)),
            _ => ("change the controller", ChangeController),
        };
        trace?.Invoke($"{cluster.Now}: {fault.Name} ({broker})");
        fault.Run();
    }

    private void ChangeController()
    {
        cluster.ChangeController();
        (balancer, round, manualAt) = (new(), null, null);
    }

    private void Reassign(TopicIdPartition id, NodeId to)
    {
        var partition = SimBalancedCluster.Find(Image, id);
        var origin = partition.Replicas.RemoveRange(partition.Adding);
        var wanted = new Reassignment(
            new(Image.FindTopic(id.TopicId)!.Name, id.Partition), origin.Contains(to) ? null : origin.SetItem(0, to));
        if (((AlterPartitionReassignmentsReply)cluster.Decide(new AlterPartitionReassignments([wanted]))).Partitions[0].Verdict.IsOk)
        {
            manual.Add(id);
            manualAt = cluster.Now;
        }
    }

    /// <summary>Leaves at most one broker dead, and none that a partition or a manual move depends on.</summary>
    private void Heal()
    {
        trace?.Invoke($"{cluster.Now}: the faults end");
        cluster.SetMode(BrokerModes.MaintenanceConfig, null);
        var canSpareOne = manual.Count == 0
            && cluster.Partitions.TrueForAll(id => SimBalancedCluster.Find(Image, id).Leader != NodeId.None);
        cluster.DownSince.Keys.Order().Skip(canSpareOne ? 1 : 0).ToList().ForEach(cluster.Start);
    }

    private void CheckStep(BalancerStep step, PartitionImage before)
    {
        trace?.Invoke($"{cluster.Now}: {step.Partition} to {string.Join(',', step.Target ?? [])}: {step.Reason}");
        lastMoveAt = cluster.Now;
        Require(!manual.Contains(step.Partition), "a manual reassignment was replaced");
        if (step.Target is not { } target)
        {
            Cancellations++;
            return;
        }

        Moves++;
        Require(!(cluster.Now - manualAt < options.ManualPauseMs), "a move started during the pause after a manual reassignment");
        Require(target.Length == before.Replicas.Length, "the replication factor changed");
        var moving = cluster.Partitions.Except(manual).Count(id => SimBalancedCluster.Find(Image, id).IsReassigning);
        Require(moving <= options.MaxMoves, "too many moves");
        var mayShareRacks = cluster.DownSince.Count > 0 || cluster.RestartedAt == cluster.Now;
        Require(mayShareRacks || Racks(target) >= Racks(before.Replicas), "a rack was lost");
        foreach (var added in target.Except(before.Replicas))
        {
            Require(Image.Brokers[added].IsActive && Image.Modes.Of(added) == BrokerMode.Normal, "the target is out of service");
        }

        foreach (var removed in before.Replicas.Except(target).Where(id => cluster.DownSince.ContainsKey(id) && !cluster.WasDrained(id)))
        {
            var downMs = cluster.Now - cluster.DownSince[removed];
            Require(downMs == 0 || downMs >= options.DeadBrokerTimeoutMs, "a replica was rebuilt before the timeout");
        }
    }

    private void CheckSafety(ClusterImage before)
    {
        foreach (var id in ReferenceEquals(before, Image) ? [] : cluster.Partitions.Except(manual))
        {
            Require(InSync(Image, id) >= InSync(before, id), "the number of in-sync replicas fell");
        }

        static int InSync(ClusterImage image, TopicIdPartition id) =>
            SimBalancedCluster.Find(image, id).Isr.Count(broker => image.Brokers[broker].IsActive);
    }

    private void CheckOutcome()
    {
        var partitions = cluster.Partitions.ConvertAll(id => SimBalancedCluster.Find(Image, id));
        Require(!partitions.Exists(static one => one.IsReassigning) && !BalancingLedger.Moves(Image).Any(), "a move is stuck");
        var inService = cluster.Brokers.FindAll(id => Image.Brokers[id].IsActive && Image.Modes.Of(id) == BrokerMode.Normal);
        var roomy = inService.FindAll(id => !cluster.WasFilled(id));
        foreach (var partition in partitions)
        {
            foreach (var held in partition.Replicas.Where(id => !inService.Contains(id) || cluster.IsFull(id)))
            {
                var racks = Image.Brokers[held].Fenced ? 0 : Racks(partition.Replicas);
                Require(
                    !roomy.Except(partition.Replicas).Any(id => Racks(partition.Replicas.Replace(held, id)) >= racks),
                    $"broker {held} is dead, draining or full, and retains a replica that could move");
            }
        }

        if (!cluster.HasRacks && roomy.Count > 0 && roomy.Count == inService.Count && round!.Restriction is null)
        {
            var used = roomy.ConvertAll(cluster.BytesOn);
            Require(used.Max() - used.Min() <= (0.2 * used.Average()) + (2 * SimBalancedCluster.MaxPartitionBytes), "the disks are uneven");
        }
    }

    private int Racks(IEnumerable<NodeId> brokers) => brokers.DistinctBy(id => Image.Brokers[id].Rack).Count();

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            throw new LawBrokenException($"balancing, at {cluster.Now}: {violation}");
        }
    }
}
