using ActorBroker.Client;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Tests.ServiceBus;

/// <summary>Operations on entities through the first node's queue service.</summary>
internal static class EntityCalls
{
    public static async Task<EntityHandle> OpenAsync(this AzureCluster cluster, string path) =>
        (await cluster.EntitiesOf().OpenAsync(path, AclOperation.Write))!;

    public static async Task<BusCounts> CountAsync(this AzureCluster cluster, string path) =>
        await cluster.EntitiesOf().CountAsync((await cluster.OpenAsync(path)).Queue);

    /// <summary>Creates a subscription for all messages, and returns its path.</summary>
    public static async Task<string> SubscribeAsync(
        this AzureCluster cluster, string topic, string name, Func<BusEntity, BusEntity>? change = null)
    {
        var entity = new BusEntity(BusKind.Subscription, $"{topic}{BusEntity.SubscriptionInfix}{name}") { Rules = [BusRule.Default] };
        await cluster.EntitiesOf().CreateAsync(change?.Invoke(entity) ?? entity);
        return entity.Path;
    }

    /// <summary>Sends empty messages as one batch.</summary>
    public static async Task FillAsync(this AzureCluster cluster, string path, int count, Func<int, MessageProperties>? properties = null)
    {
        var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        properties ??= static _ => MessageProperties.None;
        (await cluster.OpenAsync(path)).Send(
            [.. Enumerable.Range(0, count).Select(index => new QueueMessage("", "", properties(index), default))],
            error => _ = error is null ? sent.TrySetResult() : sent.TrySetException(error));
        await sent.Task;
    }

    /// <summary>Stops an entity's host, as a change of its leader does.</summary>
    public static Task ReloadAsync(this AzureCluster cluster, string path)
    {
        var host = cluster.Amqp.QueuesOf().Hosts.All.Single(one => one.Queue.Name == BusEntity.NameOf(path));
        host.Stop("the test has replaced it");
        return host.Closed;
    }
}
