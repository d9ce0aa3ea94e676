using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>
/// The durable state of balancing. It is stored as the settings of broker -1, which clients can neither describe nor alter, and
/// which earlier releases retain and ignore.
/// </summary>
internal static class BalancingLedger
{
    private const string MovePrefix = "balancing.move:";

    public static ConfigResource Resource { get; } = ConfigResource.Broker(NodeId.None);

    /// <summary>Returns the key of the log directory ids of a decommissioned broker.</summary>
    public static string DrainedKey(NodeId broker) => $"balancing.drained:{broker}";

    /// <summary>Returns the key of the target replicas of a move that the balancer has started.</summary>
    public static string MoveKey(TopicIdPartition partition) => $"{MovePrefix}{partition.TopicId.Value}:{partition.Partition}";

    public static string TargetOf(PartitionImage partition) => string.Join(',', partition.Replicas.Except(partition.Removing));

    /// <summary>Returns the partitions with an entry. Their moves may have completed, and their topics may be gone.</summary>
    public static IEnumerable<TopicIdPartition> Moves(ClusterImage image)
    {
        foreach (var key in image.ConfigOf(Resource).Keys.Where(static key => key.StartsWith(MovePrefix, StringComparison.Ordinal)))
        {
            if (key.Split(':') is [_, var topic, var index] && Guid.TryParse(topic, out var id) && int.TryParse(index, out var partition))
            {
                yield return new TopicIdPartition(new TopicId(id), partition);
            }
        }
    }

    /// <summary>Returns whether the balancer chose the partition's target. An older controller may have replaced it.</summary>
    public static bool Owns(ClusterImage image, TopicIdPartition id, PartitionImage partition) =>
        image.ConfigOf(Resource).GetValueOrDefault(MoveKey(id)) == TargetOf(partition);
}
