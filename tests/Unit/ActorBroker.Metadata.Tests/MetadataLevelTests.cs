using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

/// <summary>When a cluster leaves version 0.1.0 behind: brokers of that version do not say which features they know.</summary>
public sealed class MetadataLevelTests
{
    private static readonly Feature Level = Feature.MetadataVersion;
    private static readonly Guid Disk = Guid.NewGuid();

    [Fact]
    public void A_new_cluster_begins_at_the_newest_level()
    {
        var controller = new TestController();

        Register(controller, 1, Feature.Ranges);

        Assert.Equal(Level.MaxLevel, controller.Image.LevelOf(Level));
        Assert.False(controller.Image.MayHaveFirstRelease);
    }

    [Fact]
    public void A_cluster_stays_where_it_is_while_its_brokers_get_a_later_version()
    {
        var controller = TestController.With(3);

        Array.ForEach([1, 2, 3], id => Register(controller, id, Feature.Ranges));

        Assert.Equal(MetadataLevel.First, controller.Image.LevelOf(Level));
        Assert.True(controller.Image.MayHaveFirstRelease);
    }

    [Fact]
    public void The_level_is_not_raised_before_all_brokers_know_it()
    {
        var controller = TestController.With(3);
        Array.ForEach([1, 3], id => Register(controller, id, Feature.Ranges));

        var early = Raise(controller);
        Register(controller, 2, Feature.Ranges);
        var then = Raise(controller);

        Assert.Equal(MetadataError.InvalidUpdateVersion, early.Error);
        Assert.Contains("broker 2 has not reported support", early.Message);
        Assert.True(then.IsOk, then.Message);
        Assert.Equal(Level.MaxLevel, controller.Image.LevelOf(Level));
    }

    [Fact]
    public void There_is_no_way_back_from_a_raised_level()
    {
        var controller = Raised();

        var back = controller.Do<VerdictReply>(new UpdateFeatures([new FeatureUpdate(Level.Name, MetadataLevel.First, FeatureChange.UnsafeDowngrade)], ValidateOnly: false)).Verdict;
        var earlier = Register(controller, 1, []);

        Assert.Contains("cannot be downgraded", back.Message);
        Assert.Contains("Run the same version as the other brokers", earlier.Message);
    }

    [Fact]
    public void Levels_that_version_0_1_0_has_written_do_not_count()
    {
        var written = ClusterImage.Empty.Apply(new FeatureLevelSet(Level.Name, Level.MaxLevel));

        var raised = written.After(new UpdateFeatures([new FeatureUpdate(Level.Name, Level.MaxLevel, FeatureChange.Upgrade)], ValidateOnly: false), out _);

        Assert.Equal((MetadataLevel.First, Level.MaxLevel), (written.LevelOf(Level), raised.LevelOf(Level)));
    }

    [Fact]
    public void Directories_are_cordoned_as_soon_as_the_level_allows_it()
    {
        var controller = TestController.With(1);
        Register(controller, 1, Feature.Ranges);

        Cordon(controller);
        var before = controller.Broker(1).CordonedLogDirs;
        Raise(controller);
        Cordon(controller);

        Assert.Empty(before);
        Assert.Equal(Disk, Assert.Single(controller.Broker(1).CordonedLogDirs));
    }

    [Fact]
    public void A_heartbeat_tells_features_to_a_controller_that_has_not_heard_of_them()
    {
        var controller = TestController.With(1);

        Cordon(controller);

        Assert.Equal(Feature.Ranges, controller.Broker(1).Features);
    }

    [Fact]
    public void A_level_of_a_later_version_stops_this_one()
    {
        var later = new FeatureLevelSet(Level.Name, (short)(Level.MaxLevel + 1));

        Assert.Contains("Run the version that ran here before",
            Assert.Throws<ArgumentException>(() => ClusterImage.Empty.Apply(later)).Message);
    }

    [Fact]
    public void Schema_validation_cannot_be_enabled_until_every_broker_enforces_it()
    {
        const string Setting = "confluent.value.schema.validation";
        var controller = TestController.With(2, Clusters.Options with { TopicConfigProblem = static (_, _) => null });
        Register(controller, 1, Feature.Ranges);
        Register(controller, 2, [.. Feature.Ranges.Select(static range => range.Name == Level.Name ? range with { Max = 30 } : range)]);

        var created = controller.Do<CreateTopicsReply>(new CreateTopics([Clusters.New("u", 1, 1, (Setting, "true"))], false));
        controller.Configure(Setting, "false");
        controller.Configure(Setting, "true");

        Assert.Contains("broker 2 has not reported support", created.Topics[0].Verdict.Message);
        Assert.Equal("false", controller.Image.ConfigOf(ConfigResource.Topic("t"))[Setting]);

        Register(controller, 2, Feature.Ranges);
        controller.Configure(Setting, "true");

        Assert.Equal("true", controller.Image.ConfigOf(ConfigResource.Topic("t"))[Setting]);
    }

    private static TestController Raised()
    {
        var controller = new TestController();
        Register(controller, 1, Feature.Ranges);
        return controller;
    }

    private static Verdict Register(TestController controller, int id, ImmutableArray<FeatureRange> features)
    {
        var previous = controller.Image.Brokers.GetValueOrDefault(new NodeId(id))?.Epoch ?? new BrokerEpoch(-1);
        controller.Now += 1_000_000;
        return controller.Do<BrokerRegistration>(new RegisterBroker(new NodeId(id), Guid.NewGuid(), [], null) { PreviousEpoch = previous, LogDirs = [Disk], Features = features }).Verdict;
    }

    private static Verdict Raise(TestController controller) =>
        controller.Do<VerdictReply>(new UpdateFeatures([new FeatureUpdate(Level.Name, Level.MaxLevel, FeatureChange.Upgrade)], ValidateOnly: false)).Verdict;

    private static void Cordon(TestController controller) => controller.Do<BrokerHeartbeatReply>(
        new BrokerHeartbeat(new NodeId(1), controller.Broker(1).Epoch, controller.Image.Version, false, false, []) { CordonedDirs = [Disk], Features = Feature.Ranges });
}
