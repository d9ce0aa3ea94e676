using ActorBroker.Membership.Downing;
using Akka.Actor;

namespace ActorBroker.Membership.Tests;

public sealed class DowningBallotTests
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(4, false)]
    public void The_proposer_counts_only_if_it_is_a_voter(int self, bool isGranted)
    {
        var ballot = Ballot(self);

        ballot.Record(Node(2), isGranted: true, At(0));

        Assert.Equal(isGranted, ballot.IsGranted(At(1)));
    }

    [Fact]
    public void Votes_expire()
    {
        var ballot = Ballot(4);
        ballot.Record(Node(1), isGranted: true, At(0));
        ballot.Record(Node(2), isGranted: true, At(10));

        Assert.False(ballot.IsGranted(At(10)));
    }

    [Fact]
    public void A_request_is_denied_only_while_a_majority_votes()
    {
        var ballot = Ballot(1);
        Assert.Equal(At(0), ballot.DeniedFor(At(0)));
        ballot.Record(Node(3), isGranted: false, At(5));

        Assert.Equal(At(0), ballot.DeniedFor(At(5)));
        Assert.Equal(At(1), ballot.DeniedFor(At(6)));
        Assert.Equal(At(0), ballot.DeniedFor(At(60)));
    }

    private static DowningBallot Ballot(int self) => new([Node(1), Node(2), Node(3)], Node(self), At(0));

    private static Address Node(int id) => new("akka.tcp", "test", "127.0.0.1", id);

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);
}
