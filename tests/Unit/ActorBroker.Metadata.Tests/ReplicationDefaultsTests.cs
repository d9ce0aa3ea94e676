using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.Tests;

public sealed class ReplicationDefaultsTests
{
    private static readonly ReplicationDefaults Unset = ReplicationDefaults.Of(new());

    [Fact]
    public void Three_new_brokers_replicate_topics() => Assert.Equal((3, "2"), DefaultsOf(Unset, Unset, Unset));

    [Fact]
    public void Two_brokers_do_not() => Assert.Equal((1, null), DefaultsOf(Unset, Unset));

    [Fact]
    public void A_cluster_of_an_earlier_release_keeps_its_defaults() => Assert.Equal((1, null), DefaultsOf(null, Unset, Unset));

    [Theory]
    [InlineData((int)ReplicationChoices.Topics, 1)]
    [InlineData((int)ReplicationChoices.MinInSync, 3)]
    public void An_explicit_1_is_respected(int choice, int factor)
    {
        var chosen = ReplicationDefaults.Of(new() { ReplicationChoices = (ReplicationChoices)choice });

        Assert.Equal((factor, null), DefaultsOf(chosen, chosen, chosen));
    }

    private static (int Factor, string? MinInSync) DefaultsOf(params ReplicationDefaults?[] brokers)
    {
        var controller = new TestController(Clusters.Options with { Replication = Unset });
        foreach (var (id, settings) in brokers.Index())
        {
            controller.Do<BrokerRegistration>(new RegisterBroker(new(id), Guid.NewGuid(), [], null) { Replication = settings });
            controller.Beat(id);
        }

        var created = controller.Do<CreateTopicsReply>(new CreateTopics([Clusters.New("t", 1, -1)], ValidateOnly: false)).Topics[0];
        return (created.ReplicationFactor, controller.Image.ConfigOf(ConfigResource.AllBrokers).GetValueOrDefault("min.insync.replicas"));
    }
}
