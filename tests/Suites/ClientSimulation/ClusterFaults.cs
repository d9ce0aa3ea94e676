namespace ClientSimulation;

/// <summary>Injects the faults that affect a whole broker, partition or client host.</summary>
internal sealed class ClusterFaults(SimulatedCluster cluster)
{
    private readonly Dice dice = cluster.DiceOf("faults");

    /// <summary>Injects the faults of one round, and completes when the last one has ended.</summary>
    public async Task InjectAsync()
    {
        for (var i = 0; i < 3; i++)
        {
            await cluster.Loop.DelayAsync(dice.Next(2500));
            await (dice.NextDouble() switch
            {
                < 0.12 => DisconnectHostAsync(),
                < 0.15 => CrashAsync(),
                < 0.18 when cluster.IsReplicated => IsolateAsync(),
                _ when cluster.IsReplicated => MoveLeadersAsync(),
                < 0.25 => CrashAsync(),
                < 0.4 when cluster.Topics.Exists(topic => topic.LosesTail) => CrashAsync(),
                _ => Task.CompletedTask,
            });
        }
    }

    /// <summary>Disconnects a client briefly, or for longer than the session, transaction or delivery timeout.</summary>
    private async Task DisconnectHostAsync()
    {
        if (cluster.Hosts.FindAll(host => host is { Faults: HostFaults.All, Connections.Count: > 0 }) is not { Count: > 0 } hosts)
        {
            return;
        }

        var host = dice.Pick(hosts);
        cluster.Report.Fault(host.Name, "client outages");
        host.Disconnect();
        await cluster.Loop.DelayAsync(dice.Pick(2000, 50_000, 75_000, 130_000));
        host.IsOffline = false;
    }

    private async Task CrashAsync()
    {
        var node = dice.Pick(cluster.Kafka.Nodes);
        cluster.Report.Fault($"node {node.Id}", "broker crashes");
        await cluster.Loop.FreezeAsync(() => node.KillAsync());
        foreach (var topic in cluster.Topics.Where(topic => topic.LosesTail))
        {
            if (node.LoseUnsyncedTail(topic.Name) > 0)
            {
                cluster.Report.Fault(topic.Name, "truncations");
                topic.MarkTruncated();
            }
        }

        await cluster.Loop.DelayAsync(dice.Next(2000));
        await cluster.Loop.FreezeAsync(() => node.StartAsync());
    }

    /// <summary>Cuts a broker off from the other brokers. Clients still reach it, as a stale leader and coordinator.</summary>
    private async Task IsolateAsync()
    {
        var node = dice.Pick(cluster.Kafka.Nodes);
        cluster.Report.Fault($"node {node.Id}", "isolated brokers");
        var cut = cluster.Kafka.Faults.Partition([node.Id]);
        await cluster.Loop.FreezeAsync(() => Task.Delay(dice.Next(500)));
        await cluster.Loop.DelayAsync(dice.Pick(3000, 60_000));
        cut.Stop();
    }

    /// <summary>Moves about half of the leaders. Those of internal topics take their coordinators with them.</summary>
    private async Task MoveLeadersAsync()
    {
        try
        {
            var moves = new Dictionary<TopicPartition, IReadOnlyList<int>?>();
            foreach (var topic in (await cluster.Admin.ListTopicsAsync(includeInternal: true)).OrderBy(topic => topic.Name))
            {
                foreach (var partition in topic.Partitions.Where(_ => dice.Chance(0.5)))
                {
                    moves[new TopicPartition(topic.Name, partition.Partition)] = [.. partition.Replicas.Skip(1), partition.Replicas[0]];
                }
            }

            await cluster.Admin.Partitions.ReassignAsync(moves);
            var elections = await cluster.Admin.Partitions.ElectLeadersAsync(moves.Keys);
            foreach (var election in elections.Where(election => election.Error == ErrorCode.None))
            {
                cluster.Report.Fault($"{election.Item}", "leader changes");
            }
        }
        catch (KafkaException error) when (error.IsRetriable)
        {
            cluster.Report.Trace("admin", $"failed to move leaders: {error.Message}");
        }
    }
}
