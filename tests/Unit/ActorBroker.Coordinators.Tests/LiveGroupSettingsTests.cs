using ActorBroker.Metadata;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordinators.Tests;

public sealed class LiveGroupSettingsTests
{
    [Fact]
    public void Warm_up_tasks_wait_for_the_metadata_version_that_rules_out_older_nodes()
    {
        var cluster = new ClusterState("c", ClusterImage.Empty with { IsFirstReleaseShutOut = true });
        var settings = new LiveGroupSettings(cluster, new LiveOptions(new BrokerOptions(), cluster));
        cluster.Image = cluster.Image.Apply(new FeatureLevelSet(Feature.MetadataVersion.Name, 30));
        Assert.Equal(0, settings.OfStreamsGroup("g").WarmupReplicas);
        cluster.Image = cluster.Image.Apply(new FeatureLevelSet(Feature.MetadataVersion.Name, 31));
        Assert.Equal(2, settings.OfStreamsGroup("g").WarmupReplicas);
    }

    [Fact]
    public void Groups_wait_between_assignments_as_long_as_is_set_now_for_them_or_for_all()
    {
        var cluster = new ClusterState("c", ClusterImage.Empty);
        var settings = new LiveGroupSettings(cluster, new LiveOptions(new BrokerOptions(), cluster));
        Assert.Equal((1_000, 1_000, 1_000), Intervals("g"));

        Set(ConfigResource.AllBrokers, "group.consumer.assignment.interval.ms", "2");
        Set(ConfigResource.AllBrokers, "group.share.assignment.interval.ms", "3");
        Set(ConfigResource.AllBrokers, "group.streams.assignment.interval.ms", "4");
        Set(ConfigResource.Group("own"), "share.assignment.interval.ms", "5");

        Assert.Equal((2, 3, 4), Intervals("g"));
        Assert.Equal((2, 5, 4), Intervals("own"));

        void Set(ConfigResource resource, string name, string value) => cluster.Image = cluster.Image.Apply(new ConfigChanged(resource, name, value));

        (int, int, int) Intervals(string group) =>
            (settings.OfConsumerGroup(group).AssignmentIntervalMs, settings.OfShareGroup(group).AssignmentIntervalMs, settings.OfStreamsGroup(group).AssignmentIntervalMs);
    }
}
