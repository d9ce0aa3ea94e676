using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Protocol;
using ActorBroker.Replicas.Hosting;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Storage;
using ActorBroker.Storage.Files;
using Akka.Actor;

namespace ActorBroker.Replicas.Tests;

/// <summary>A whole node that is alone, on a new directory, and a look at its replicas from inside.</summary>
internal sealed class TestNode : IAsyncDisposable
{
    private readonly DirectoryInfo directory = Scratch.Create("replicas-test-");
    private readonly BrokerOptions options;
    private readonly NodeEnvironment environment;
    private BrokerNode node = null!;

    private TestNode(Func<BrokerOptions, BrokerOptions> change, DiskSpace? disk)
    {
        options = change(new BrokerOptions { Listeners = [new ListenerOptions { Port = 0 }], Storage = new StorageOptions { DataDirs = [directory.FullName], MinFreeBytes = 0 } });
        environment = disk is null ? new NodeEnvironment() : new NodeEnvironment { Files = disk };
    }

    public LogManager Logs => Parts.Start.Logs;

    public ActorSystem Actors => Parts.Start.System;

    public ClusterState Cluster => Parts.Broker.Cluster;

    public LocalPartitions Partitions => Parts.Broker.Partitions;

    public DataDirectories Directories => Parts.Broker.DataDirectories;

    /// <summary>The replica manager.</summary>
    public ActorSelection Replicas => Part("replicas");

    /// <summary>Done when the node was stopped; fails when it ended by itself.</summary>
    public Task Ended => node.Ended;

    private NodeParts Parts => node.Parts!;

    public static async Task<TestNode> Start(Func<BrokerOptions, BrokerOptions>? change = null, DiskSpace? disk = null)
    {
        var node = new TestNode(change ?? (static options => options), disk);
        await node.StartNode();
        return node;
    }

    /// <summary>The metadata are in the first directory then, and the first topic is in the second.</summary>
    public static BrokerOptions TwoDirectories(BrokerOptions options) => options with
    {
        Storage = options.Storage with { DataDirs = [.. new[] { "a", "b" }.Select(name => Path.Combine(options.Storage.DataDirs[0], name))] },
    };

    /// <summary>Has the controller decide, and waits until this node knows it.</summary>
    public async Task<TReply> Ask<TReply>(ControllerCommand command)
        where TReply : ControllerReply
    {
        var answer = await Parts.Broker.AskController<TReply>(command);
        Assert.True(answer.Error == ErrorCode.None, answer.Message);
        return answer.Reply!;
    }

    public async Task<Partition> CreateTopic(string name, params (string Name, string Value)[] configs)
    {
        var settings = configs.ToImmutableSortedDictionary(config => config.Name, string? (config) => config.Value);
        var topic = new NewTopic(name, TopicId.NewRandom(), 1, 1, ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty, settings);
        var reply = await Ask<CreateTopicsReply>(new CreateTopics([topic], false));
        Assert.True(reply.Topics[0].Verdict.IsOk, reply.Topics[0].Verdict.Message);
        await WhenServing(name);
        return Partitions.Find(name, 0)!;
    }

    /// <summary>Waits until the replicas of a topic serve or have failed.</summary>
    public Task WhenServing(string topic) => Replicas.Ask(new ReplicaManagerActor.WhenServing([topic]), Eventually.Deadline);

    /// <summary>Has the node look how much room there is, as it does each second.</summary>
    public async Task LookForRoom()
    {
        Part("storage").Tell(StorageActor.Tick.Instance);
        await Part("storage").Ask<ActorIdentity>(new Identify(null), Eventually.Deadline);
    }

    /// <summary>Stops the node and starts it again on its files.</summary>
    /// <param name="cleanly">False: on the files as a process leaves them that is killed now.</param>
    public async Task Restart(bool cleanly)
    {
        var left = cleanly ? null : CopyFiles();
        await node.StopAsync().WaitAsync(Eventually.Deadline);
        await node.DisposeAsync();
        if (left is not null)
        {
            directory.Delete(recursive: true);
            left.MoveTo(directory.FullName);
        }

        await StartNode();
    }

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        directory.Delete(recursive: true);
    }

    private async Task StartNode()
    {
        node = await BrokerNode.StartAsync(options, environment);
        await node.Ready.WaitAsync(Eventually.Deadline);
    }

    private ActorSelection Part(string name) => Actors.ActorSelection($"/user/node/{name}");

    /// <summary>All but those that exist only while a process has the directory.</summary>
    private DirectoryInfo CopyFiles()
    {
        var copy = Scratch.Create("killed-");
        foreach (var file in directory.EnumerateFiles("*", SearchOption.AllDirectories).Where(static file => file.Name is not (LogFileNames.Lock or LogFileNames.StatusSocket)))
        {
            var path = Path.Combine(copy.FullName, Path.GetRelativePath(directory.FullName, file.FullName));
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            try
            {
                file.CopyTo(path);
            }
            catch (FileNotFoundException)
            {
                // It was renamed or deleted meanwhile, as it may be when a process is killed.
            }
        }

        return copy;
    }
}
