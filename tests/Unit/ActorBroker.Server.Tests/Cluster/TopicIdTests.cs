using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Server.Tests.Cluster;

/// <summary>The versions that came with Kafka 4: topics by id, and what else clients may ask since then.</summary>
public sealed class TopicIdTests : ClusterNodeTests
{
    [Fact]
    public async Task Records_are_produced_by_topic_id()
    {
        var id = await Node.CreateTopic("t", ClusterNode.Self);

        var response = await Client.Produce("", version: 13, id: id.Value);
        var unknown = await Client.Produce("", version: 13, id: Guid.NewGuid());
        var none = await Client.Produce("", version: 13);

        Assert.Equal((id.Value, ErrorCode.None), (response.Responses[0].TopicId, response.Responses[0].PartitionResponses[0].ErrorCode));
        Assert.Equal(ErrorCode.UnknownTopicId, unknown.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(ErrorCode.UnknownTopicId, none.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(1, (await Client.Fetch("t", 0)).Responses[0].Partitions[0].HighWatermark);
    }

    [Fact]
    public async Task Several_topics_are_told_apart_by_their_ids_alone()
    {
        var ids = new[] { (await Node.CreateTopic("t", ClusterNode.Self)).Value, (await Node.CreateTopic("u", ClusterNode.Self)).Value };

        var response = await Client.Call<ProduceResponse>(
            new ProduceRequest { Acks = -1, TimeoutMs = 10_000, TopicData = [.. ids.Select(id => new ProduceRequest.TopicProduceData { TopicId = id, PartitionData = [new() { Records = new MemoryRecords(WireClient.Batch()) }] })] }, 13);

        Assert.Equal(ids.Select(id => (id, ErrorCode.None, 0L)), response.Responses.Select(topic => (topic.TopicId, topic.PartitionResponses[0].ErrorCode, topic.PartitionResponses[0].BaseOffset)));
    }

    [Fact]
    public async Task Offsets_are_committed_and_fetched_by_topic_id()
    {
        var id = await Node.CreateTopic("t", ClusterNode.Self);
        await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Self);
        var unknown = Guid.NewGuid();

        var committed = await Commit(id.Value, unknown);
        var some = await Fetch([new() { TopicId = id.Value, PartitionIndexes = [0] }, new() { TopicId = unknown, PartitionIndexes = [0] }]);
        var all = await Fetch(null);

        Assert.Equal([(id.Value, ErrorCode.None), (unknown, ErrorCode.UnknownTopicId)], committed.Topics.Select(topic => (topic.TopicId, topic.Partitions[0].ErrorCode)));
        Assert.Equal(
            [(id.Value, 7, ErrorCode.None), (unknown, -1, ErrorCode.UnknownTopicId)],
            some.Topics.Select(topic => (topic.TopicId, topic.Partitions[0].CommittedOffset, topic.Partitions[0].ErrorCode)));
        Assert.Equal([(id.Value, 7L)], all.Topics.Select(topic => (topic.TopicId, topic.Partitions[0].CommittedOffset)));
    }

    [Fact]
    public async Task Nothing_is_waiting_to_be_tiered()
    {
        await Node.CreateTopic("t", ClusterNode.Self);
        await Client.Produce("t");

        var answer = await Pending(11);

        Assert.Equal((ErrorCode.None, -1, -1), (answer.ErrorCode, answer.Offset, answer.Timestamp));
        Assert.Equal(ErrorCode.UnsupportedVersion, (await Pending(10)).ErrorCode);
    }

    [Fact]
    public async Task A_group_that_does_not_exist_is_an_error_from_version_6_on()
    {
        await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Self);

        var (newer, older) = (await Describe(6), await Describe(5));

        Assert.Equal((ErrorCode.GroupIdNotFound, "Dead", "Group g not found."), (newer.ErrorCode, newer.GroupState, newer.ErrorMessage));
        Assert.Equal((ErrorCode.None, "Dead"), (older.ErrorCode, older.GroupState));
    }

    [Fact]
    public async Task Fenced_brokers_are_described_to_who_asks_for_them()
    {
        Node.Apply(new BrokerChanged(ClusterNode.Third, new BrokerEpoch(13), Fenced: true));

        var all = await Client.Call<DescribeClusterResponse>(new DescribeClusterRequest { IncludeFencedBrokers = true }, 2);
        var alive = await Client.Call<DescribeClusterResponse>(new DescribeClusterRequest(), 2);

        Assert.Equal([(1, false), (2, false), (3, true)], all.Brokers.Select(broker => (broker.BrokerId, broker.IsFenced)));
        Assert.NotEqual(3, all.ControllerId);
        Assert.Equal([1, 2], alive.Brokers.Select(broker => broker.BrokerId));
    }

    [Fact]
    public async Task Who_forbids_another_replication_factor_has_it_forbidden_by_the_controller()
    {
        AlterPartitionReassignments? asked = null;
        Node.Controller = command =>
        {
            asked = (AlterPartitionReassignments)command;
            return new AlterPartitionReassignmentsReply([]);
        };

        var response = await Client.Call<AlterPartitionReassignmentsResponse>(new AlterPartitionReassignmentsRequest { AllowReplicationFactorChange = false }, 1);

        Assert.False(response.AllowReplicationFactorChange);
        Assert.False(asked!.AllowReplicationFactorChange);
    }

    private async Task<OffsetCommitResponse> Commit(params Guid[] topics)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = "g",
            Topics = [.. topics.Select(id => new OffsetCommitRequest.OffsetCommitRequestTopic
            {
                TopicId = id,
                Partitions = [new() { CommittedOffset = 7, CommittedMetadata = "" }],
            })],
        };
        OffsetCommitResponse? response = null;
        await Eventually.Holds(
            async () => (response = await Client.Call<OffsetCommitResponse>(request, 10)).Topics[0].Partitions[0].ErrorCode == ErrorCode.None, "the offsets are committed");
        return response!;
    }

    private async Task<OffsetFetchResponse.OffsetFetchResponseGroup> Fetch(List<OffsetFetchRequest.OffsetFetchRequestTopics>? topics) =>
        (await Client.Call<OffsetFetchResponse>(new OffsetFetchRequest { Groups = [new() { GroupId = "g", Topics = topics }] }, 10)).Groups[0];

    private async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> Pending(short version) => (await Client.Call<ListOffsetsResponse>(
        new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -6 }] }] }, version)).Topics[0].Partitions[0];

    private async Task<DescribeGroupsResponse.DescribedGroup> Describe(short version)
    {
        DescribeGroupsResponse.DescribedGroup? group = null;
        await Eventually.Holds(
            async () => (group = (await Client.Call<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["g"] }, version)).Groups[0]).GroupState == "Dead",
            "the coordinator has loaded");
        return group!;
    }
}
