using System.Collections.Concurrent;
using ActorBroker.Coordination.Sharing;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Model.Services;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>Finds the share partitions whose state belongs to a durable queue. This class is thread-safe.</summary>
internal sealed class QueueGroups(ClusterState cluster, QueueServiceOptions options)
{
    private readonly string delayPrefix = options.DelayTopicPrefix;

    /// <summary>The topics that only have a queue's name. A queue adopts only a topic that has an owner.</summary>
    private readonly ConcurrentDictionary<TopicId, bool> ordinary = [];

    /// <summary>Gets or sets the queue service; null if the process hosts none.</summary>
    public SharedQueueFinder? Finder { get; set; }

    /// <summary>Returns the partition that a group would own if it belonged to a queue; null if it cannot. It does no I/O.</summary>
    public TopicIdPartition? FindCandidate(string groupId) =>
        (QueueTopicRules.HasQueueName(groupId) || IsDelayGroup(groupId)) && Finder is not null
        && cluster.Image is var image && image.FindTopic(options.Topic) is not null
        && image.FindTopic(groupId) is { } topic && !ordinary.ContainsKey(topic.Id)
            ? new TopicIdPartition(topic.Id, 0)
            : null;

    public bool IsCandidate(SharePartitionKey key) => FindCandidate(key.GroupId) == key.Partition;

    public bool IsDelayGroup(string groupId) => groupId.StartsWith(delayPrefix, StringComparison.Ordinal);

    /// <summary>Returns a candidate's queue; null if the topic is an ordinary one.</summary>
    /// <exception cref="IOException">The queue service is unavailable.</exception>
    public async Task<ISharedQueue?> FindAsync(SharePartitionKey key)
    {
        var queue = await Finder!(key.GroupId).ConfigureAwait(false);
        if (queue is null && cluster.Image.OwnerOf(key.GroupId) is not { IsQueue: true })
        {
            ordinary[key.Partition.TopicId] = true;
        }

        return queue;
    }

    /// <summary>Returns whether only a queue may change a partition's state; null if that is unknown at the moment.</summary>
    /// <remarks>The state of a read-only mirror belongs to its cluster link or its restore.</remarks>
    public async Task<bool?> IsOwnedAsync(SharePartitionKey key)
    {
        try
        {
            return IsCandidate(key) && cluster.Image.FindMirror(key.Partition.TopicId) is not { IsReadOnly: true }
                && (IsDelayGroup(key.GroupId) || await FindAsync(key).ConfigureAwait(false) is not null);
        }
        catch (IOException)
        {
            return null;
        }
    }

    public IReadOnlyDictionary<string, string> SettingsOf(string groupId) => cluster.Image.ConfigOf(ConfigResource.Group(groupId));
}
