using System.Collections.Immutable;

namespace ActorBroker.Metadata.Tests;

public sealed class ClusterDefaultsTests
{
    [Fact]
    public void A_new_cluster_limits_future_timestamps_to_an_hour() => Assert.Equal("3600000", LimitOf(TestController.With(1).Image));

    [Fact]
    public void An_upgraded_cluster_gets_no_limit_when_its_brokers_restart_or_others_join()
    {
        var earlier = TestController.With(1).Image
            .Apply(new ConfigChanged(ClusterDefaults.Resource, ClusterDefaults.TimestampAfterKey, null));
        var controller = new TestController();
        controller.Succeed(earlier);

        controller.Fence(1);
        controller.Start(1);
        controller.Start(2);

        Assert.Equal($"{long.MaxValue}", LimitOf(controller.Image));
    }

    [Fact]
    public void Only_a_cluster_that_has_recorded_the_default_has_an_audit_topic()
    {
        var earlier = TestController.With(1).Image;
        var recorded = earlier.Apply(new ConfigChanged(ClusterDefaults.Resource, ClusterDefaults.AuditKey, "1"));

        Assert.Null(ClusterDefaults.AuditTopic(new(), earlier));
        Assert.Equal("__audit", ClusterDefaults.AuditTopic(new(), recorded));
        Assert.Equal("own", ClusterDefaults.AuditTopic(new() { Audit = new() { Topic = "own" } }, recorded));
        Assert.Null(ClusterDefaults.AuditTopic(new() { Audit = new() { UsesDefaultTopic = false } }, recorded));
    }

    private static string LimitOf(ClusterImage image) =>
        ClusterDefaults.TimestampAfterMaxMs(image, ImmutableDictionary<string, string>.Empty, ImmutableDictionary<string, string>.Empty);
}
