using ActorBroker.Metadata;
using ActorBroker.Server.Network;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Server.Tests.Cluster;

public sealed class MetadataAgeLimitTests
{
    private readonly ClusterState cluster = new("cluster", ClusterImage.Empty);
    private readonly MetadataAgeLimit limit;
    private long nowMs = 100_000;

    public MetadataAgeLimitTests() => limit = new MetadataAgeLimit(cluster, maxAgeMs: 5_000, () => nowMs, NullLogger.Instance);

    [Fact]
    public void The_limit_is_exceeded_until_the_next_confirmation()
    {
        nowMs += 5_000;
        Assert.False(limit.IsExceeded());

        nowMs++;
        Assert.True(limit.IsExceeded());

        cluster.MetadataConfirmedAt = nowMs;
        Assert.False(limit.IsExceeded());
    }

    [Fact]
    public void A_controller_without_a_majority_confirms_nothing()
    {
        cluster.Connectivity = new NodeConnectivity { IsQuorumLost = true };

        cluster.MetadataConfirmedAt = nowMs += 5_001;

        Assert.True(limit.IsExceeded());
    }
}
