namespace ActorBroker.Tests.Cli.Balancing;

public sealed class OverlappingMaintenanceTests
{
    [Fact]
    public async Task A_second_maintenance_warns_about_the_quorum_and_ignores_the_leaders_of_the_first()
    {
        await using var shell = await BalancingShell.StartAsync(3, "1");
        await Eventually.Holds(async () =>
            !(await shell.RunAsync("cluster --maintenance --id 1 --allow-offline")).Error.Contains("quorum"));

        var second = await shell.RunAsync("cluster --maintenance --id 2");

        Assert.Contains("quorum without a majority", second.Error);
    }
}
