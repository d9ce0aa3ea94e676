using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using Update = ActorBroker.Protocol.Messages.StreamsGroupTopologyDescriptionUpdateRequest;

namespace ActorBroker.Harness;

/// <summary>The requests of a Kafka Streams application with one member.</summary>
public static class StreamsCalls
{
    private const string Member = "member";

    /// <summary>
    /// Leaves an empty group whose description has the source <c>read</c> and the processor <c>count</c>. A committed offset keeps
    /// the group from expiring.
    /// </summary>
    public static Task StoreDescriptionAsync(IPEndPoint broker, string group, string topic) =>
        UntilAsync(broker, group, coordinator =>
            Join(coordinator, group, topic) is { ErrorCode: ErrorCode.None } joined
            && SendDescription(coordinator, group, topic) == ErrorCode.None
            && Commit(coordinator, group, topic, joined.MemberEpoch) == ErrorCode.None
            && Leave(coordinator, group) == ErrorCode.None);

    /// <summary>Waits until a coordinator has the group, and returns the names in its description; none without a description.</summary>
    public static async Task<List<string>> DescribedNodesAsync(IPEndPoint broker, string group)
    {
        var request = new StreamsGroupDescribeRequest { GroupIds = [group], IncludeTopologyDescription = true };
        var response = new StreamsGroupDescribeResponse();
        await UntilAsync(broker, group, coordinator =>
            (response = coordinator.Call<StreamsGroupDescribeResponse>(request, 1)).Groups[0].ErrorCode == ErrorCode.None);
        return response.Groups[0].TopologyDescription?.Subtopologies[0].Nodes.ConvertAll(static node => node.Name) ?? [];
    }

    /// <summary>Repeats an exchange with the group's current coordinator until it returns true.</summary>
    public static Task UntilAsync(IPEndPoint broker, string group, Func<WireConnection, bool> exchange) => Eventually.Holds(
        () =>
        {
            try
            {
                using var bootstrap = new WireConnection(broker);
                var found = bootstrap.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = group }, 3);
                if (found.ErrorCode != ErrorCode.None)
                {
                    return false;
                }

                using var coordinator = new WireConnection(new IPEndPoint(broker.Address, found.Port));
                return exchange(coordinator);
            }
            catch (IOException)
            {
                return false;
            }
        },
        $"the coordinator of {group} responds as expected");

    public static StreamsGroupHeartbeatResponse Join(WireConnection coordinator, string group, string topic)
    {
        var join = new StreamsGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = Member,
            ProcessId = "process",
            RebalanceTimeoutMs = 60_000,
            Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = [topic] }] },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
        };
        return coordinator.Call<StreamsGroupHeartbeatResponse>(join, 1);
    }

    private static ErrorCode SendDescription(WireConnection coordinator, string group, string topic)
    {
        List<Update.TopologyDescriptionNode> nodes =
        [
            new() { Name = "read", NodeType = 1, SourceTopics = [topic], Successors = ["count"] },
            new() { Name = "count", NodeType = 2, Stores = ["counts"] },
        ];
        var description = new Update.TopologyDescriptionData { Subtopologies = [new() { SubtopologyId = "0", Nodes = nodes }] };
        var update = new Update { GroupId = group, MemberId = Member, TopologyDescription = description };
        return coordinator.Call<StreamsGroupTopologyDescriptionUpdateResponse>(update, 0).ErrorCode;
    }

    private static ErrorCode Commit(WireConnection coordinator, string group, string topic, int epoch)
    {
        var commit = new OffsetCommitRequest
        {
            GroupId = group,
            MemberId = Member,
            GenerationIdOrMemberEpoch = epoch,
            Topics = [new() { Name = topic, Partitions = [new()] }],
        };
        return coordinator.Call<OffsetCommitResponse>(commit, 9).Topics[0].Partitions[0].ErrorCode;
    }

    private static ErrorCode Leave(WireConnection coordinator, string group) => coordinator.Call<StreamsGroupHeartbeatResponse>(
        new StreamsGroupHeartbeatRequest { GroupId = group, MemberId = Member, MemberEpoch = -1 }, 1).ErrorCode;
}
