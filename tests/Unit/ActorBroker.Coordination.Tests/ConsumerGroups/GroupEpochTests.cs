using ActorBroker.Coordination.ConsumerGroups;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

public sealed class GroupEpochTests
{
    private readonly ConsumerFixture fixture = new();

    [Fact]
    public void Only_a_change_of_the_preferred_assignor_starts_a_rebalance()
    {
        fixture.Join("a");

        Assert.Equal(2, Prefer(fixture.Assignor.Name));
        Assert.Equal(3, Prefer("other"));

        int Prefer(string name) => fixture.Group.Call<ConsumerHeartbeatReply>(ConsumerFixture.Request("a", 2, assignor: name)).MemberEpoch;
    }

    [Fact]
    public void The_assignment_epoch_follows_when_the_last_member_leaves()
    {
        fixture.Join("a");
        fixture.Beat("a", -1);
        fixture.Group.Reload();

        var (_, _, groupEpoch, assignmentEpoch, _, _) = fixture.Describe();
        Assert.Equal((3, 3), (groupEpoch, assignmentEpoch));
    }

    [Fact]
    public void Rejoining_with_another_instance_id_frees_the_old_id()
    {
        fixture.Join("a", instance: "old");
        fixture.Join("a", instance: "new");

        Assert.Equal(CoordinatorError.None, fixture.Join("b", instance: "old").Error);
        Assert.Equal(CoordinatorError.UnreleasedInstanceId, fixture.Join("c", instance: "new").Error);
    }
}
