using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.StreamsGroups;

namespace ActorBroker.Coordination.Tests.StreamsGroups;

public sealed class TopologyDescriptionTests : StreamsFixture
{
    [Fact]
    public void The_description_is_requested_with_a_backoff_until_it_is_stored()
    {
        Assert.False(Join("version 0").IsDescriptionRequired);
        Assert.False(Send(Heartbeat("stale") with { Topology = Topology with { Epoch = 0 } }).IsDescriptionRequired);
        var requested = new List<bool>();
        for (var i = 0; i < 5; i++)
        {
            requested.Add(Send(Heartbeat("a")).IsDescriptionRequired);
            Group.Advance(30_000);
        }

        Assert.Equal([true, true, false, true, false], requested);
        Update("a", 1, 7);
        Group.Reload();
        Assert.False(Send(Heartbeat("a")).IsDescriptionRequired);
    }

    [Fact]
    public void The_latest_description_survives_a_failover_and_is_deleted_with_the_group()
    {
        Join("a");
        Update("a", 1, 7);
        Update("a", 1, 8);
        Assert.Equal((CoordinatorError.UnknownMemberId, CoordinatorError.InvalidRequest), (Update("b", 1, 9), Update("a", 2, 9)));
        Beat("a", -1);
        Group.Reload();
        Assert.Equal(8, Assert.Single(Describe().Description!));

        Group.Call<GroupReply.Delete>(static token => new GroupRequest.Delete(token));
        Group.Reload();
        Join("a");
        Assert.Null(Describe().Description);
    }

    private CoordinatorError Update(string memberId, int epoch, byte content) =>
        Group.Call<TopologyDescriptionUpdated>(token => new UpdateTopologyDescription(token, memberId, epoch, [content])).Error;
}
