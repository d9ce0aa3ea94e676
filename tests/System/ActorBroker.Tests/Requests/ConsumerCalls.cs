using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Requests;

/// <summary>What members of consumer groups (KIP-848) ask, in raw requests.</summary>
internal static class ConsumerCalls
{
    public const short Version = 1;

    public static void Create(WireConnection connection, string topic, int partitions = 1)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 10_000, Topics = [new() { Name = topic, NumPartitions = partitions, ReplicationFactor = 1 }] };
        Assert.Equal(ErrorCode.None, connection.Call<CreateTopicsResponse>(request, 7).Topics[0].ErrorCode);
    }

    /// <summary>Joins as soon as there is a coordinator.</summary>
    /// <returns>The member's epoch.</returns>
    public static async Task<int> Join(WireConnection connection, string group, string member, string topic)
    {
        var epoch = 0;
        await Eventually.Holds(
            () =>
            {
                var answer = Beat(connection, group, member, 0, [topic]);
                epoch = answer.MemberEpoch;
                return answer.ErrorCode == ErrorCode.None;
            },
            "the member is in the group");
        return epoch;
    }

    public static ConsumerGroupHeartbeatResponse Beat(WireConnection connection, string group, string member, int epoch, List<string>? topics = null, string? expression = null) =>
        connection.Call<ConsumerGroupHeartbeatResponse>(Heartbeat(group, member, epoch, topics, expression), Version);

    public static ConsumerGroupHeartbeatRequest Heartbeat(string group, string member, int epoch, List<string>? topics = null, string? expression = null, ConsumerGroupHeartbeatResponse.AssignmentData? owned = null) => new()
    {
        GroupId = group, MemberId = member, MemberEpoch = epoch, SubscribedTopicNames = topics ?? (epoch == 0 && expression is null ? [] : null), SubscribedTopicRegex = expression,
        RebalanceTimeoutMs = epoch == 0 ? 30_000 : -1, TopicPartitions = epoch == 0 ? [] : owned?.TopicPartitions.ConvertAll(static topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsData { TopicId = topic.TopicId, Partitions = topic.Partitions }),
    };

    /// <summary>After somebody asked for a coordinator the topic of groups is there.</summary>
    public static WireConnection Connect(RunningNode node)
    {
        var connection = new WireConnection(node.EndPoint, timeoutMs: 60_000);
        connection.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { CoordinatorKeys = ["g"] }, 4);
        return connection;
    }
}
