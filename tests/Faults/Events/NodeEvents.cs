namespace ActorBroker.FaultHarness;

/// <summary>
/// Makes nodes unavailable until every workload has continued without them, and for some more seconds. <see cref="Roles"/> names them.
/// The default is the controller: as the oldest member, it has also taken over partitions and tasks from the other nodes.
/// </summary>
internal static class NodeEvents
{
    [Event("kill")]
    public static Task KillAsync(Run run, ProcessCluster cluster, string nodes = "controller", int seconds = 0) => DisturbAsync(
        run, cluster, nodes, seconds, "kill", ids => cluster.Send(Signal.Kill, ids), "restart", ids => cluster.Nodes.Restart(ids));

    [Event("pause")]
    public static Task PauseAsync(Run run, ProcessCluster cluster, string nodes = "controller", int seconds = 0) => DisturbAsync(
        run, cluster, nodes, seconds, "pause", ids => cluster.Send(Signal.Pause, ids), "resume", ids => cluster.Send(Signal.Resume, ids));

    /// <summary>Cuts nodes off from the other nodes. Clients still reach them, so they could trap clients.</summary>
    /// <param name="direction">Which of their packets are lost: in, out or both.</param>
    [Event("cut")]
    public static Task CutAsync(Run run, ProcessCluster cluster, string nodes = "controller", int seconds = 0, string direction = "both")
    {
        Cut? cut = null;
        return DisturbAsync(run, cluster, nodes, seconds, direction == "both" ? "cut off" : $"cut off ({direction})", ids =>
        {
            cut = new(cluster.Network, ids, [.. cluster.Nodes.Ids.Except(ids)], direction);
            cut.Start();
            cluster.OnCut(ids, isCut: true);
        }, "reconnect", ids =>
        {
            cluster.OnCut(ids, isCut: false);
            cut!.Heal();
        });
    }

    /// <summary>Cuts only the link between the controller and one other node. That node is the junior, so it gives way.</summary>
    [Event("cut-link")]
    public static async Task CutLinkAsync(Run run, ProcessCluster cluster)
    {
        var controller = await cluster.FindControllerAsync();
        await run.Steps.DisturbAsync(
            (controller % cluster.Nodes.Count) + 1, $"cut node {controller} from", id => cluster.Network.Cut(id, [controller]),
            "reconnect", id => cluster.Network.Heal(id, [controller]));
    }

    private static async Task DisturbAsync(
        Run run, ProcessCluster cluster, string nodes, int seconds,
        string fault, Action<int[]> inject, string recovery, Action<int[]> recover)
    {
        var ids = await Roles.ChooseAsync(run, cluster, nodes);
        await run.Steps.DisturbAsync(ids, fault, () => inject(ids), recovery, () => recover(ids), TimeSpan.FromSeconds(seconds));
    }
}
