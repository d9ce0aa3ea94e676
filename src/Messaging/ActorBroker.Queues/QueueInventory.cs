using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Queues.Feeds;
using ActorBroker.Queues.Topology;
using static ActorBroker.Model.Inventories.InventoryUse;

namespace ActorBroker.Queues;

/// <summary>Lists the durable queues, and the exchanges that read or write a topic, which can be a queue's.</summary>
internal static class QueueInventory
{
    public static IEnumerable<InventoryObject> Of(TopologyState state, QueueServiceOptions options) =>
        state.Queues.Values.Where(static queue => queue is { Topic: not null, Kind.IsInternal: false })
            .Select(queue => new InventoryObject(
                InventoryObject.Queue,
                queue.Topic!,
                [
                    new(Reads, InventoryResourceType.Topic, queue.Topic!), new(Owns, InventoryResourceType.Group, queue.Topic!),
                    .. InventoryResource.Topics(Writes, DestinationsOf(state, queue).Select(static next => next.Topic)
                        .Append(queue.Bus?.Grid is { Destination: GridDestination.EventHub } grid ? grid.Target : null).OfType<string>()),
                ]))
            .Concat(ListExchanges(state, options));

    /// <summary>Returns the queues to which a Service Bus entity passes messages: its subscriptions and forwarding targets.</summary>
    public static IEnumerable<QueueDefinition> DestinationsOf(TopologyState state, QueueDefinition queue) => queue.Bus is not { } entity
        ? []
        : state.SubscriptionsOf(queue.Name).OrderBy(static subscription => subscription.Name.Name, StringComparer.Ordinal)
            .Concat(new[] { entity.ForwardTo, entity.ForwardDeadLettersTo }
                .Append(entity.Grid is { Destination: GridDestination.ServiceBus } grid ? grid.Target : null).OfType<string>()
                .Select(state.FindEntity).OfType<QueueDefinition>())
            .DistinctBy(static next => next.Id);

    private static IEnumerable<InventoryObject> ListExchanges(TopologyState state, QueueServiceOptions options)
    {
        // A topic's exchange stands for the feeds that end at a queue or another topic.
        var feeds = FeedDefinition.ListAll(state).Select(static bindings => bindings.Key)
            .ToLookup(static feed => feed.IsToQueue || Exchanges.TopicOf(feed.Destination) is not null ? feed.Source : feed.Target);
        return from exchange in state.BindingsBySource.Keys.Union(feeds.Select(static same => same.Key))
               let written =
                   FindWritten(state, exchange, followsExchanges: feeds.Contains(exchange) && Exchanges.TopicOf(exchange.Name) is null)
               where feeds.Contains(exchange) || (written.Count > 0 && Exchanges.TopicOf(exchange.Name) is null)
               select new InventoryObject(
                   InventoryObject.Exchange,
                   exchange.VirtualHost == VirtualHostDefinition.Default ? exchange.Name : $"{exchange.VirtualHost}/{exchange.Name}",
                   [
                       .. InventoryResource.Topics(Reads, feeds[exchange].Select(static feed => feed.Topic)),
                       .. InventoryResource.Topics(Writes, written.Order(StringComparer.Ordinal)),
                       .. feeds[exchange].Select(feed => new InventoryResource(Owns, InventoryResourceType.Group, feed.GroupId(options))),
                   ]);
    }

    private static List<string> FindWritten(TopologyState state, EntityName exchange, bool followsExchanges)
    {
        List<string> topics = [];
        HashSet<EntityName> seen = [exchange];
        for (var pending = new Queue<EntityName>(seen); pending.TryDequeue(out var next);)
        {
            foreach (var binding in state.BindingsFrom(next))
            {
                var topic = binding.IsToQueue
                    ? state.Queues.GetValueOrDefault(binding.Target)?.Topic
                    : Exchanges.TopicOf(binding.Destination);
                if (topic is not null)
                {
                    topics.Add(topic);
                }
                else if (followsExchanges && !binding.IsToQueue && seen.Add(binding.Target))
                {
                    pending.Enqueue(binding.Target);
                }
            }
        }

        return topics;
    }
}
