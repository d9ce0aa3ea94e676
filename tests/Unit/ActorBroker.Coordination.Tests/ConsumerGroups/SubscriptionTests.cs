using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>Members that subscribe by regular expressions.</summary>
public sealed class SubscriptionTests
{
    private readonly ConsumerFixture fixture = new();

    [Fact]
    public void Topics_of_an_expression_come_with_a_later_heartbeat()
    {
        var joined = fixture.Join("a", expression: "t.*");
        Assert.Equal((1, ""), (joined.MemberEpoch, fixture.Text(joined.Assignment)));

        fixture.Resolve();

        var beat = fixture.Beat("a", 1);
        Assert.Equal((2, "t:0,1,2,3"), (beat.MemberEpoch, fixture.Text(beat.Assignment)));
    }

    [Fact]
    public void Names_and_an_expression_are_taken_together()
    {
        fixture.Topics.Set("u", 1);
        fixture.Group.Call<ConsumerHeartbeatReply>(ConsumerFixture.Request("a", 0, ["u"], "t.*", fixture.Set(""), rebalanceMs: 1_000));
        fixture.Resolve();

        Assert.Equal("t:0,1,2,3 u:0", fixture.Text(fixture.Beat("a", 2).Assignment));
    }

    [Fact]
    public void A_known_expression_is_not_looked_for_again()
    {
        fixture.Join("a", expression: "t.*");
        fixture.Resolve();
        fixture.Beat("a", 1);

        var second = fixture.Join("b", expression: "t.*");

        Assert.Equal(3, second.MemberEpoch);
        Assert.Empty(fixture.Group.Tasks);
    }

    [Fact]
    public void New_topics_are_found_after_ten_seconds_at_the_earliest()
    {
        fixture.Join("a", expression: "t.*");
        fixture.Resolve();
        fixture.Beat("a", 1);
        fixture.Topics.Set("tt", 1);

        fixture.Group.Advance(10_000);
        fixture.Beat("a", 2);
        Assert.Empty(fixture.Group.Tasks);
        fixture.Group.Advance(1);
        fixture.Beat("a", 2);
        fixture.Resolve();

        Assert.Equal("t:0,1,2,3 tt:0", fixture.Text(fixture.Beat("a", 2).Assignment));
    }

    [Fact]
    public void An_expression_that_is_none_is_refused_and_nobody_joins()
    {
        Assert.Equal(CoordinatorError.InvalidRegularExpression, fixture.Join("a", expression: "t(").Error);
        Assert.Empty(fixture.Group.Log);
    }

    [Fact]
    public void The_last_member_takes_its_expression_along()
    {
        fixture.Join("a", expression: "t.*");
        fixture.Resolve();
        fixture.Beat("a", -1);

        Assert.IsType<ConsumerGroupRecord.Expression>(fixture.Group.Log.Last(static record => record is ConsumerGroupRecord.Expression { IsTombstone: true }));
        Assert.Empty(fixture.Describe().Members);
    }

    [Fact]
    public void Offsets_of_topics_that_an_expression_stands_for_are_in_use()
    {
        fixture.Join("a", expression: "t.*");
        fixture.Resolve();

        var deleted = fixture.Group.Call<GroupReply.DeleteOffsets>(static token => new GroupRequest.DeleteOffsets(token, [new("t", 0), new("u", 0)]));

        Assert.Equal([CoordinatorError.GroupSubscribedToTopic, CoordinatorError.None], deleted.Errors);
    }
}
