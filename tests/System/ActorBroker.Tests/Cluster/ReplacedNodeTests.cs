using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Hosting;

namespace ActorBroker.Tests.Cluster;

/// <summary>Three voters, of which one is emptied, restored or missing.</summary>
[Trait("Category", "Slow")]
public sealed class ReplacedNodeTests : IAsyncLifetime
{
    private readonly LoggedNode[] nodes = [new(), new(), new()];
    private readonly string voters = string.Join(',', FreePorts.Some(3).Select(static (port, index) => $"{index}@127.0.0.1:{port}"));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task An_empty_node_finds_its_cluster_and_its_unreplicated_topic_waits_for_the_volume()
    {
        await StartAllAsync("node.cluster-id=not-derived-from-the-voters");
        await RunAsync("topics --create --topic usual");
        await RunAsync("topics --create --topic single --replica-assignment 2");
        Assert.Contains("ReplicationFactor: 3", (await RunAsync("topics --describe --topic usual --lines")).Out);
        Assert.Contains("min.insync.replicas=2", (await RunAsync("configs --describe --topic usual --lines")).Out);

        await nodes[2].StopAsync();
        var volume = Path.Combine(Scratch.Create("unmounted").FullName, "volume");
        Directory.Move(nodes[2].Directory, volume);
        Start(2);
        await nodes[2].AwaitAnswer();

        await Eventually.Holds(async () => (await RunAsync("doctor --watch-ms 0")).Out.Contains("only complete copy of single-0."));
        Assert.Equal(1, (await RunAsync("elect --election-type unclean --lost --topic usual")).ExitCode);

        await nodes[2].StopAsync();
        Directory.Delete(nodes[2].Directory, recursive: true);
        Directory.Move(volume, nodes[2].Directory);
        Start(2);
        await Eventually.Holds(async () => (await RunAsync("topics --describe --topic single --lines")).Out.Contains("Leader: 2"));
    }

    [Fact]
    public async Task A_restored_voter_waits_for_the_voter_with_the_newer_metadata()
    {
        await StartAllAsync();
        await nodes[2].StopAsync();
        var copy = Copy(nodes[0].Directory);
        Assert.Equal(0, (await RunAsync("topics --create --topic recent --replica-assignment 1")).ExitCode);
        await Task.WhenAll(nodes[0].StopAsync(), nodes[1].StopAsync());
        Directory.Delete(nodes[0].Directory, recursive: true);
        Directory.Move(copy, nodes[0].Directory);

        Start(0);
        Start(2);
        await await Task.WhenAny(nodes.Select(static node => node.Says("Controller 0 was restored from a copy")));
        Start(1);
        await nodes[0].AwaitAnswer();

        Assert.Contains("recent", (await RunAsync("topics --list")).Out);
    }

    [Fact]
    public async Task A_feature_is_raised_only_while_the_controllers_report_it()
    {
        const string Upgrade = "features --upgrade --feature share.version=2";
        Start(0);
        Start(1, "process.roles=controller");
        Start(2, "process.roles=controller");
        await nodes[0].AwaitAnswer();
        Assert.Equal(0, (await RunAsync("features --downgrade --feature share.version=1")).ExitCode);
        await Eventually.Holds(async () => (await RunAsync($"{Upgrade} --dry-run")).ExitCode == 0);

        await nodes[2].StopAsync();

        await Eventually.Holds(async () => $"{await RunAsync($"{Upgrade} --dry-run")}".Contains("controller or worker 2 is down"));
        Assert.Equal(1, (await RunAsync(Upgrade)).ExitCode);
    }

    /// <summary>Copies the files with which a running node votes.</summary>
    private static string Copy(string directory)
    {
        const string Journal = "__cluster_metadata-0";
        var copy = Scratch.Create("restored");
        copy.CreateSubdirectory(Journal);
        var segments = Directory.GetFiles(Path.Combine(directory, Journal), "*.log").Select(file => Path.GetRelativePath(directory, file));
        foreach (var name in (string[])["meta.properties", ".actorbroker_origin", .. segments, $"{Journal}/quorum-state"])
        {
            File.Copy(Path.Combine(directory, name), Path.Combine(copy.FullName, name));
        }

        return copy.FullName;
    }

    private Task StartAllAsync(params string[] settings)
    {
        for (var id = 0; id < nodes.Length; id++)
        {
            Start(id, settings);
        }

        return Task.WhenAll(nodes.Select(static node => node.AwaitAnswer()));
    }

    private void Start(int id, params string[] settings) => nodes[id].Start(
    [
        $"node.id={id}", $"controller.quorum.voters={voters}", "cluster.links.listener=127.0.0.1:0",
        "akka.cluster.gossip-interval=100ms", "akka.cluster.leader-actions-interval=100ms",
        "akka.cluster.periodic-tasks-initial-delay=100ms", "akka.cluster.singleton-proxy.singleton-identification-interval=100ms",
        "akka.cluster.singleton.hand-over-retry-interval=100ms", "node.shutdown-timeout=2s",
        "akka.cluster.failure-detector.acceptable-heartbeat-pause=60s", .. settings,
    ]);

    private Task<CommandRun> RunAsync(string command) => CommandRun.Of([.. command.Split(' '), "-b", $"{nodes[0].Address}"]);
}
