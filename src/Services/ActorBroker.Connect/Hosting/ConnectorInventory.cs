using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Plugins;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;
using ActorBroker.Model.Inventories;
using static ActorBroker.Model.Inventories.InventoryResourceType;
using static ActorBroker.Model.Inventories.InventoryUse;

namespace ActorBroker.Connect.Hosting;

/// <summary>Lists connectors by their stored settings, so that invalid ones and those without a plug-in are included.</summary>
internal static class ConnectorInventory
{
    public static async Task<IEnumerable<InventoryObject>> ListAsync(ConnectWorker worker, CancellationToken cancellation) =>
        (await worker.Store.ReadAsync(cancellation).ConfigureAwait(false)).Connectors
            .Select(connector => new InventoryObject(InventoryObject.Connector, connector.Name, ResourcesOf(worker, connector)));

    public static IEnumerable<ObjectStatus> StatusesOf(ConnectWorker worker) =>
        from connector in worker.Store.State.Connectors
        from entry in worker.StatusesOf(connector)
        select new ObjectStatus(InventoryObject.Connector, connector.Name, entry.Status.State, entry.Status.Trace, entry.Unit.Task);

    public static List<InventoryResource> ResourcesOf(ConnectWorker worker, StoredConnector connector)
    {
        var (options, used) = (worker.Host.Options, worker.Store.Statuses.TopicsOf(connector.Name));
        if (worker.FindPlugin(connector) is { } plugin ? plugin.Kind == PluginKind.Sink : Values("topics", "topics.regex").Any())
        {
            var group = Values("consumer.override.group.id").FirstOrDefault() ?? options.Defaults.GetValueOrDefault("consumer.group.id");
            var topics = Values("topics").SelectMany(static list => list.Split(',', StringSplitOptions.TrimEntries));
            var usesCatalog = Values("iceberg.catalog.type").Contains("actorbroker", StringComparer.OrdinalIgnoreCase);
            return
            [
                new(Owns, Group, group ?? ConnectorSpec.DefaultGroupOf(connector.Name)),
                .. InventoryResource.Topics(Reads, topics.Where(static topic => topic != "")),
                .. Values("topics.regex").Select(static pattern => new InventoryResource(Reads, Topic, pattern, InventoryMatch.Pattern)),
                .. InventoryResource.Topics(Writes, Values(SinkFrameworkOptions.DeadLetterSetting)),
                .. InventoryResource.Topics(Writes, usesCatalog ? [options.IcebergTopic] : []),
            ];
        }

        // Only a source's records show where it writes.
        var tasks = Enumerable.Range(0, options.ExactlyOnceSources ? Math.Max(connector.Tasks.Count, connector.ProducerCount) : 0);
        return
        [
            .. InventoryResource.Topics(Writes, [.. used, .. Values("offsets.storage.topic"), options.OffsetTopic]),
            .. InventoryResource.Topics(Owns, Values(TopicJournal.Settings).Distinct()),
            .. tasks.Select(task => new InventoryResource(Owns, TransactionalId, worker.Runtime.TransactionalIdOf(connector.Name, task))),
        ];

        IEnumerable<string> Values(params string[] names) =>
            names.Select(name => connector.Settings.GetValueOrDefault(name, "").Trim()).Where(static value => value != "");
    }
}
