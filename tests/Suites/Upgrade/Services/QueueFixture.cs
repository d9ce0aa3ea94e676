using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;

namespace ActorBroker.Upgrade.Services;

/// <summary>The part of a fixture with three nodes that hold <see cref="KeptQueues"/>.</summary>
internal static class QueueFixture
{
    private const string ClusterName = "queues";

    /// <summary>Lets the release process the first round, and moves what it stored to <paramref name="kept"/>.</summary>
    public static async Task KeepAsync(string program, string work, Release release, string kept)
    {
        var nodes = NodesOf(work, release);
        await StartAsync(nodes, program, release.HasCheckpoints ? ["queues.priority-window=1"] : []);
        using var client = new ServiceClient(nodes);
        var queues = new KeptQueues(client);
        await queues.CreateAsync();
        if (release.HasCheckpoints)
        {
            await queues.CreateBacklogAsync();
            await queues.CreateGapsAsync(program);
        }

        await queues.WriteAsync(1);
        if (await queues.FindDifferenceAsync(queues.Expect(1)) is { } difference)
        {
            throw new InvalidOperationException($"Failed to prepare the queues: {difference}");
        }

        Keeper.Collect(nodes, Path.Combine(kept, ClusterName), string.Join('\n', await queues.ReadAsync()));
    }

    /// <summary>Checks that this build shows all that the release stored, and continues from there.</summary>
    public static async Task CheckAsync(string program, string work, Release release, CheckReport report)
    {
        var nodes = NodesOf(work, release);
        var view = Keeper.Unpack(release, ClusterName, nodes).Split('\n');
        await StartAsync(nodes, program);
        using var client = new ServiceClient(nodes);
        var queues = new KeptQueues(client);
        await AddAsync("users see what they saw", view);
        var (isDeleted, output) = CommandLine.Run(program, nodes.Bootstrap, "topics", "--delete", "--topic", "_actorbroker-queues");
        report.Add($"{release.Name} queues: their definitions are protected", !isDeleted && output.Contains("POLICY_VIOLATION"), output);
        await queues.WriteAsync(2);
        await AddAsync("continues", queues.Expect(2));
        if (release.HasCheckpoints)
        {
            var backlog = await queues.GetBacklogAsync(9, "ack_requeue_false");
            report.Add($"{release.Name} queues: a backlog keeps its deadlines and flags", backlog == "seen true, unseen false", backlog);
            backlog = await queues.GetBacklogAsync(9, "ack_requeue_false", "gaps");
            report.Add($"{release.Name} queues: a cleaned log keeps what waits", backlog == "a false, b false, c false, d false", "");
        }
        else
        {
            (var isRaised, output) = CommandLine.Run(program, nodes.Bootstrap, "features", "--upgrade", "--feature", "services.version=1");
            report.Add($"{release.Name} queues: the upgrade is finalised", isRaised, output);
            await queues.WriteAsync(3);
            await AddAsync("continues with checkpoints", queues.Expect(3));
        }

        nodes.Stop();

        async Task AddAsync(string check, IEnumerable<string> expected)
        {
            var difference = await queues.FindDifferenceAsync(expected);
            report.Add($"{release.Name} queues: {check}", difference is null, difference ?? $"{expected.Count()} lines");
        }
    }

    private static Nodes NodesOf(string work, Release release) =>
        new(Path.Combine(work, $"{release.Name}-{ClusterName}"), 3, Nodes.FreePort());

    private static Task StartAsync(Nodes nodes, string program, params string[] settings) =>
        nodes.StartAsync(program, [.. KeptData.Settings, "log.retention.ms=-1", Nodes.HttpSetting, Nodes.AmqpSetting, .. settings]);
}
