namespace ActorBroker.FaultHarness;

/// <summary>Faults that must cost the cluster only the members that they affect.</summary>
internal static class MembershipEvents
{
    /// <summary>Outlasts the delayed reactions to a fault.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(5);

    /// <summary>Kills all but one of the nodes that are not voters, although they are half of the cluster.</summary>
    /// <param name="inTurn">Whether the cluster recovers between the kills.</param>
    [Event("lose-brokers")]
    public static async Task LoseBrokersAsync(Run run, BrokerCluster cluster, bool inTurn = false)
    {
        int[] lost = [.. cluster.Nodes.Ids.Except(cluster.Voters).SkipLast(1)];
        await KillAsync(run, cluster, lost, inTurn);
        await run.Steps.AwaitWithoutAsync("continue without them", () => Task.Delay(Aftermath), lost);
        cluster.RequireMembers(cluster.Nodes.Ids.Except(lost));
        await run.Steps.RunAsync("restart them", () => cluster.Nodes.Restart(lost));
    }

    /// <summary>Kills two of three voters. The third must keep responding, and the return of one voter must suffice.</summary>
    [Event("lose-majority")]
    public static async Task LoseMajorityAsync(Run run, BrokerCluster cluster, bool inTurn = false)
    {
        await KillAsync(run, cluster, inTurn ? [1] : [], inTurn: true);
        await run.Steps.DisturbAsync(2, "lose the majority, and continue without", _ =>
        {
            cluster.Send(Signal.Kill, inTurn ? [2] : [1, 2]);
            Thread.Sleep(TimeSpan.FromSeconds(8));
            var responds = cluster.View.TryDescribe(3).Brokers is not [];
            cluster.Nodes.Restart(1);
            if (!responds)
            {
                throw new TimeoutException("node 3 stopped responding without a majority of the voters");
            }
        }, "restart", id => cluster.Nodes.Restart(id));
        cluster.RequireMembers([3]);
    }

    /// <summary>A pause and a cut that end before the failure detector reacts must change nothing.</summary>
    [Event("brief-faults")]
    public static async Task BriefFaultsAsync(Run run, ActorCluster cluster)
    {
        var singleton = cluster.FindSingleton();
        await TimedEvents.FreezeAsync(run, cluster, "controller", 300, 300);
        await TimedEvents.CutBrieflyAsync(run, cluster, "1+2", 300, 300);
        await run.Steps.AwaitAsync("continue", () => Task.Delay(Aftermath));
        cluster.RequireMembers(cluster.Nodes.Ids);
        if (cluster.FindSingleton() != singleton)
        {
            throw new TimeoutException($"the singleton {singleton} was replaced after faults of 300 ms");
        }
    }

    /// <summary>Cuts the link between two voters, which must cost exactly one of them.</summary>
    [Event("cut-pair")]
    public static async Task CutPairAsync(Run run, BrokerCluster cluster)
    {
        var pair = await Roles.ChooseAsync(run, cluster, "voter+voter");
        var cut = new Cut(cluster.Network, [pair[0]], [pair[1]]);
        var outcomes = pair.Select(id => cluster.FindDefects([.. cluster.Nodes.Ids.Except([id])]).ToList());
        await run.Steps.AwaitAsync($"cut node {pair[0]} from node {pair[1]}", async () =>
        {
            cut.Start();
            try
            {
                await Steps.RequireAsync("exactly one of the two is removed", () => outcomes.MinBy(Enumerable.Count)!, run.Timeout);
            }
            finally
            {
                cut.Heal();
            }
        });
    }

    /// <summary>Cuts a node off from several others. It must be the only one that is removed, whatever its rank.</summary>
    [Event("bad-host")]
    public static async Task BadHostAsync(Run run, BrokerCluster cluster, string node, string peers, string direction = "both")
    {
        var id = (await Roles.ChooseAsync(run, cluster, node))[0];
        var cut = new Cut(cluster.Network, [id], await Roles.ChooseAsync(run, cluster, peers, id), direction);
        var others = cluster.Nodes.Ids.Except([id]).ToDictionary(static other => other, other => cluster.CountRemovals(other));
        await run.Steps.DisturbAsync([id], $"cut {peers} ({direction}) from", cut.Start, "reconnect", cut.Heal, Aftermath);
        List<int> removed = [.. others.Keys.Where(other => cluster.CountRemovals(other) > others[other])];
        run.Report.Add("no other node is removed", removed is [], string.Join(", ", removed));
    }

    /// <summary>Pauses each broker in turn, also those that the controller's node does not monitor. Each must be fenced early.</summary>
    [Event("fence-each")]
    public static async Task FenceEachAsync(Run run, BrokerCluster cluster)
    {
        // The failure detector is more patient for a while after the delays of a start.
        await Task.Delay(TimeSpan.FromSeconds(30));
        foreach (var id in cluster.Nodes.Ids.Except(cluster.Voters))
        {
            await run.Steps.AwaitAsync($"pause node {id} until it is fenced", async () =>
            {
                cluster.Send(Signal.Pause, id);
                try
                {
                    await Steps.RequireAsync($"node {id} is fenced", () => cluster.View.Describe(1).Brokers
                        .Where(broker => broker.NodeId == id).Select(static _ => "it is listed"), TimeSpan.FromSeconds(6));
                }
                finally
                {
                    cluster.Send(Signal.Resume, id);
                }
            });
        }

        cluster.RequireMembers(cluster.Nodes.Ids);
    }

    private static async Task KillAsync(Run run, BrokerCluster cluster, int[] ids, bool inTurn)
    {
        List<int> down = [];
        foreach (var batch in ids.Chunk(inTurn ? 1 : ids.Length))
        {
            down.AddRange(batch);
            await run.Steps.AwaitWithoutAsync(
                $"kill node {string.Join(", ", batch)}", () => Task.Run(() => cluster.Send(Signal.Kill, batch)), [.. down]);
        }
    }
}
