using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Cli.Balancing;

/// <summary>Runs commands against an in-process cluster with one topic, <c>orders</c>.</summary>
internal sealed class BalancingShell(TestKafka kafka) : IAsyncDisposable
{
    public TestKafka Kafka => kafka;

    public static async Task<BalancingShell> StartAsync(int brokers, string assignment, params string[] racks)
    {
        var shell = new BalancingShell(await TestKafka.StartAsync(options => (options.Brokers, options.Racks) = (brokers, racks)));
        await shell.RunAsync($"topics --create --topic orders --replica-assignment {assignment}");
        await shell.ExpectAsync(static all => all.Count > 0 && all.All(static one => one.Isr.Count == one.Replicas.Count));
        return shell;
    }

    public async Task<CommandRun> RunAsync(string line, int exitCode = 0)
    {
        var run = await Task.Run(() => CommandRun.Of([.. line.Split(' '), "--bootstrap-server", kafka.BootstrapServers]))
            .WaitAsync(2 * Eventually.Deadline);
        Assert.True(run.ExitCode == exitCode, $"{line}: {run}");
        await kafka.SettleAsync();
        return run;
    }

    public async Task<JsonNode> JsonAsync(string line, int exitCode = 0) =>
        JsonNode.Parse((await RunAsync($"{line} --json", exitCode)).Out)!;

    public async Task ExpectAsync(Func<IReadOnlyList<PartitionDescription>, bool> condition)
    {
        IReadOnlyList<PartitionDescription> seen = [];
        await Eventually.Holds(
            async () => condition(seen = (await kafka.Admin.DescribeTopicsAsync(["orders"]))[0].Partitions),
            "the partitions are as expected",
            () => string.Join("; ", seen.Select(static one => $"{string.Join(',', one.Replicas)} led by {one.Leader}")));
    }

    public Task ExpectMovesAsync(int count) =>
        Eventually.Holds(async () => (await kafka.Admin.Partitions.ListReassignmentsAsync()).Count == count);

    /// <summary>Fills the topic and throttles it, so that no copy completes before <see cref="ReleaseMovesAsync"/>.</summary>
    public async Task HoldMovesAsync()
    {
        await RunAsync("perf-produce --topic orders --num-records 300 --record-size 100000 --throughput -1");
        await RunAsync("configs --alter --entity-type brokers --entity-default --add-config leader.replication.throttled.rate=1000");
        await RunAsync("configs --alter --entity-type topics --entity-name orders --add-config leader.replication.throttled.replicas=*");
    }

    public Task ReleaseMovesAsync() =>
        RunAsync("configs --alter --entity-type topics --entity-name orders --delete-config leader.replication.throttled.replicas");

    public ValueTask DisposeAsync() => kafka.DisposeAsync();
}
