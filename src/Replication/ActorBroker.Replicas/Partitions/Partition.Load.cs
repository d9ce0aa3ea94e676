using ActorBroker.Model;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Replicas.Partitions;

/// <summary>The client traffic that balancing evens out.</summary>
public sealed partial class Partition
{
    internal RecentRate Produced { get; } = new(Environment.TickCount64);

    internal RecentRate Consumed { get; } = new(Environment.TickCount64);

    internal PartitionTraffic RecentTraffic =>
        new(Id.Topic, Id.Partition, Produced.PerSecond(Environment.TickCount64), Consumed.PerSecond(Environment.TickCount64));
}
