using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>What a broker reports about itself with each heartbeat.</summary>
/// <param name="SyncLatencyMs">The latency of its slowest log directory, including a sync that has not returned.</param>
/// <param name="WallClockMs">Its own wall clock, in milliseconds since 1970; null if it does not compare clocks.</param>
internal sealed record HealthReport(int SyncLatencyMs, long? WallClockMs)
{
    /// <summary>Gets whether the last controller had demoted the broker. A new controller continues from there.</summary>
    public bool WasDemoted { get; init; }

    /// <inheritdoc cref="BrokerCondition.ClockOffsetMs"/>
    public long ClockOffsetMs { get; init; }

    public ClockCondition Clock { get; init; }

    /// <summary>Gets the brokers to which its link keeps failing, although they respond on the cluster port; null for none.</summary>
    public ImmutableArray<NodeId>? StalledLinks { get; init; }
}

/// <summary>The controller's response to a <see cref="HealthReport"/>.</summary>
/// <param name="ClusterTimeMs">The time on which the brokers agree, in milliseconds since 1970; null if they do not.</param>
/// <param name="Brokers">The brokers that report their health, by ascending id.</param>
internal sealed record HealthSummary(long? ClusterTimeMs, ImmutableArray<BrokerCondition> Brokers);
