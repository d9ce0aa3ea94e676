namespace ActorBroker.FaultHarness;

/// <summary>
/// Makes one node unavailable until every workload has continued without it. The default is the controller: as the oldest member, it has
/// also taken over partitions and tasks from the other nodes.
/// </summary>
internal static class NodeEvents
{
    [Event("kill")]
    public static async Task KillAsync(Run run, ProcessCluster cluster, int node = 0) => await run.Steps.DisturbAsync(
        await ChooseAsync(cluster, node), "kill", id => cluster.Nodes.Signal(id, "KILL"),
        "restart", id => cluster.Nodes.Replace(id, run.Program));

    [Event("pause")]
    public static async Task PauseAsync(Run run, ProcessCluster cluster, int node = 0) => await run.Steps.DisturbAsync(
        await ChooseAsync(cluster, node), "pause", id => cluster.Nodes.Signal(id, "STOP"),
        "resume", id => cluster.Nodes.Signal(id, "CONT"));

    [Event("cut")]
    public static async Task CutAsync(Run run, ProcessCluster cluster, int node = 0) => await run.Steps.DisturbAsync(
        await ChooseAsync(cluster, node), "cut off", cluster.Network.Cut, "reconnect", cluster.Network.Heal);

    /// <summary>Cuts only the link between the controller and one other node. That node is the junior, so it gives way.</summary>
    [Event("cut-link")]
    public static async Task CutLinkAsync(Run run, ProcessCluster cluster)
    {
        var controller = await cluster.FindControllerAsync();
        await run.Steps.DisturbAsync(
            (controller % cluster.Nodes.Count) + 1, $"cut node {controller} from", id => cluster.Network.Cut(id, [controller]),
            "reconnect", id => cluster.Network.Heal(id, [controller]));
    }

    private static async Task<int> ChooseAsync(ProcessCluster cluster, int node) => node > 0 ? node : await cluster.FindControllerAsync();
}
