using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Server.Tests.Cluster;

/// <summary>Consumer groups of the new protocol as clients see them.</summary>
public sealed class ConsumerGroupTests : ClusterNodeTests
{
    [Fact]
    public async Task A_member_joins_and_the_group_is_described_and_listed()
    {
        var topic = await CreateTopics();

        var joined = await Join();

        Assert.Equal((ErrorCode.None, "m", 2, 5_000), (joined.ErrorCode, joined.MemberId, joined.MemberEpoch, joined.HeartbeatIntervalMs));
        Assert.Equal(topic.Value, Assert.Single(joined.Assignment!.TopicPartitions).TopicId);
        var group = (await Client.Call<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = ["g"] }, 1)).Groups[0];
        Assert.Equal((ErrorCode.None, "Stable", 2, 2, "uniform"), (group.ErrorCode, group.GroupState, group.GroupEpoch, group.AssignmentEpoch, group.AssignorName));
        var member = Assert.Single(group.Members);
        Assert.Equal(("m", 1, "t"), (member.MemberId, member.MemberType, Assert.Single(member.Assignment.TopicPartitions).TopicName));
        var listed = Assert.Single((await Client.Call<ListGroupsResponse>(new ListGroupsRequest { TypesFilter = ["Consumer"], StatesFilter = ["stable"] }, 5)).Groups);
        Assert.Equal(("g", "consumer", "consumer", "Stable"), (listed.GroupId, listed.GroupType, listed.ProtocolType, listed.GroupState));
        Assert.Empty((await Client.Call<ListGroupsResponse>(new ListGroupsRequest { TypesFilter = ["classic"] }, 5)).Groups);
    }

    [Fact]
    public async Task To_tools_that_know_only_classic_groups_it_is_dead()
    {
        await CreateTopics();
        await Join();

        Assert.Equal((ErrorCode.None, "Dead"), await DescribeAsClassic(5));
        Assert.Equal((ErrorCode.GroupIdNotFound, "Dead"), await DescribeAsClassic(6));
    }

    [Theory]
    [InlineData(0, 1, "m", "t", "RebalanceTimeoutMs must be provided in first request.")]
    [InlineData(0, 1, "", "t", "MemberId can't be empty.")]
    [InlineData(-2, 1, "m", "t", "InstanceId can't be null.")]
    [InlineData(-3, 1, "m", "t", "MemberEpoch is invalid.")]
    public async Task Fields_that_do_not_fit_together_are_refused(int epoch, short version, string memberId, string topic, string message)
    {
        var response = await Client.Call<ConsumerGroupHeartbeatResponse>(
            new ConsumerGroupHeartbeatRequest { GroupId = "g", MemberId = memberId, MemberEpoch = epoch, SubscribedTopicNames = [topic], TopicPartitions = [] }, version);

        Assert.Equal((ErrorCode.InvalidRequest, message), (response.ErrorCode, response.ErrorMessage));
    }

    [Fact]
    public async Task An_assignor_that_there_is_not_is_refused()
    {
        var response = await Client.Call<ConsumerGroupHeartbeatResponse>(Joining(assignor: "mine"), 1);

        Assert.Equal((ErrorCode.UnsupportedAssignor, "ServerAssignor mine is not supported. Supported assignors: uniform, range."), (response.ErrorCode, response.ErrorMessage));
    }

    [Fact]
    public async Task Before_the_cluster_is_at_group_version_1_there_are_none()
    {
        Node.Apply(new FeatureLevelSet(Feature.GroupVersion.Name, 0));

        Assert.Equal(ErrorCode.UnsupportedVersion, (await Client.Call<ConsumerGroupHeartbeatResponse>(Joining(), 1)).ErrorCode);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await Client.Call<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = ["g"] }, 1)).Groups[0].ErrorCode);
    }

    [Fact]
    public async Task A_node_that_is_not_to_have_the_protocol_has_none()
    {
        await using var node = new ClusterNode(static options => options with { Groups = options.Groups with { RebalanceProtocols = ["classic"] } });
        using var client = await node.Connect();

        Assert.Equal(ErrorCode.UnsupportedVersion, (await client.Call<ConsumerGroupHeartbeatResponse>(Joining(), 1)).ErrorCode);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await client.Call<StreamsGroupDescribeResponse>(new StreamsGroupDescribeRequest { GroupIds = ["g"] }, 0)).Groups[0].ErrorCode);
    }

    [Fact]
    public async Task Version_0_gives_the_member_its_id()
    {
        await CreateTopics();
        ConsumerGroupHeartbeatResponse response;
        do
        {
            response = await Client.Call<ConsumerGroupHeartbeatResponse>(Joining(""), 0);
        }
        while (response.ErrorCode == ErrorCode.CoordinatorLoadInProgress);

        Assert.Equal((ErrorCode.None, 22), (response.ErrorCode, response.MemberId!.Length));
    }

    [Fact]
    public async Task A_group_has_time_outs_of_its_own()
    {
        await CreateTopics();
        Node.Apply(new ConfigChanged(ConfigResource.Group("g"), "consumer.heartbeat.interval.ms", "7000"));

        Assert.Equal(7_000, (await Join()).HeartbeatIntervalMs);

        var described = (await Client.Call<DescribeConfigsResponse>(new DescribeConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = "g" }] }, 4)).Results[0];
        var interval = described.Configs.Single(static config => config.Name == "consumer.heartbeat.interval.ms");
        Assert.Equal(("7000", 8), (interval.Value, interval.ConfigSource));
    }

    private static ConsumerGroupHeartbeatRequest Joining(string memberId = "m", string? assignor = null) =>
        new() { GroupId = "g", MemberId = memberId, ServerAssignor = assignor, RebalanceTimeoutMs = 10_000, SubscribedTopicNames = ["t"], TopicPartitions = [] };

    private async Task<(ErrorCode Error, string State)> DescribeAsClassic(short version)
    {
        var group = (await Client.Call<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["g"] }, version)).Groups[0];
        return (group.ErrorCode, group.GroupState);
    }

    private async Task<TopicId> CreateTopics()
    {
        await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Self);
        return await Node.CreateTopic("t", ClusterNode.Self);
    }

    private async Task<ConsumerGroupHeartbeatResponse> Join()
    {
        ConsumerGroupHeartbeatResponse response;
        do
        {
            response = await Client.Call<ConsumerGroupHeartbeatResponse>(Joining(), 1);
        }
        while (response.ErrorCode == ErrorCode.CoordinatorLoadInProgress);
        return response;
    }
}
