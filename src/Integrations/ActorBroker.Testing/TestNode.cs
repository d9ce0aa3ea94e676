using ActorBroker.Engine;
using ActorBroker.Membership;
using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Network;
using ActorBroker.Node;
using ActorBroker.Storage.Files;
using ActorBroker.Testing.Disks;
using Akka.Cluster;

namespace ActorBroker.Testing;

/// <summary>One node of a <see cref="TestKafka"/>, and what can happen to it. One call at a time.</summary>
public sealed class TestNode
{
    private readonly Func<int, BrokerOptions> optionsAt;
    private readonly Func<IFileSystem, NodeEnvironment> environmentOn;
    private readonly NodeDisk disk;
    private BrokerNode? node;

    /// <param name="optionsAt">With which it starts, by the port for clients.</param>
    /// <param name="environmentOn">What it has of this process, by its disk.</param>
    /// <param name="port">Where clients find it; 0 for any, which only a node alone may have: others start again by themselves when their cluster went on without them.</param>
    internal TestNode(int id, IFileSystem files, Func<int, BrokerOptions> optionsAt, Func<IFileSystem, NodeEnvironment> environmentOn, int port)
    {
        (Id, Port) = (id, port);
        disk = new NodeDisk(files);
        this.optionsAt = optionsAt;
        this.environmentOn = environmentOn;
    }

    /// <summary>From 1 on.</summary>
    public int Id { get; }

    /// <summary>Where clients find it: the same as long as the cluster lives.</summary>
    public int Port { get; private set; }

    /// <summary>Whether it has started and did not end.</summary>
    public bool IsRunning => node is { Ended.IsCompleted: false };

    /// <summary>
    /// Whether its disk has no room for records. The node has looked when this is set: producers are refused from then on, and the node itself goes on with the room that it keeps for that
    /// (<c>MinFreeBytes</c>).
    /// </summary>
    public bool IsDiskFull
    {
        get => disk.IsFull;
        set
        {
            disk.IsFull = value;
            foreach (var directory in Parts?.Start.Logs.Directories ?? [])
            {
                directory.State.RefreshSpace(optionsAt(Port).Storage.MinFreeBytes, out _);
            }
        }
    }

    internal NodeParts? Parts => node?.Parts;

    internal Akka.Actor.ActorSystem? Actors => Parts?.Start.System;

    /// <summary>What the node knows of its cluster; null before it does.</summary>
    internal ClusterImage? Image => Parts?.Broker.Cluster.Image;

    internal IReadOnlyList<MailboxLoad> MailboxLoads => Parts is { Start: var start } ? MailboxLoad.Of(start.System, start.Node) : [];

    /// <summary>Starts it again on its data and at its port, and returns when it serves clients.</summary>
    /// <exception cref="InvalidOperationException">It runs.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        if (IsRunning)
        {
            throw new InvalidOperationException($"node {Id} runs already; {nameof(KillAsync)} ends it");
        }

        node = await BrokerNode.StartAsync(optionsAt(Port), environmentOn(disk)).ConfigureAwait(false);
        await node.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        Port = node.Listeners[0].Address.Port;
    }

    /// <summary>Ends it as <c>kill -9</c> does: nobody is told, and its next start finds logs that were not closed, with all that was written.</summary>
    /// <param name="losesPower">Whether its machine goes down with it: half of what no fsync has covered is gone then, also of what was acknowledged.</param>
    /// <returns>How many bytes its logs lost.</returns>
    /// <exception cref="InvalidOperationException">It does not run.</exception>
    public async Task<long> KillAsync(bool losesPower = false)
    {
        if (!IsRunning)
        {
            throw new InvalidOperationException($"node {Id} does not run; {nameof(StartAsync)} starts it");
        }

        await EndAsync(closesLogs: false).ConfigureAwait(false);
        return losesPower ? disk.LosePower() : 0;
    }

    /// <summary>Connects a client of this process without a socket.</summary>
    internal void Connect(IByteTransport client) => node!.Serve(client);

    /// <summary>Connects an in-process client. Returns false while the node is stopped or starting.</summary>
    internal bool TryConnect(IByteTransport client)
    {
        if (node is not { Listeners.Count: > 0 } serving)
        {
            return false;
        }

        serving.Serve(client);
        return true;
    }

    /// <summary>Simulates a power failure of a killed node that damages only one topic. Returns the number of lost bytes.</summary>
    internal long LoseUnsyncedTail(string topic) =>
        disk.LosePower(path => Path.GetFileName(Path.GetDirectoryName(path))!.StartsWith($"{topic}-", StringComparison.Ordinal));

    /// <summary>Fills its disk.</summary>
    /// <param name="seen">Called each time when the node finds no room.</param>
    internal void FillDisk(Action seen)
    {
        disk.FoundFull = seen;
        IsDiskFull = true;
    }

    /// <summary>Takes other nodes of the cluster for silent, without waiting until their silence has lasted.</summary>
    internal void Miss(Func<int, bool> whom)
    {
        if (IsRunning && Parts?.Start is { Links: not null, System: var system })
        {
            var cluster = Cluster.Get(system);
            foreach (var member in cluster.State.Members.Where(member => whom(MemberNode.NodeOf(member).Value)))
            {
                PromptFailureDetector.MarkEnded(cluster, member.Address);
            }
        }
    }

    /// <summary>Ends it without handing over anything.</summary>
    internal async Task EndAsync(bool closesLogs)
    {
        if (node is { } running)
        {
            node = null;
            await running.AbandonAsync(closesLogs).ConfigureAwait(false);
            await running.DisposeAsync().ConfigureAwait(false);
        }
    }
}
