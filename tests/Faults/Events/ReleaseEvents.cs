namespace ActorBroker.FaultHarness;

/// <summary>Moves a cluster between the last release and the program under test.</summary>
internal static class ReleaseEvents
{
    [Event("upgrade")]
    public static Task UpgradeAsync(Run run) => RollAsync(run, "upgrade", run.Program);

    /// <summary>Upgrades only some nodes.</summary>
    [Event("mix")]
    public static async Task MixAsync(Run run, ProcessCluster cluster, string nodes)
    {
        foreach (var id in await Roles.ChooseAsync(run, cluster, nodes))
        {
            await run.Steps.RunAsync($"upgrade node {id}", () => cluster.Nodes.Roll(id, run.Program));
        }
    }

    [Event("roll-back")]
    public static Task RollBackAsync(Run run) => RollAsync(run, "roll back", run.FirstProgram);

    [Event("finalize")]
    public static Task FinalizeAsync(Run run, ProcessCluster cluster) =>
        run.Steps.RunAsync("finalize", () => cluster.Client.Run(run.Program, "features", "finalize"));

    private static async Task RollAsync(Run run, string verb, string program)
    {
        foreach (var id in run.Site.Nodes.Ids)
        {
            await run.Steps.RunAsync($"{verb} node {id}", () => run.Site.Nodes.Roll(id, program));
        }
    }
}
