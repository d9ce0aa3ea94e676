using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Model;
using ActorBroker.Node;
using ActorBroker.Storage.Files;

namespace ActorBroker.Tests.Cluster;

/// <summary>All three nodes crash, and only two return, with a new boot id.</summary>
public sealed class PowerCutTests : IAsyncLifetime
{
    private readonly DirectoryInfo directory = Scratch.Create("power-cut-");
    private readonly int[] ports = FreePorts.Some(6);
    private BrokerNode[] nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await CrashAll();
        directory.Delete(recursive: true);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_majority_brings_back_the_partitions_that_it_has_synced_and_no_others()
    {
        await Start(1, 2, 3);
        await using (var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = $"127.0.0.1:{ports[0]}" }))
        {
            var unsynced = new NewTopic("unsynced", 3, 3) { Configs = new Dictionary<string, string?> { ["flush.mode"] = "os" } };
            Assert.All(await admin.CreateTopicsAsync([new NewTopic("default", 3, 3), unsynced]), result => result.ThrowIfFailed());
        }

        await Eventually.Holds(() => nodes.All(node => node.Parts!.Broker.Partitions.All
            .Count(partition => partition is { IsDecided: true, Id.Topic: "default" or "unsynced" }) == 6));
        await CrashAll();
        foreach (var bootId in directory.GetFiles(LogFileNames.BootId, SearchOption.AllDirectories))
        {
            await File.WriteAllTextAsync(bootId.FullName, "an earlier boot");
        }

        await Start(1, 2);

        string Isrs() => string.Join(' ', nodes[0].Image!.FindTopic("default")!.Partitions.Select(p => string.Join(',', p.Isr.Order())));
        await Eventually.Holds(() => Isrs() == "1,2 1,2 1,2", details: Isrs);
        Assert.All(nodes[0].Image!.FindTopic("unsynced")!.Partitions, partition => Assert.Equal(NodeId.None, partition.Leader));
    }

    /// <summary>Node 3 is stopped last, so that the others cannot fence it.</summary>
    private async Task CrashAll()
    {
        await Task.WhenAll(nodes.Take(2).Select(node => node.AbandonAsync(closesLogs: false)));
        await Task.WhenAll(nodes.Skip(2).Select(node => node.AbandonAsync(closesLogs: false)));
        await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        nodes = [];
    }

    private async Task Start(params int[] ids)
    {
        var voters = string.Join(',', ports[3..].Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        nodes = await Task.WhenAll(ids.Select(id => BrokerNode.StartAsync(OptionsLoader.Load(new SettingSources
        {
            DataDir = Path.Combine(directory.FullName, $"{id}"),
            Listeners = [$"127.0.0.1:{ports[id - 1]}"],
            Sets =
            [
                $"node.id={id}", $"controller.quorum.voters={voters}", "actorbroker.cluster.links.listener=127.0.0.1:0",
                "akka.cluster.failure-detector.acceptable-heartbeat-pause=60s", "actorbroker.topics.defaults.flush.mode=group-commit",
            ],
        }).Options)));
        await Task.WhenAll(nodes.Select(node => node.Ready)).WaitAsync(Eventually.Deadline);
    }
}
