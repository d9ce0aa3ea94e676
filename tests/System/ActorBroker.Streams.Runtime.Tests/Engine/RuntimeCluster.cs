using ActorBroker.Testing;

namespace ActorBroker.Streams.Runtime.Tests;

/// <summary>A broker that assigns tasks without delay.</summary>
public sealed class RuntimeCluster : IAsyncLifetime
{
    public TestKafka Kafka { get; private set; } = null!;

    public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(static options => options
        .Config("group.streams.initial.rebalance.delay.ms", "0")
        .Config("group.streams.assignment.interval.ms", "0")
        .Config("group.streams.min.heartbeat.interval.ms", "50")
        .Config("group.streams.heartbeat.interval.ms", "50")
        .Config("group.streams.num.standby.replicas", "1"));

    public async Task DisposeAsync() => await Kafka.DisposeAsync();
}
