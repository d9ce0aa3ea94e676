using ActorBroker.Membership.Downing;
using Akka.Actor;
using Akka.Cluster;

namespace ActorBroker.Membership.Tests;

public sealed class PromptDowningTests
{
    /// <summary>Nodes 1 to 3 are voters, the others brokers only.</summary>
    private const int Voters = 3;

    private static readonly TimeSpan StableAfter = TimeSpan.FromMilliseconds(700);

    [Fact]
    public void A_member_whose_process_has_ended_is_downed_at_once_by_every_node_with_a_majority_of_the_voters()
    {
        foreach (var self in new[] { 1, 2, 5 })
        {
            var downing = Downing();
            downing.HasEnded(Node(3));

            Assert.Equal([3], Ids(downing.Decide(View(self, members: [1, 2, 3, 4, 5]), At(0))));
        }
    }

    [Fact]
    public void Four_of_five_brokers_that_ended_are_downed_since_the_voters_are_there()
    {
        var downing = Downing();
        foreach (var broker in new[] { 4, 5, 6, 7 })
        {
            downing.HasEnded(Node(broker));
        }

        Assert.Equal(4, downing.Decide(View(1, members: [1, 2, 3, 4, 5, 6, 7, 8]), At(0)).Length);
    }

    [Fact]
    public void Without_a_majority_of_the_voters_nobody_is_downed()
    {
        var downing = Downing();
        downing.HasEnded(Node(2));
        downing.HasEnded(Node(3));
        downing.HasEnded(Node(4));

        Assert.Empty(downing.Decide(View(1, members: [1, 2, 3, 4, 5, 6, 7, 8]), At(60_000)));
    }

    [Fact]
    public void Voters_that_were_removed_before_still_count()
    {
        var downing = Downing();
        downing.HasEnded(Node(2));

        Assert.Empty(downing.Decide(View(1, members: [1, 2]), At(60_000)));
    }

    [Fact]
    public void Voters_that_are_not_heard_are_not_reached()
    {
        var downing = Downing();
        downing.HasEnded(Node(4));

        Assert.Empty(downing.Decide(View(1, members: [1, 2, 3, 4], unreachable: [2, 3]), At(60_000)));
    }

    [Fact]
    public void One_of_two_voters_downs_nobody()
    {
        var downing = new PromptDowning([Node(1).Address, Node(2).Address], StableAfter);
        downing.HasEnded(Node(2));

        Assert.Empty(downing.Decide(View(1, members: [1, 2]), At(60_000)));
    }

    [Fact]
    public void Silent_members_are_downed_by_the_leader_when_they_have_been_the_same_for_a_while()
    {
        var downing = Downing();
        Assert.Empty(downing.Decide(View(1, members: [1, 2, 3, 4], unreachable: [4]), At(0)));
        Assert.Empty(downing.Decide(View(1, members: [1, 2, 3, 4], unreachable: [3, 4]), At(600)));
        downing.HasAnswered(Node(2).Address, At(600));
        Assert.Empty(downing.Decide(View(1, members: [1, 2, 3, 4], unreachable: [3, 4]), At(1_200)));

        Assert.Equal([3, 4], Ids(downing.Decide(View(1, members: [1, 2, 3, 4], unreachable: [3, 4]), At(1_300))));
    }

    /// <summary>Behind a cut, some are missed earlier than others: until then the smaller side looks like the larger one.</summary>
    [Fact]
    public void Voters_that_have_not_answered_since_others_fell_silent_are_no_majority()
    {
        var downing = new PromptDowning(Enumerable.Range(1, 5).Select(voter => Node(voter).Address), StableAfter);
        var view = View(1, members: [1, 2, 3, 4, 5], unreachable: [2, 3]);
        downing.HasAnswered(Node(4).Address, At(0));
        downing.Decide(view, At(100));
        Assert.Equal([4, 5], Ids(downing.Ask(view, At(100))));
        downing.HasAnswered(Node(5).Address, At(200));

        Assert.Empty(downing.Decide(view, At(60_000)));

        downing.HasAnswered(Node(4).Address, At(60_000));
        Assert.Equal([2, 3], Ids(downing.Decide(view, At(60_000))));
    }

    [Fact]
    public void Only_voters_that_have_not_answered_are_asked_again_and_less_and_less_often()
    {
        var downing = Downing();
        var view = View(1, members: [1, 2, 3, 4], unreachable: [4]);
        downing.Decide(view, At(0));
        Assert.Equal([2, 3], Ids(downing.Ask(view, At(0))));
        downing.HasAnswered(Node(2).Address, At(10));

        var again = Enumerable.Range(1, 200).Select(tick => (Ms: 50 * tick, Asked: Ids(downing.Ask(view, At(50 * tick))))).Where(one => one.Asked.Length > 0).ToList();

        Assert.Equal([200, 400, 800, 1_600, 3_200, 6_400, 9_900], again.Select(one => one.Ms));
        Assert.All(again, one => Assert.Equal([3], one.Asked));
    }

    [Fact]
    public void Voters_ask_when_their_turn_begins_and_brokers_after_them()
    {
        var (voter, broker) = (Downing(), Downing());
        var (ofVoter, ofBroker) = (View(3, members: [1, 2, 3, 4, 5], unreachable: [4], isLeader: false), View(5, members: [1, 2, 3, 4, 5], unreachable: [4], isLeader: false));
        voter.Decide(ofVoter, At(0));
        broker.Decide(ofBroker, At(0));

        Assert.Empty(voter.Ask(ofVoter, At(1_390)));
        Assert.Equal([1, 2], Ids(voter.Ask(ofVoter, At(1_400))));
        Assert.Empty(broker.Ask(ofBroker, At(2_090)));
        Assert.Equal([1, 2, 3], Ids(broker.Ask(ofBroker, At(2_100))));
    }

    [Fact]
    public void Voters_are_asked_anew_at_once_when_another_member_falls_silent()
    {
        var downing = Downing();
        var (first, second) = (View(1, members: [1, 2, 3, 4, 5], unreachable: [4]), View(1, members: [1, 2, 3, 4, 5], unreachable: [4, 5]));
        downing.Decide(first, At(0));
        downing.Ask(first, At(0));
        downing.HasAnswered(Node(2).Address, At(10));

        downing.Decide(second, At(20));

        Assert.Equal([2, 3], Ids(downing.Ask(second, At(20))));
    }

    [Fact]
    public void A_member_that_is_heard_again_is_not_downed()
    {
        var downing = Downing();
        downing.Decide(View(1, members: [1, 2, 3], unreachable: [3]), At(0));
        downing.Decide(View(1, members: [1, 2, 3]), At(500));

        Assert.Empty(downing.Decide(View(1, members: [1, 2, 3], unreachable: [3]), At(900)));
        Assert.True(downing.IsWaiting);
    }

    [Fact]
    public void Of_two_voters_that_do_not_hear_each_other_the_first_one_downs_the_other_when_the_leader_cannot()
    {
        var (leader, second, third) = (Downing(), Downing(), Downing());
        foreach (var ms in new[] { 0, 1_390 })
        {
            second.HasAnswered(Node(1).Address, At(ms));
            third.HasAnswered(Node(1).Address, At(ms));
            Assert.Empty(leader.Decide(View(1, members: [1, 2, 3], unreachable: [2, 3]), At(ms)));
            Assert.Empty(second.Decide(View(2, members: [1, 2, 3], unreachable: [3], isLeader: false), At(ms)));
            Assert.Empty(third.Decide(View(3, members: [1, 2, 3], unreachable: [2], isLeader: false), At(ms)));
        }

        Assert.Equal([3], Ids(second.Decide(View(2, members: [1, 2, 3], unreachable: [3], isLeader: false), At(1_400))));
        Assert.Empty(third.Decide(View(3, members: [1, 2, 3], unreachable: [2], isLeader: false), At(2_090)));
    }

    [Fact]
    public void A_member_that_only_others_miss_is_downed_as_soon_as_this_node_misses_it_too()
    {
        var downing = Downing();
        var hearsay = View(2, members: [1, 2, 3, 4], unreachable: [1], stillHeard: [1]);
        downing.Decide(hearsay, At(0));
        downing.HasAnswered(Node(3).Address, At(10));

        Assert.Empty(downing.Decide(hearsay, At(900)));
        Assert.Equal([1], Ids(downing.Decide(View(2, members: [1, 2, 3, 4], unreachable: [1]), At(950))));
    }

    [Fact]
    public void Of_a_voter_and_a_broker_that_do_not_hear_each_other_the_voter_stays()
    {
        var (leader, voter) = (Downing(), Downing());
        var (ofLeader, ofVoter) = (View(1, members: [1, 2, 3, 4], unreachable: [2, 4], stillHeard: [2, 4]), View(2, members: [1, 2, 3, 4], unreachable: [4], isLeader: false));
        leader.Decide(ofLeader, At(0));
        voter.Decide(ofVoter, At(0));
        leader.HasAnswered(Node(3).Address, At(10));
        voter.HasAnswered(Node(3).Address, At(710));

        Assert.Empty(leader.Decide(ofLeader, At(1_400)));
        Assert.Equal([4], Ids(voter.Decide(ofVoter, At(1_400))));
    }

    [Fact]
    public void A_broker_proposes_a_silent_member_after_the_voters_had_their_turn()
    {
        var downing = Downing();
        var view = View(5, members: [1, 2, 3, 4, 5], unreachable: [4], isLeader: false);
        downing.Decide(view, At(0));
        downing.HasAnswered(Node(1).Address, At(2_100));
        downing.HasAnswered(Node(2).Address, At(2_100));

        Assert.Empty(downing.Decide(view, At(2_790)));
        Assert.Equal([4], Ids(downing.Decide(view, At(2_800))));
    }

    [Fact]
    public void A_voter_that_waits_to_join_restores_the_majority_but_a_broker_does_not()
    {
        var downing = Downing();
        var view = View(3, members: [1, 2, 3]);
        downing.HasEnded(Node(1));
        downing.HasEnded(Node(2));
        downing.OnJoinerSeen(Node(4).Address, At(0));
        Assert.Empty(downing.Decide(view, At(0)));

        downing.OnJoinerSeen(Node(1).Address, At(0));

        Assert.Equal([1, 2], Ids(downing.Decide(view, At(100))));
        Assert.Empty(downing.Decide(view, At(60_000)));
    }

    [Fact]
    public void What_is_no_member_any_more_is_forgotten()
    {
        var downing = Downing();
        downing.HasEnded(Node(3));
        Assert.True(downing.IsKnownToHaveEnded(Node(3)));
        downing.Decide(View(1, members: [1, 2]), At(0));

        Assert.False(downing.IsWaiting);
        Assert.False(downing.IsKnownToHaveEnded(Node(3)));
    }

    [Fact]
    public void After_a_partition_the_remaining_members_get_time_to_reconnect()
    {
        var downing = Downing();
        var healing = View(1, members: [1, 2, 3], unreachable: [3]);
        downing.Decide(View(1, members: [1, 2, 3], unreachable: [2, 3]), At(0));
        downing.Decide(healing, At(10_000));
        downing.HasAnswered(Node(2).Address, At(10_000));

        Assert.Empty(downing.Decide(healing, At(12_900)));
        Assert.Equal([3], Ids(downing.Decide(healing, At(13_000))));
    }

    private static PromptDowning Downing() => new(Enumerable.Range(1, Voters).Select(voter => Node(voter).Address), StableAfter);

    private static UniqueAddress Node(int id) => new(new Address("akka.tcp", "test", "127.0.0.1", 1_000 + id), id);

    private static int[] Ids(IEnumerable<UniqueAddress> nodes) => [.. nodes.Select(node => node.Uid).Order()];

    private static int[] Ids(IEnumerable<Address> voters) => [.. voters.Select(voter => voter.Port!.Value - 1_000).Order()];

    private static MembershipView View(int self, int[] members, int[]? unreachable = null, bool isLeader = true, int[]? stillHeard = null) =>
        new([.. members.Select(Node)], [.. (unreachable ?? []).Select(Node)], [.. (stillHeard ?? []).Select(Node)], Node(self).Address, isLeader);

    private static TimeSpan At(int ms) => TimeSpan.FromMilliseconds(ms);
}
