using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Sharing;

/// <summary>What share fetches and acknowledgements say of partitions that they cannot serve.</summary>
internal static class ShareAnswers
{
    /// <summary>With the partition's leader, when this node is not the one.</summary>
    public static ShareFetchResponse.PartitionData Failed(Broker broker, TopicIdPartition partition, ErrorCode error)
    {
        var data = new ShareFetchResponse.PartitionData { PartitionIndex = partition.Partition, ErrorCode = error, ErrorMessage = error.Message(), Records = MemoryRecords.Empty };
        if (LeaderOf(broker, partition, error) is { } known)
        {
            (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch) = known;
        }

        return data;
    }

    /// <summary>The partition's leader and its epoch by the latest image, -1 for none, when the client asked the wrong node; else null.</summary>
    public static (int Leader, int Epoch)? LeaderOf(Broker broker, TopicIdPartition partition, ErrorCode error) => error != ErrorCode.NotLeaderOrFollower ? null
        : broker.TopicNameOf(partition.TopicId.Value) is { } topic && broker.PartitionOf(topic, partition.Partition) is { } known ? (known.Leader.Value, known.LeaderEpoch.Value)
        : (NodeId.None.Value, LeaderEpoch.Unknown.Value);

    /// <summary>Returns the message for a rejected change of a group's offsets.</summary>
    public static string? MessageOf(ErrorCode error, string groupId) =>
        error == ErrorCode.NonEmptyGroup && QueueTopicRules.HasQueueName(groupId)
            ? "The group has members, or belongs to a queue. To remove a queue's messages, purge or delete the queue."
            : error.Message();

    /// <summary>The addresses of the leaders that an answer names.</summary>
    public static IEnumerable<VisibleBroker> EndpointsOf(Broker broker, IEnumerable<int> leaders, ConnectionInfo client) =>
        leaders.Distinct().Select(leader => broker.FindBroker(new NodeId(leader), client)).OfType<VisibleBroker>();
}
