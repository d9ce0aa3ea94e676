using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Figures;
using ActorBroker.Protocol.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Common;

/// <summary>A broker, as RabbitMQ's monitors read it.</summary>
internal sealed record MonitoredNode(int Id, bool IsRunning)
{
    /// <summary>Telegraf waits three seconds for a response, and must get one while a broker hangs.</summary>
    private const int TimeoutMs = 2500;

    /// <summary>RabbitMQ's categories of memory, with the uses that correspond to them.</summary>
    private static readonly (string Name, MemoryUse[] Uses)[] Categories =
    [
        ("connection_readers", [MemoryUse.Publishes]),
        ("connection_writers", [MemoryUse.Deliveries]),
        ("connection_other", [MemoryUse.Connections]),
        ("queue_procs", [MemoryUse.Queues, MemoryUse.Unacknowledged]),
        ("binary", [MemoryUse.Transient, MemoryUse.Caches]),
        ("plugins", [MemoryUse.Sessions, MemoryUse.Retained, MemoryUse.Http]),
    ];

    public string Name => EntityJson.NodeName(Id);

    public bool HasMemoryAlarm => BlocksTransients || Resources?.IsShortOfMemory == true;

    public bool HasDiskAlarm => Resources?.IsDiskFull == true;

    /// <summary>Gets the broker's report; null if it is down, too slow, or runs release 1.0.0.</summary>
    private NodeResources? Resources { get; init; }

    private long? DiskFreeBytes { get; init; }

    /// <summary>Gets whether a transient queue on the broker blocks its publishers, because its memory is used up.</summary>
    private bool BlocksTransients { get; init; }

    /// <param name="only">The only broker to query; null for all.</param>
    public static async Task<List<MonitoredNode>> ReadAsync(ManagementCall call, int? only = null)
    {
        var context = call.Service.Context;
        using var timeout = context.Time.Timeout(TimeoutMs, call.Request.Cancellation);
        using var connections = new ConnectionPool(context.Self.CreateOptions());
        var blocking = FindBlockingNodesAsync(call, only, timeout.Token);
        var nodes = await Task.WhenAll(
            context.Node.Brokers.Where(id => id == (only ?? id)).Select(id => QueryAsync(context, connections, id, timeout.Token)));
        var blocked = await blocking;
        return [.. nodes.Select(node => node with { BlocksTransients = blocked.Contains(node.Id) })];
    }

    /// <exception cref="QueueException">The cluster has no such broker.</exception>
    public static async Task<MonitoredNode> FindAsync(ManagementCall call, string name) =>
        call.Service.Context.Node.Brokers.Where(id => EntityJson.NodeName(id) == name).ToList() is [var node]
            ? (await ReadAsync(call, node))[0]
            : throw new QueueException(QueueError.NotFound, $"no node '{name}'");

    public JsonObject Describe()
    {
        var view = new JsonObject { ["name"] = Name, ["type"] = "disc", ["running"] = IsRunning };
        if (DiskFreeBytes is { } free)
        {
            view["disk_free"] = free;
        }

        if (Resources is { } resources)
        {
            view["disk_free_limit"] = resources.MinDiskFreeBytes;
            view["disk_free_alarm"] = HasDiskAlarm;
            view["mem_used"] = resources.ResidentBytes;
            view["mem_limit"] = resources.MemoryLimitBytes;
            view["mem_alarm"] = HasMemoryAlarm;
            view["fd_used"] = resources.OpenFiles;
            view["fd_total"] = resources.MaxOpenFiles;
            view["uptime"] = resources.UptimeMs;
            view["partitions"] = EntityJson.NodeNames(resources.CutOffNodes);
        }

        return view;
    }

    /// <summary>Returns null for a broker that is down. Telegraf cannot parse RabbitMQ's text for that, and drops the node.</summary>
    public JsonObject? DescribeMemory() => Resources is not { } all ? null
        : new([.. SplitMemory(all).Select(static part => KeyValuePair.Create(part.Name, (JsonNode?)part.Bytes))])
        {
            ["strategy"] = "rss",
            ["total"] = new JsonObject { ["rss"] = all.ResidentBytes, ["allocated"] = all.CommittedBytes, ["erlang"] = all.HeapBytes },
        };

    public JsonObject? DescribeMemoryShares() => Resources is not { ResidentBytes: > 0 } all ? null
        : new([.. SplitMemory(all).Select(part => KeyValuePair.Create(part.Name, (JsonNode?)(100 * part.Bytes / all.ResidentBytes)))])
        {
            ["total"] = 100,
        };

    /// <summary>A broker that is only slow still runs. One that refuses connections does not, even if no controller can fence it.</summary>
    private static async Task<MonitoredNode> QueryAsync(
        ServiceContext context, ConnectionPool connections, int id, CancellationToken timeout)
    {
        if (id != context.NodeId && !context.LiveBrokers.Contains(id))
        {
            return new(id, IsRunning: false);
        }

        try
        {
            var broker = await connections.GetAsync(new BrokerAddress(id, $"node-{id}", 0), ConnectionPurpose.General, timeout);
            var entry = new DescribeConfigsRequest.DescribeConfigsResource
            {
                ResourceType = (sbyte)ConfigResourceType.Broker,
                ResourceName = $"{id}",
                ConfigurationKeys = [NodeResources.EntryName],
            };
            var described = await broker.SendAsync<DescribeConfigsResponse>(new DescribeConfigsRequest { Resources = [entry] }, timeout);
            if (described.Results is [{ Configs: [{ Value: { } value }] }] && NodeResources.Parse(value) is { } resources)
            {
                return new(id, IsRunning: true) { Resources = resources, DiskFreeBytes = resources.DiskFreeBytes };
            }

            // Release 1.0.0 reports only its disks.
            var disks = await broker.SendAsync<DescribeLogDirsResponse>(new DescribeLogDirsRequest { Topics = [] }, timeout);
            var free = disks.Results.Where(static disk => disk.UsableBytes >= 0).Min(static disk => (long?)disk.UsableBytes);
            return new(id, IsRunning: true) { DiskFreeBytes = free };
        }
        catch (Exception error) when (error is KafkaException or IOException or OperationCanceledException)
        {
            var isRefused = !timeout.IsCancellationRequested && id != context.NodeId && context.Node.Gateway?.ReachesAllNodes == true;
            return new(id, IsRunning: !isRefused);
        }
    }

    private static async Task<HashSet<int>> FindBlockingNodesAsync(ManagementCall call, int? only, CancellationToken cancellation)
    {
        var transients = call.State.Queues.Values.Where(queue => queue.Home is { } home && home.Node == (only ?? home.Node))
            .Select(static queue => queue.Id).ToHashSet();
        try
        {
            IEnumerable<QueueStats> stats = transients.Count == 0 ? []
                : only == call.Service.Context.NodeId ? call.Service.Hosts.Active.Select(static one => one.Stats)
                : (await call.Service.ListStatsAsync().WaitAsync(cancellation)).Values;
            return [.. stats.Where(one => one.IsBlocked && transients.Contains(one.Queue)).Select(static one => one.Node)];
        }
        catch (OperationCanceledException)
        {
            return [];
        }
    }

    /// <summary>Returns the categories, then the other uses of the shared memory, and then the rest of the process.</summary>
    private static List<(string Name, long Bytes)> SplitMemory(NodeResources resources)
    {
        var uses = resources.BytesByUse;
        var parts = Categories
            .Select(category => (category.Name, Bytes: category.Uses.Sum(use => uses.GetValueOrDefault($"{use}")))).ToList();
        var shared = uses.Values.Sum();
        parts.Add(("other_proc", shared - parts.Sum(static part => part.Bytes)));
        parts.Add(("other_system", Math.Max(0, resources.ResidentBytes - shared)));
        return parts;
    }
}
