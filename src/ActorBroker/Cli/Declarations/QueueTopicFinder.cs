using ActorBroker.Client;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Cli.Declarations;

/// <summary>Distinguishes the topics that store queues and Service Bus entities from users' topics with similar names.</summary>
internal sealed class QueueTopicFinder(DeclarationTarget target, CancellationToken cancellation)
{
    private Task<Inventory?>? inventory;

    /// <summary>Returns whether a topic stores a queue, or null if only the console knows and it is unavailable.</summary>
    public async Task<bool?> StoresQueueAsync(string topic)
    {
        if ((await TopicOwnership.ReadAsync(target.Admin, [topic], cancellation)).TryGetValue(topic, out var recorded))
        {
            return recorded.Owner.IsQueue;
        }

        // The broker or the topic may be from a release that recorded no owners.
        if (!QueueTopicRules.HasQueueName(topic) || !await target.MayHaveStateAsync(Inventory.Queues))
        {
            return false;
        }

        if (QueueTopicRules.IsQueue(null, topic, await DeclaredTopicPlanner.ReadConfigAsync(target.Admin, topic, cancellation)))
        {
            return true;
        }

        // An operator may have changed the settings of a queue's topic.
        inventory ??= TryReadInventoryAsync();
        return (await inventory)?.Objects.Any(one => one.Kind == InventoryObject.Queue && one.Name == topic);
    }

    /// <summary>Returns the subjects that describe the keys or values of a topic that may store a queue.</summary>
    public async Task<List<string>> FindSubjectsAsync(IReadOnlySet<string> subjects)
    {
        List<string> found = [];
        foreach (var topic in await target.Admin.ListTopicsAsync(cancellation: cancellation))
        {
            var own = Array.FindAll([$"{topic.Name}-key", $"{topic.Name}-value"], subjects.Contains);
            if (own.Length > 0 && await StoresQueueAsync(topic.Name) != false)
            {
                found.AddRange(own);
            }
        }

        return found;
    }

    private async Task<Inventory?> TryReadInventoryAsync()
    {
        try
        {
            // A node on which queues are disabled lists none.
            var found = await target.ReadInventoryAsync();
            return found.Omissions is [] && found.Objects.Any(static one => one.Kind == InventoryObject.Queue) ? found : null;
        }
        catch (CommandException)
        {
            return null;
        }
    }
}
