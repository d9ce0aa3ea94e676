using System.Diagnostics;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace ActorBroker.Benchmarks;

/// <summary>
/// An upper bound on what the invariants cost a produced batch: all steps of a leader's core and two followers' cores,
/// including their checks, against the CPU time of three nodes for one replicated batch of 2 KiB.
/// </summary>
internal static class InvariantsBenchmark
{
    private const int Rounds = 7;
    private const int Batches = 1_000_000;

    public static int Run()
    {
        var cores = new ReplicatedCores();
        _ = Measure(cores);
        var coresNs = Enumerable.Range(0, Rounds).Select(_ => Measure(cores)).Order().ElementAt(Rounds / 2);
        var nodesNs = ReplicationBenchmark.MeasureCpuNsPerAppend(batchBytes: 2 << 10, inFlight: 8);
        Console.WriteLine($"three cores with their invariants {coresNs,10:0} ns per batch");
        Console.WriteLine($"three nodes                       {nodesNs,10:0} CPU ns per batch");
        Console.WriteLine($"share                             {coresNs / nodesNs,10:P1}");
        return 0;
    }

    private static double Measure(ReplicatedCores cores)
    {
        var started = Stopwatch.GetTimestamp();
        for (var i = 0; i < Batches; i++)
        {
            cores.CommitBatch();
        }

        return Stopwatch.GetElapsedTime(started).TotalNanoseconds / Batches;
    }

    /// <summary>The cores of one partition, without logs or a network. All records are in epoch 0.</summary>
    private sealed class ReplicatedCores : IEpochHistory
    {
        private readonly LeaderCore leader = new(new LeaderSettings());
        private readonly FollowerCore[] followers = [new(), new()];
        private readonly List<LeaderEffect> leaderEffects = [];
        private readonly List<FollowerEffect> followerEffects = [];
        private Offset end;

        public ReplicatedCores()
        {
            NodeId[] nodes = [new(0), new(1), new(2)];
            var replicas = nodes.Select(static node => new ReplicaInfo(node, new BrokerEpoch(1), IsFenced: false));
            var state = new PartitionState(Latest, default, nodes[2], [.. replicas], [.. nodes]);
            followers[0].Step(new BecomeFollower(nodes[0], state, default, this, false), default, []);
            followers[1].Step(new BecomeFollower(nodes[1], state, default, this, false), default, []);
            var rule = new DurabilityRule(MinInSyncReplicas: 2, AfterFlush: false);
            leader.Step(new BecomeLeader(nodes[2], state, default, this, rule, AfterSession: 0), default, leaderEffects);
            Deliver();
        }

        public LeaderEpoch Latest => new(0);

        public EpochEnd EndOf(LeaderEpoch epoch) => new(Latest, end);

        public LeaderEpoch At(Offset offset) => Latest;

        public void CommitBatch()
        {
            end += 1;
            leader.Step(new Appended(end - 1, end, Bytes: 1), default, leaderEffects);
            Deliver();
            if (leader.HighWatermark != end)
            {
                throw new InvalidOperationException($"The batch before offset {end} was not committed.");
            }
        }

        /// <summary>High watermarks travel with the next batch, as they do under load.</summary>
        private void Deliver()
        {
            for (var i = 0; i < leaderEffects.Count; i++)
            {
                var effect = leaderEffects[i];
                if (effect.Kind == LeaderEffectKind.PushTail)
                {
                    followers[effect.Node.Value].Step(effect.Push, default, followerEffects);
                    followers[effect.Node.Value].Step(new Written(end), default, followerEffects);
                    leader.Step(followerEffects[^1].Ack, default, leaderEffects);
                }
                else if (effect.Kind == LeaderEffectKind.SendFetchState)
                {
                    followers[effect.Node.Value].Step(effect.FetchState, default, followerEffects);
                    leader.Step(followerEffects[^1].State, default, leaderEffects);
                }

                followerEffects.Clear();
            }

            leaderEffects.Clear();
        }
    }
}
