using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Services.Runtime.State;
using ActorBroker.WebConsole.Cluster;
using ActorBroker.WebConsole.Groups;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Flow;

/// <summary>Collects the parts of one flow graph as the user. A part that is unavailable or denied becomes an omission.</summary>
/// <remarks>Other requests share the result, so it does not use the request's cancellation. It starts no service without state.</remarks>
internal sealed class FlowReader(ConsoleRequest request)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly ConsoleServices services = request.Services;
    private readonly KafkaAdmin admin = request.User.Admin;
    private readonly Caller? caller = request.Services.Host is not null && request.User.Connect is not null ? request.Hosted.Caller : null;
    private readonly List<string> omissions = [];

    public async Task<FlowGraph> ReadAsync()
    {
        using var timeout = services.Time.Timeout(Timeout);
        var (watch, figures) = (request.Watch(), request.Figures());
        var (traffic, clients) = (figures.TrafficSoonAsync(), RecentClients.ReadAsync(request, null));
        var picture = await watch.LookAsync(CancellationToken.None).ConfigureAwait(false);
        var objects = ReadObjectsAsync(timeout.Token);
        var subjects = TryAsync("schemas", () => ReadSubjectsAsync(timeout.Token));
        var deadLetters = TryAsync("dead-letter topics", () => ReadDeadLetterTopicsAsync(picture.Groups ?? [], timeout.Token));
        await Task.WhenAll(traffic, clients, objects, subjects, deadLetters).ConfigureAwait(false);

        var graph = new FlowBuilder(services.Inventory);
        graph.AddTopics(picture, traffic.Result, objects.Result.Objects);
        graph.AddSchemas(subjects.Result);
        graph.AddObjects(objects.Result.Objects, objects.Result.Statuses);
        graph.AddGroups(picture.Groups ?? [], deadLetters.Result.ToDictionary());

        // Until the groups are known, their members would appear as consumers without a group.
        graph.AddClients(clients.Result.Clients.Where(client =>
            client.IsWriter || (picture.Groups is not null && client.ClientId != request.User.ClientId)));
        graph.AddFindings([.. objects.Result.Findings, .. (picture.Groups ?? []).SelectMany(static group => group.Findings)]);
        return graph.Build(
            [.. omissions.Order(StringComparer.Ordinal), .. clients.Result.Omissions], picture.Groups is null || traffic.Result is null);
    }

    private async Task<ClusterObjects> ReadObjectsAsync(CancellationToken cancellation)
    {
        if (services.Host is not { } host || caller?.Allows(AclOperation.DescribeConfigs, AclResourceType.Cluster) != true)
        {
            Omit(caller is null
                ? "Connectors, queries and links are missing, because only the console of a node has an inventory."
                : "Connectors, queries and links are hidden. They require DescribeConfigs on the cluster.");
            return new([], [], []);
        }

        var objects = await TryAsync<InventoryObject>("connectors, queries and links", async () =>
        {
            var inventory = await ClusterInventory.ReadAsync(host, caller, admin, cancellation).ConfigureAwait(false);
            Omit([.. inventory.Omissions]);
            return inventory.Objects.Where(static found => found.Kind != InventoryObject.Service);
        }).ConfigureAwait(false);
        var kinds = objects.Select(static found => found.Kind).ToHashSet();
        var connectors = ReadStatusesAsync(host, "connect", kinds.Contains(InventoryObject.Connector), cancellation);
        var queries = ReadStatusesAsync(host, "sql", kinds.Contains(InventoryObject.Query), cancellation);
        var links = TryAsync("state of the links", async () =>
            kinds.Contains(InventoryObject.Link) ? await ClusterLinkHealth.RunAsync(admin, cancellation).ConfigureAwait(false) : []);
        await Task.WhenAll(connectors, queries, links).ConfigureAwait(false);
        return new(
            objects, [.. connectors.Result, .. queries.Result],
            [.. JudgeConnectors(connectors.Result), .. JudgeQueries(queries.Result), .. links.Result]);
    }

    private Task<List<ObjectStatus>> ReadStatusesAsync(
        ServiceContext host, string service, bool hasObjects, CancellationToken cancellation) =>
        TryAsync($"statuses of the {service} service", async () =>
            hasObjects && await host.Services.GetAsync<IInventorySource>(service, cancellation).ConfigureAwait(false) is { } source
                ? await source.ListStatusesAsync(caller!, cancellation).ConfigureAwait(false)
                : []);

    private static IEnumerable<Finding> JudgeConnectors(IEnumerable<ObjectStatus> statuses) => ConnectorHealth.Of(
        statuses.Select(static status =>
            new ConnectorReport(status.Name, status.Task is { } id ? $"{id}" : null, status.State, status.Error)));

    private static IEnumerable<Finding> JudgeQueries(IEnumerable<ObjectStatus> statuses) =>
        from status in statuses
        where status.State == "ERROR"
        let what = $"persistent query {status.Name} is failing: {ConnectorHealth.FirstLine(status.Error)}".TrimEnd(' ', ':', '.')
        select Finding.Problem(what, "") with { Subject = new(status.Kind, status.Name) };

    /// <summary>Returns the latest live version of each subject that the user may read.</summary>
    private async Task<IEnumerable<ListedVersion>> ReadSubjectsAsync(CancellationToken cancellation)
    {
        if (services.Options.SchemaRegistry is not null)
        {
            Omit("Schemas are not shown, because console.schema-registry names an external registry.");
            return [];
        }

        if (services.RegistryHost is not { } host || caller is null
            || (host.FindTopic(host.Options.Registry.Topic) is null && host.Node.SchemaMirrors is []))
        {
            return [];
        }

        var registry = await host.GetRegistryAsync(cancellation).ConfigureAwait(false);
        var versions = await registry!.ListVersionsAsync(caller, null, cancellation).ConfigureAwait(false);
        return versions.Where(static version => !version.Deleted).GroupBy(static version => version.Subject)
            .Select(static subject => subject.MaxBy(static version => version.Version)!);
    }

    private async Task<IEnumerable<(string Group, string Topic)>> ReadDeadLetterTopicsAsync(
        IEnumerable<GroupLag> groups, CancellationToken cancellation)
    {
        // Checking first keeps a page that polls from filling the audit log with denials.
        var queues = groups.Select(static group => group.Group.Description).Where(static group => group.Type == "share")
            .ToLookup(group => caller?.Allows(AclOperation.DescribeConfigs, AclResourceType.Group, group.GroupId) != false);
        if (queues[false].Any())
        {
            Omit("The dead-letter topics of some queues are hidden. They require DescribeConfigs on the group.");
        }

        var resources = queues[true].Select(static group => new ConfigResource(ConfigResourceType.Group, group.GroupId)).ToList();
        var described = resources is [] ? []
            : await admin.DescribeConfigsAsync(resources, [ShareGroupEndpoints.DeadLetterTopic], cancellation: cancellation)
                .ConfigureAwait(false);
        return from queue in described
               from entry in queue.Entries
               where entry is { Name: ShareGroupEndpoints.DeadLetterTopic, Value.Length: > 0 }
               select (queue.Resource.Name, entry.Value!);
    }

    private async Task<List<T>> TryAsync<T>(string what, Func<Task<IEnumerable<T>>> read)
    {
        try
        {
            return [.. await read().ConfigureAwait(false)];
        }
        catch (Exception error) when (error is ServiceException or KafkaException or OperationCanceledException)
        {
            Omit($"Failed to read the {what}: {(error is OperationCanceledException ? "The request timed out." : error.Message)}");
            return [];
        }
    }

    private void Omit(params string[] sentences)
    {
        lock (omissions)
        {
            omissions.AddRange(sentences);
        }
    }

    private sealed record ClusterObjects(List<InventoryObject> Objects, List<ObjectStatus> Statuses, List<Finding> Findings);
}
