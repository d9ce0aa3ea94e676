using ActorBroker.Membership.Connectivity;
using Akka.Actor;

namespace ActorBroker.Membership.Tests;

/// <summary>Nodes 1 to 3 are the voters. Each digit of a string is a node.</summary>
public sealed class IsolationDetectorTests
{
    private readonly IsolationDetector detector = new(Nodes("123"));

    [Theory]
    [InlineData("12", "", "123", nameof(QuorumContact.Reached))]
    [InlineData("1", "", "123", nameof(QuorumContact.Isolated))]
    [InlineData("1", "2", "123", nameof(QuorumContact.Lost))]
    [InlineData("1", "23", "123", nameof(QuorumContact.Stopped))]
    [InlineData("45", "", "45", nameof(QuorumContact.Lost))]
    [InlineData("4", "1", "45", nameof(QuorumContact.Isolated))]
    public void A_node_is_isolated_only_if_others_could_have_taken_over(string reached, string stopped, string brokers, string expected)
    {
        Nodes(stopped).ToList().ForEach(node => detector.OnStopped(node, TimeSpan.Zero));

        Assert.NotEqual(QuorumContact.Isolated, detector.Assess(Nodes(reached), Nodes(brokers), TimeSpan.Zero));
        Assert.Equal(expected, detector.Assess(Nodes(reached), Nodes(brokers), TimeSpan.FromSeconds(1)).ToString());
    }

    [Fact]
    public void Stopped_nodes_that_no_longer_refuse_connections_may_be_running_behind_a_partition()
    {
        Nodes("23").ToList().ForEach(node => detector.OnStopped(node, TimeSpan.Zero));
        detector.Assess(Nodes("1"), Nodes("123"), TimeSpan.FromSeconds(4));

        Assert.Equal(QuorumContact.Isolated, detector.Assess(Nodes("1"), Nodes("123"), TimeSpan.FromSeconds(5)));
    }

    [Theory]
    [InlineData(0, nameof(QuorumContact.Stopped))]
    [InlineData(10, nameof(QuorumContact.Isolated))]
    public void Refusals_count_only_if_the_connections_broke_when_contact_was_lost(int brokeAtSeconds, string expected)
    {
        detector.Assess(Nodes("123"), Nodes("123"), TimeSpan.Zero);
        detector.Assess(Nodes("1"), Nodes("123"), TimeSpan.Zero);
        foreach (var node in Nodes("23"))
        {
            detector.OnDisconnected(node, TimeSpan.FromSeconds(brokeAtSeconds));
            detector.OnMemberRefused(node, TimeSpan.FromSeconds(20));
        }

        Assert.Equal(expected, detector.Assess(Nodes("1"), Nodes("123"), TimeSpan.FromSeconds(20)).ToString());
    }

    private static HashSet<Address> Nodes(string ids) => [.. ids.Select(static id => new Address("akka.tcp", "test", "127.0.0.1", id))];
}
