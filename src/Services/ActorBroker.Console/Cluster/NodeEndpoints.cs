using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Budgets;
using ActorBroker.Model.Figures;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>A node with what it has and takes; null for what a node that does not answer cannot say.</summary>
/// <param name="Epoch">Counts its starts.</param>
/// <param name="Leaders">Partitions that it leads.</param>
/// <param name="Recovery">Only while it starts.</param>
/// <param name="Actors">Only for a single node, as <paramref name="Quotas"/>.</param>
public sealed record Node(
    int Id, bool Alive, bool Fenced, IReadOnlyList<string> Roles, string? Rack, string? Version, IReadOnlyList<NodeListener> Listeners, long Epoch, int Leaders, int Replicas, double? CpuPercent,
    long? MemoryBytes, int? Connections, long? StartedMs, IReadOnlyList<NodeDirectory> Directories, NodeRecovery? Recovery,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<PartFigures>? Actors,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<QuotaFigures>? Quotas)
{
    /// <summary>Gets the health of the node's disk and clock; null on a standalone node, and for a node that reports none.</summary>
    [JsonInclude]
    internal NodeCondition? Health { get; init; }

    /// <summary>Gets who holds the node's memory. Only a request for a single node returns it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonInclude]
    internal MemoryReport? Memory { get; init; }
}

/// <summary>The health of a broker's disk and clock, as the controller assesses it.</summary>
/// <param name="Disk"><c>healthy</c>, <c>slow</c> or <c>hung</c>.</param>
/// <param name="Demoted">Whether the broker is kept from leading because of its disk.</param>
/// <param name="Clock"><c>confirmed</c>, <c>unconfirmed</c> or <c>wrong</c>.</param>
/// <param name="ClockOffsetMs">The broker's clock minus the majority's.</param>
internal sealed record NodeCondition(
    string Disk, int SyncLatencyMs, bool Demoted, string Clock, long ClockOffsetMs, IReadOnlyList<OverviewProblem> Problems);

/// <param name="FullAt">When it is full if all goes on as in the last hour; null for never.</param>
public sealed record NodeDirectory(string Path, long UsedBytes, long TotalBytes, int Replicas, bool Offline, bool Cordoned, long? FullAt);

public sealed record NodeRecovery(string Phase, int Logs, int OpenedLogs);

/// <summary>The nodes of the cluster.</summary>
internal static class NodeEndpoints
{
    public static void Map(RouteTable routes)
    {
        routes.Get("/nodes", "Lists nodes with their disks and resource usage.", static () => ClusterJson.Default.IReadOnlyListNode,
            static request => ReadAsync(request, null));
        routes.Get("/nodes/{id}", "Describes a node, including its actors and mailbox sizes.", static () => ClusterJson.Default.Node, ReadOneAsync);
        NodeSettingsEndpoint.Map(routes);
    }

    private static async Task<Node> ReadOneAsync(ConsoleRequest request)
    {
        var id = request.RouteNumber("id");
        return (await ReadAsync(request, id).ConfigureAwait(false)).FirstOrDefault() ?? throw ProblemException.NotFound($"Node {id} does not exist.");
    }

    private static async Task<IReadOnlyList<Node>> ReadAsync(ConsoleRequest request, int? only)
    {
        request.EnsureMayDescribe(AclResourceType.Cluster);
        var services = request.Services;
        var asking = services.Node.AskNodesAsync(new NodeQuestion { Process = true, Actors = only is not null, Quotas = only is not null }, only);
        var topics = await request.User.Admin.ListTopicsAsync(includeInternal: true, request.Cancellation).ConfigureAwait(false);
        var disks = await request.Overview().DisksAsync().ConfigureAwait(false);
        var conditions = await request.Overview().ConditionsAsync().ConfigureAwait(false);
        var answers = (await asking.ConfigureAwait(false)).ToDictionary(static answer => answer.Node);
        var leaders = topics.SelectMany(static topic => topic.Partitions).CountBy(static partition => partition.Leader).ToDictionary();
        var replicas = topics.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.Replicas).CountBy(static node => node).ToDictionary();
        return [.. services.Node.Nodes.Where(node => only is null || node.Id == only)
            .Select(node => Of(node, answers.GetValueOrDefault(node.Id), leaders.GetValueOrDefault(node.Id),
            replicas.GetValueOrDefault(node.Id), disks, services.Time))
            .Select(node => node with { Health = conditions.GetValueOrDefault(node.Id) })];
    }

    private static Node Of(
        KnownNode node, NodeAnswer? answer, int leaders, int replicas, IReadOnlyList<DirectoryForecast> disks, TimeProvider time)
    {
        var process = answer?.Process;
        return new Node(
            node.Id, node.IsAlive, node.Epoch >= 0 && !node.IsAlive, node.Roles, node.Rack, process?.Version, node.Listeners, node.Epoch, leaders, replicas, process?.CpuPercent, process?.MemoryBytes, process?.Connections,
            process?.StartedMs, [.. disks.Where(disk => disk.Directory.BrokerId == node.Id).Select(disk => Of(disk, time))],
            process is null or { Phase: "Serving" } ? null : new NodeRecovery(process.Phase, process.Logs, process.OpenedLogs),
            answer?.Actors, answer?.Quotas)
        {
            Memory = answer?.Memory,
        };
    }

    private static NodeDirectory Of(DirectoryForecast disk, TimeProvider time) => new(
        disk.Directory.Path, Math.Max(0, disk.Directory.TotalBytes - disk.Directory.UsableBytes), Math.Max(0, disk.Directory.TotalBytes), disk.Directory.Replicas.Count, disk.Directory.Error != ErrorCode.None,
        disk.Directory.IsCordoned, OverviewReader.FullAtOf(disk, time));
}
