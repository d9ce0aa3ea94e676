using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.Tests;

public sealed class ClusterProfileTests
{
    [Theory]
    [InlineData(true, "group-commit", false)]
    [InlineData(false, null, true)]
    public void The_controller_that_creates_the_cluster_decides(bool hasProfile, string? flushMode, bool isUnsynced)
    {
        var (options, image) = (Node(voters: 3), ImageOf(hasProfile, brokers: 3));

        Assert.Equal((flushMode, isUnsynced), (ClusterDefaults.FlushMode(options, image), ClusterDefaults.IsUnsynced(options, image)));
    }

    [Fact]
    public void A_chosen_flush_mode_needs_no_warning()
    {
        var options = Node(voters: 3) with { Topics = new() { Defaults = new Dictionary<string, string> { ["flush.mode"] = "os" } } };

        Assert.False(ClusterDefaults.IsUnsynced(options, ImageOf(hasProfile: false, brokers: 3)));
    }

    [Theory]
    [InlineData(true, 1, 2, 1)]
    [InlineData(true, 2, 2, 2)]
    [InlineData(true, 3, 1, 1)]
    [InlineData(true, 3, 3, 3)]
    [InlineData(false, 2, 2, 1)]
    public void Internal_topics_of_a_small_cluster_fit_its_voters_and_brokers(bool hasProfile, int voters, int brokers, int replicas)
    {
        var options = ReplicationDefaults.Apply(Node(voters), ImageOf(hasProfile, brokers));

        Assert.Equal(
            (replicas, replicas), (options.Groups.OffsetsTopicReplicationFactor, options.Transactions.StateTopicReplicationFactor));
        Assert.Equal(replicas == 3 ? 2 : 1, options.Transactions.StateTopicMinInSyncReplicas);
    }

    private static BrokerOptions Node(int voters) => new()
    {
        Cluster = new() { Voters = [.. Enumerable.Range(1, voters).Select(static id => new VoterOptions(new(id), new("host", id)))] },
        ClusterAkkaHocon = "",
    };

    private static ClusterImage ImageOf(bool hasProfile, int brokers)
    {
        var unset = ReplicationDefaults.Of(new());
        var controller = new TestController(Clusters.Options with { Replication = unset, HasClusterProfile = hasProfile });
        for (var id = 0; id < brokers; id++)
        {
            controller.Do<BrokerRegistration>(new RegisterBroker(new(id), Guid.NewGuid(), [], null) { Replication = unset });
        }

        return controller.Image;
    }
}
