using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>How soon members hear of what they are to have.</summary>
public sealed class HeartbeatPaceTests
{
    private readonly ConsumerFixture fixture = new();

    [Fact]
    public void Who_waits_for_partitions_is_to_ask_again_soon()
    {
        fixture.Join("a");

        Assert.Equal(200, fixture.Join("b").HeartbeatIntervalMs);
    }

    [Fact]
    public void Heartbeats_become_rare_while_an_assignment_holds()
    {
        fixture.Join("a");
        fixture.Group.Advance(4_000);
        Assert.InRange(fixture.Beat("a", 2).HeartbeatIntervalMs, 200, 1_500);

        fixture.Group.Advance(16_000);
        var left = fixture.Beat("a", 2).HeartbeatIntervalMs;
        Assert.InRange(left, 600, 5_000);

        fixture.Group.Advance(left);
        Assert.Equal(5_000, fixture.Beat("a", 2).HeartbeatIntervalMs);
    }

    [Fact]
    public void Members_that_have_joined_together_come_one_after_the_other()
    {
        var due = new PriorityQueue<(string MemberId, int Epoch), long>();
        for (var i = 0; i < 50; i++)
        {
            due.Enqueue(($"m{i}", fixture.Join($"m{i}", ["unknown"]).MemberEpoch), 0); // nobody has anything to give up
        }

        var (nowMs, came) = (0L, new List<long>());
        while (due.TryDequeue(out var member, out var atMs) && atMs < 60_000)
        {
            fixture.Group.Advance(atMs - nowMs);
            nowMs = atMs;
            came.Add(atMs);
            var reply = fixture.Beat(member.MemberId, member.Epoch);
            Assert.Equal(CoordinatorError.None, reply.Error);
            due.Enqueue((member.MemberId, reply.MemberEpoch), atMs + reply.HeartbeatIntervalMs);
        }

        var last = came.FindAll(static atMs => atMs >= 50_000);
        Assert.InRange(last.Count, 95, 105);
        Assert.All(last.Zip(last.Skip(1)), static pair => Assert.InRange(pair.Second - pair.First, 0, 1_000));
    }

    [Fact]
    public void Members_of_a_large_group_do_not_come_all_at_once()
    {
        for (var i = 1; i < 300; i++)
        {
            fixture.Join($"m{i}");
        }

        Assert.Equal(600, fixture.Join("m300").HeartbeatIntervalMs);
    }

    [Fact]
    public void Nobody_is_to_come_less_often_than_the_group_is_set_to()
    {
        fixture.Settings = fixture.Settings with { HeartbeatIntervalMs = 100 };
        fixture.Join("a");

        Assert.Equal(100, fixture.Join("b").HeartbeatIntervalMs);
    }

    [Fact]
    public void What_a_member_had_that_left_goes_to_who_is_heard_of_next()
    {
        var group = new ConsumerFixture(assignor: new UniformAssignor());
        group.Topics.Set("t", 3);
        var members = new[] { "a", "b", "c" }.ToDictionary(static id => id, static _ => (Epoch: 0, Owned: PartitionSet.Empty));
        for (var round = 0; round < 3; round++)
        {
            foreach (var memberId in members.Keys)
            {
                Beat(memberId);
                group.Group.Advance(1_000);
            }
        }

        Assert.All(members.Values, static member => Assert.Single(member.Owned));
        group.Beat("c", -1);

        Beat("a");

        Assert.Equal(2, members["a"].Owned.Count);

        void Beat(string memberId)
        {
            var (epoch, owned) = members[memberId];
            var reply = group.Group.Call<ConsumerHeartbeatReply>(ConsumerFixture.Request(memberId, epoch, epoch == 0 ? ["t"] : null, owned: owned, rebalanceMs: epoch == 0 ? 60_000 : -1));
            members[memberId] = (reply.MemberEpoch, reply.Assignment ?? owned);
            if (reply.Assignment is { Count: > 0 })
            {
                Beat(memberId); // as clients do when they have done what it asks of them
            }
        }
    }
}
