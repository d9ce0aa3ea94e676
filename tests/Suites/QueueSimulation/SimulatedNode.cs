using System.Net;
using System.Runtime.CompilerServices;
using ActorBroker.Model.Options;
using ActorBroker.Queues;
using ActorBroker.Queues.Coordination;
using ActorBroker.Services.Runtime;

namespace ActorBroker.QueueSimulation;

/// <summary>One run of a broker, as far as the real <see cref="QueueService"/> sees it. It does not speak Kafka's protocol.</summary>
internal sealed class SimulatedNode(SimulatedCluster cluster, Timeline timeline, int id)
    : IServiceNode, INodeGateway, IQueueGateway, IQueueCleaner, IRecordValidation, IDisposable
{
    private static readonly BrokerOptions Defaults = new() { Cluster = new() { Voters = [new(new(1), new("127.0.0.1", 9093))] } };
    private readonly CancellationTokenSource stopping = new();

    public int Id => id;

    public SimulatedCluster Cluster => cluster;

    public SimulatedProcess Process { get; } = new(timeline, id);

    public QueueService Service { get; } = new();

    public List<SimulatedTunnel> Tunnels { get; } = [];

    /// <summary>Gets or sets the leaders in this node's copy of the metadata.</summary>
    public Dictionary<SimulatedPartition, Term> Terms { get; set; } =
        cluster.Partitions.Values.ToDictionary(one => one, one => one.Terms[0]);

    /// <summary>Gets or sets whether it has crashed or been fenced, which ends the promises to its consumers.</summary>
    public bool HasFailed { get; set; }

    public bool AcceptsClients { get; set; }

    public bool MayBeFenced { get; set; }

    public IReadOnlyList<int> LiveBrokers { get; set; } = [];

    public BrokerOptions Options { get; } = Defaults with
    {
        Node = Defaults.Node with { Id = new(id) },

        Queues = Defaults.Queues with
        {
            // With so few ranges, short backlogs need the checkpoint's cursors too.
            PriorityWindow = cluster.ServicesVersion >= 1 ? id : Defaults.Queues.PriorityWindow,
            ReserveAhead = cluster.ReservesAhead,
        },

        // A starting service empties its spill directory, which must not be that of a real node.
        Storage = Defaults.Storage with { DataDirs = [Path.Combine(AppContext.BaseDirectory, "data")] },
    };

    public int ServicesVersion => cluster.ServicesVersion;

    public string ClusterId => "simulated";

    public TimeProvider Time => Process;

    public (bool IsReady, string Text) Health => (true, "running");

    public INodeGateway Gateway => this;

    public bool ReachesAllNodes => true;

    public ListenerOptions ClientListener => throw new NotSupportedException();

    public string BootstrapServers => "127.0.0.1:9092";

    /// <summary>Starts the service with definitions that never change, so that it needs no state topic.</summary>
    public async Task StartAsync()
    {
        var context = new ServiceContext(QueueService.Name, this, new NodeLog(timeline, id), null!)
        {
            Actors = Process,
            Stopping = stopping.Token,
        };
        await Service.StartAsync(context, stopping.Token);
        await context.DisposeAsync();
        await Service.Topology.Topic.AppendLocallyAsync(default, 0, [new([], null, 0)], _ => cluster.Topology);
        RefreshedMarks(Service.Topology) = long.MaxValue;
        timeline.Watch(MaintainAsync(Service, stopping.Token));
    }

    public async Task StopAsync()
    {
        await stopping.CancelAsync();
        await Service.DisposeAsync();
        Tunnels.ForEach(tunnel => tunnel.Dispose());
        Dispose();
    }

    public void Dispose()
    {
        Process.HasExited = true;
        AcceptsClients = false;
        stopping.Dispose();
    }

    public StatePartition? FindStatePartition(string topic) => cluster.Partitions.TryGetValue(topic, out var partition)
        ? new(partition.Id, 1, Terms[partition].Leader?.Id ?? -1, Terms[partition].Epoch, [])
        : null;

    public ILeaderLog? OpenLog(string topic) => cluster.Partitions[topic] is var partition && Terms[partition].Leader == this
        ? new SimulatedLog(timeline, partition, Terms[partition], this)
        : null;

    public (bool IsLeader, bool HasRecords)? Inspect(string topic) => cluster.Partitions.TryGetValue(topic, out var partition)
        ? (Terms[partition].Leader == this, Terms[partition].EndOffset > partition.StartOffset)
        : null;

    public async Task<Stream> OpenPeerAsync(int nodeId, string service, CancellationToken cancellation)
    {
        await Process.DelayAsync(Process.Latency(nodeId));
        var peer = cluster.Nodes[nodeId - 1];
        if (peer.Process.HasExited || !LiveBrokers.Contains(nodeId))
        {
            throw new IOException($"node {nodeId} is down or fenced");
        }

        var far = new SimulatedTunnel(timeline, peer.Process);
        far.Other = new(timeline, Process) { Other = far };
        Tunnels.Add(far.Other);
        peer.Tunnels.Add(far);
        peer.Process.After(0, () => peer.Service.AcceptPeer(far));
        return far.Other;
    }

    public Task CleanAsync(Func<string, FinishedRecordsReader?> readerOf, CancellationToken cancellation)
    {
        foreach (var (partition, term) in Terms)
        {
            if (readerOf(partition.Topic) is { } read)
            {
                partition.Clean(id, term.Epoch, read);
            }
        }

        return Task.CompletedTask;
    }

    public bool Validates(string topic) => false;

    public Task<(ConditionalAppendStatus Status, string? Reason)> AppendAtAsync(Guid topicId, int leaderEpoch, long offset, byte[] batch) =>
        Task.FromResult((ConditionalAppendStatus.Committed, (string?)null));

    public Task<Dictionary<int, string>> FindInvalidAsync(string topic, byte[] batch, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public bool IsTopicNameTaken(string name) => throw new NotSupportedException();

    public bool TopicNamesCollide(string left, string right) => throw new NotSupportedException();

    public int RecordQuota(CallerIdentity caller, string clientId, bool isProduce, long bytes) => throw new NotSupportedException();

    public ValueTask<Stream> ConnectAsync(CallerIdentity caller, string host, int port, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<Stream> ConnectAsync(CallerIdentity caller, int nodeId, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<VerifiedCredential?> VerifyPasswordAsync(
        string listener, string user, string password, IPAddress from, CancellationToken cancellation) => throw new NotSupportedException();

    public ValueTask<VerifiedCredential?> VerifyTokenAsync(string listener, string token, IPAddress from, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public bool Allows(CallerIdentity caller, sbyte operation, sbyte resourceType, string name, bool audit) =>
        throw new NotSupportedException();

    public void AuditChange(CallerIdentity caller, string resource, string details) => throw new NotSupportedException();

    public ValueTask<Stream> OpenChannelAsync(int nodeId, CancellationToken cancellation) => throw new NotSupportedException();

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "refreshedMarks")]
    private static extern ref long RefreshedMarks(TopologyStore store);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Task MaintainAsync(QueueService service, CancellationToken stopping);
}
