using System.Collections.Immutable;
using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Server.Tests.Cluster;

public sealed class CoordinatorTests : ClusterNodeTests
{
    [Fact]
    public async Task The_coordinator_is_the_leader_of_the_groups_partition()
    {
        await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Other, ClusterNode.Third);

        var batched = await Client.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { CoordinatorKeys = ["g", "h"] }, 6);
        var single = await Client.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 0);

        Assert.All(batched.Coordinators, found => Assert.Equal((ErrorCode.None, 2, "host-2", 2002), (found.ErrorCode, found.NodeId, found.Host, found.Port)));
        Assert.Equal(["g", "h"], batched.Coordinators.Select(found => found.Key));
        Assert.Equal((ErrorCode.None, 2, "host-2", 2002), (single.ErrorCode, single.NodeId, single.Host, single.Port));
    }

    [Fact]
    public async Task Without_a_leader_there_is_no_coordinator()
    {
        var id = await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Other);
        Node.Apply(new PartitionChanged(id, 0, Leader: NodeId.None));

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await Find());
    }

    [Fact]
    public async Task Until_there_are_brokers_enough_for_the_topic_there_is_no_coordinator()
    {
        var asked = new List<NewTopic>();
        Node.Controller = command =>
        {
            asked.AddRange(((CreateTopics)command).Topics);
            return new CreateTopicsReply([new CreatedTopic(asked[0].Name, TopicId.Zero, -1, -1, new Verdict(MetadataError.InvalidReplicationFactor, "too few"))]);
        };

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await Find());
        Assert.Equal((TopicName.ConsumerOffsets, 1, (short)1), (asked[0].Name, asked[0].Partitions, asked[0].ReplicationFactor));
    }

    [Fact]
    public async Task Many_who_ask_at_once_create_the_topic_once()
    {
        var asked = ImmutableList<CreateTopics>.Empty;
        Node.Controller = command =>
        {
            ImmutableInterlocked.Update(ref asked, list => list.Add((CreateTopics)command));
            return null;
        };
        using var second = await Node.Connect();
        var finds = new[] { Client, second }.Select(client => client.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 0)).ToList();
        await Eventually.Holds(() => asked.Count > 0, "the controller is asked");

        await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Other);

        using var third = await Node.Connect();
        Assert.Equal(2, (await third.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 0)).NodeId);
        Assert.Single(asked);
    }

    [Fact]
    public async Task Requests_to_groups_that_live_elsewhere_are_sent_away()
    {
        await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Other, ClusterNode.Self);

        Assert.Equal(ErrorCode.NotCoordinator, (await Client.Call<HeartbeatResponse>(new HeartbeatRequest { GroupId = "g", MemberId = "m" }, 4)).ErrorCode);
        Assert.Equal(ErrorCode.NotCoordinator, (await Client.Call<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = ["g"] }, 5)).Groups[0].ErrorCode);
        Assert.Equal(ErrorCode.NotCoordinator, (await Client.Call<DeleteGroupsResponse>(new DeleteGroupsRequest { GroupsNames = ["g"] }, 2)).Results[0].ErrorCode);
        Assert.Equal(ErrorCode.NotCoordinator, (await Client.Call<OffsetDeleteResponse>(new OffsetDeleteRequest { GroupId = "g" }, 0)).ErrorCode);
        Assert.Equal(ErrorCode.NotCoordinator, (await Client.Call<OffsetFetchResponse>(new OffsetFetchRequest { Groups = [new() { GroupId = "g" }] }, 8)).Groups[0].ErrorCode);
        Assert.Empty((await Client.Call<ListGroupsResponse>(new ListGroupsRequest(), 4)).Groups);
    }

    [Fact]
    public async Task A_list_without_an_error_is_complete_after_each_leader_change()
    {
        const int Groups = 300;
        var id = await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Self);
        await Node.CreateTopic("read", ClusterNode.Self);
        for (var i = 0; i < Groups; i++)
        {
            var commit = new OffsetCommitRequest { GroupId = $"g{i}", Topics = [new() { Name = "read", Partitions = [new()] }] };
            await Eventually.Holds(async () =>
                (await Client.Call<OffsetCommitResponse>(commit, 8)).Topics[0].Partitions[0].ErrorCode == ErrorCode.None);
        }

        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        for (var change = 0; change < 5; change++)
        {
            Node.Apply(new PartitionChanged(id, 0, Leader: ClusterNode.Self));
            ListGroupsResponse listed;
            do
            {
                deadline.Token.ThrowIfCancellationRequested();
                listed = await Client.Call<ListGroupsResponse>(new ListGroupsRequest(), 2);
            }
            while (listed.ErrorCode == ErrorCode.CoordinatorLoadInProgress);

            Assert.Equal(Groups, listed.Groups.Count);
        }
    }

    [Fact]
    public async Task A_member_that_waits_is_sent_away_when_another_node_is_elected()
    {
        var id = await Node.CreateTopic(TopicName.ConsumerOffsets, ClusterNode.Self, ClusterNode.Other);
        var first = await Join(Client);
        using var waiting = await Node.Connect();
        // It waits for the member that is in the group already to join again.
        var join = Join(waiting);
        await Eventually.Holds(() => Node.GroupStates.SequenceEqual(["PreparingRebalance"]), "the group rebalances");

        Node.Apply(new PartitionChanged(id, 0, Leader: ClusterNode.Other));

        Assert.Equal(ErrorCode.None, first.ErrorCode);
        Assert.Equal(ErrorCode.NotCoordinator, (await join).ErrorCode);
        Assert.Equal(ErrorCode.NotCoordinator, (await Join(Client)).ErrorCode);
        await Eventually.Holds(() => !Node.GroupStates.Any(), "the groups are unloaded");
    }

    private static async Task<JoinGroupResponse> Join(WireClient client)
    {
        JoinGroupResponse response;
        do
        {
            response = await client.Call<JoinGroupResponse>(
                new JoinGroupRequest
                {
                    GroupId = "g",
                    SessionTimeoutMs = 10_000,
                    RebalanceTimeoutMs = 60_000,
                    ProtocolType = "consumer",
                    Protocols = [new() { Name = "range", Metadata = new byte[] { 1 } }],
                },
                3);
        }
        while (response.ErrorCode == ErrorCode.CoordinatorLoadInProgress);
        return response;
    }

    private async Task<ErrorCode> Find() => (await Client.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 0)).ErrorCode;
}
