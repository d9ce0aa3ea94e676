using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;

namespace ActorBroker.Upgrade.Services;

/// <summary>Upgrades a cluster that runs schemas, a connector and a query, rolls it back, and upgrades it again.</summary>
internal static class ServiceRoll
{
    /// <summary>Each mix of versions processes one round of input. The orders differ, so that node 1 calls older and newer nodes.</summary>
    public static async Task RunAsync(string program, string earlier, string config, string work, CheckReport report)
    {
        var nodes = new Nodes(Path.Combine(work, "rolled-services"), 3, Nodes.FreePort(), config);
        var files = Directory.CreateDirectory(Path.Combine(nodes.Directory, "files")).FullName;
        await nodes.StartAsync(
            earlier,
            [
                .. KeptData.Settings, Nodes.HttpSetting, $"connect.allowed-paths={files}", "connect.offset-partitions=1",
                "connect.status-partitions=1", "connect.offset-flush-interval=200ms",
            ]);
        using var client = new ServiceClient(nodes);
        IKeptService[] services = [new KeptSchemas(client), new KeptConnector(client, files), new KeptQuery(client)];
        foreach (var service in services)
        {
            await service.CreateAsync();
        }

        var round = 0;
        await ProcessAsync("before the upgrade");
        foreach (var (step, to, order) in new (string, string, int[])[]
                 { ("upgrading", program, [1, 2, 3]), ("rolling back", earlier, [1, 2, 3]), ("upgrading again", program, [3, 2, 1]) })
        {
            foreach (var id in order)
            {
                nodes.Roll(id, to);
                await CheckAsync($"is intact after {step} node {id}");
                await ProcessAsync($"after {step} node {id}");
            }
        }

        nodes.Stop();

        async Task ProcessAsync(string when)
        {
            round++;
            await Task.WhenAll(services.Select(service => service.WriteAsync(round)));
            await CheckAsync($"works {when}");
        }

        async Task CheckAsync(string check)
        {
            foreach (var service in services)
            {
                var difference = await service.FindDifferenceAsync(service.Expect(round));
                report.Add($"{service.Name} {check}", difference is null, difference ?? $"{round} rounds");
            }
        }
    }
}
