using ActorBroker.Coordination.Groups;
using static ActorBroker.Coordination.Tests.Groups.GroupHarness;

namespace ActorBroker.Coordination.Tests.Groups;

public sealed class GroupGrowthTests
{
    private readonly GroupHarness group = new();

    [Fact]
    public void The_departures_of_a_large_group_write_a_linear_amount()
    {
        var members = group.StableGroup(500);
        group.Log.Clear();

        Assert.All(members, member => Assert.Equal(CoordinatorError.None, group.Call<GroupReply.Leave>(Leave(Identify(member))).Error));

        Assert.InRange(group.Log.OfType<GroupRecord.Metadata>().Sum(static record => record.Snapshot.Members.Count), 499, 12 * 500);
        group.Reload();
        Assert.Equal(GroupState.Empty, group.Core.State);
    }

    [Fact]
    public void A_successor_continues_the_rebalance_of_a_large_group()
    {
        var members = group.StableGroup(100);

        group.Call<GroupReply.Leave>(Leave(Identify(members[7])));
        group.Reload();

        Assert.Equal(GroupState.PreparingRebalance, group.Core.State);
    }

    [Fact]
    public void A_group_rests_only_without_members_and_pending_writes()
    {
        var member = group.StableGroup(1)[0];
        Assert.False(group.TryRestAndWake());

        group.Call<GroupReply.Leave>(Leave(Identify(member)));
        group.HoldWrites = true;
        group.Send(Commit(5));
        Assert.False(group.TryRestAndWake());

        group.CompleteHeld();
        Assert.True(group.TryRestAndWake());
    }

    [Fact]
    public void A_woken_group_has_its_generation_and_all_fields_of_its_offsets()
    {
        group.Call<GroupReply.Leave>(Leave(Identify(group.StableGroup(1)[0])));
        group.CommitError(Commit(5, metadata: "note", retentionMs: 1000));
        group.CommitError(Commit(7, topic: "u", partition: 3));
        var (generation, overview, offsets) = (group.Core.Generation, group.Overview, FetchAll());

        Assert.Equal(overview, group.Core.TryRest(0)!.Overview);
        Assert.True(group.TryRestAndWake());

        Assert.Equal((generation, overview), (group.Core.Generation, group.Overview));
        Assert.Equal(2, offsets.Count);
        Assert.Equivalent(offsets, FetchAll(), strict: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_resting_group_is_due_when_its_first_offset_expires(bool hadMembers)
    {
        group.CommitError(Commit(5));
        if (hadMembers)
        {
            group.Advance(1000);
            group.Call<GroupReply.Leave>(Leave(Identify(group.StableGroup(1)[0])));
        }

        var resting = group.Core.TryRest(0)!;
        Assert.True(group.TryRestAndWake());
        foreach (var (waitMs, committed) in new[] { (group.Settings.OffsetsRetentionMs - 1, 5), (1, -1) })
        {
            group.Advance(waitMs);
            group.Step(new CoordinatorEvent.Sweep());
            Assert.Equal(committed < 0, resting.IsDue(group.NowMs));
            Assert.Equal(committed < 0, group.IsRemoved);
        }
    }

    private static MemberIdentity Identify(string member) => new(member, null);

    private List<string> FetchAll() =>
        [.. group.Call<GroupReply.FetchOffsets>(token => new GroupRequest.FetchOffsets(token, null)).Offsets.Select(one => $"{one}")];
}
