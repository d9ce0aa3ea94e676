using ActorBroker.Membership.Downing;
using Akka.Actor;

namespace ActorBroker.Membership.Tests;

public sealed class RemovalRuleTests
{
    private static readonly RemovalRule Default = new(At(8), At(3));

    private readonly DowningBallot ballot = new([Node(1), Node(2), Node(3)], Node(1), At(0));

    [Fact]
    public void A_silent_member_is_only_suspected_until_the_timeout()
    {
        Assert.All(Enumerable.Range(1, 7), second => Assert.Equal(Reaction.Suspect, Decide(Default, isGranted: true, second)));
        Assert.Equal(Reaction.Remove, Decide(Default, isGranted: true, 8));
    }

    [Fact]
    public void Blame_that_starts_late_must_last()
    {
        Assert.Equal(Reaction.None, Decide(Default, isGranted: false, 7));
        Assert.Equal(Reaction.Suspect, Decide(Default, isGranted: true, 8));
        Assert.Equal(Reaction.Suspect, Decide(Default, isGranted: true, 10));
        Assert.Equal(Reaction.Remove, Decide(Default, isGranted: true, 11));
    }

    [Fact]
    public void A_node_that_is_outvoted_leaves_only_after_the_others_had_their_turn()
    {
        Assert.All(Enumerable.Range(1, 10), second => Assert.Equal(Reaction.None, Decide(Default, isGranted: false, second)));
        Assert.Equal(Reaction.Leave, Decide(Default, isGranted: false, 11));
    }

    [Fact]
    public void An_exit_needs_no_silence()
    {
        ballot.Record(Node(2), isGranted: true, At(0));

        Assert.Equal(Reaction.Remove, Default.Decide(ballot, silence: null, At(0)));
    }

    [Fact]
    public void A_timeout_of_zero_removes_with_the_first_majority() =>
        Assert.Equal(Reaction.Remove, Decide(new(At(0), At(3)), isGranted: true, 1));

    private static Address Node(int id) => new("akka.tcp", "test", "127.0.0.1", id);

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private Reaction Decide(RemovalRule rule, bool isGranted, int second)
    {
        ballot.Record(Node(2), isGranted, At(second));
        return rule.Decide(ballot, At(second), At(second));
    }
}
