using ActorBroker.Model;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Metadata;

/// <summary>Reads the owners of topics. They are stored by topic id next to the <see cref="BalancingLedger"/>.</summary>
internal static class TopicOwners
{
    public const string OwnerPrefix = "owner:";
    public const string OverridePrefix = "unprotected:";

    public static string OwnerKey(TopicId topic) => $"{OwnerPrefix}{topic.Value}";

    public static string OverrideKey(TopicId topic) => $"{OverridePrefix}{topic.Value}";

    public static string ProtectionKey(TopicId topic) => $"protected:{topic.Value}";

    /// <summary>Returns whether an operator has protected a topic, and with it its queue, against deletion.</summary>
    public static bool IsDeletionProtected(this ClusterImage image, TopicId topic) =>
        image.ConfigOf(BalancingLedger.Resource).ContainsKey(ProtectionKey(topic));

    /// <summary>Returns a topic's owner, or null. The queues of earlier releases are recognized even before their adoption.</summary>
    public static TopicOwner? OwnerOf(this ClusterImage image, string topic)
    {
        if (image.FindTopic(topic) is not { } found)
        {
            return null;
        }

        return TopicOwner.From(image.ConfigOf(BalancingLedger.Resource).GetValueOrDefault(OwnerKey(found.Id)))
            ?? (QueueTopicRules.HasQueueName(topic) && QueueTopicRules.IsQueue(null, topic, image.ConfigOf(ConfigResource.Topic(topic)))
                ? TopicOwner.UnnamedQueue
                : null);
    }

    /// <summary>Returns whether an operator has lifted a topic's protection.</summary>
    public static bool IsUnprotected(this ClusterImage image, TopicId topic) =>
        image.ConfigOf(BalancingLedger.Resource).ContainsKey(OverrideKey(topic));

    /// <summary>Returns the owner for which destructive calls are rejected, or null. A link or a restore manages its mirrors.</summary>
    public static TopicOwner? ProtectorOf(this ClusterImage image, string topic) =>
        image.OwnerOf(topic) is { NeedsProtection: true } owner && !image.IsUnprotected(image.Topics[topic].Id)
        && image.FindMirror(topic) is not { IsReadOnly: true }
            ? owner
            : null;
}
