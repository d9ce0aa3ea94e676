using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>Producer ids below <paramref name="NextProducerId"/> are given out.</summary>
public sealed record ProducerIdsAllocated(NodeId Broker, BrokerEpoch BrokerEpoch, long NextProducerId) : MetadataEvent;

public sealed partial record ClusterImage
{
    /// <summary>The first producer id that no block has been given out for.</summary>
    public long NextProducerId { get; init; }
}

/// <summary>Blocks of producer ids. Which broker has which block is forgotten.</summary>
internal static class ProducerIdEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } = [MetadataEventKind.Of<ProducerIdsAllocated>(Apply, Difference)];

    private static ClusterImage Apply(ClusterImage image, ProducerIdsAllocated change) => image with { NextProducerId = change.NextProducerId };

    private static IEnumerable<MetadataEvent> Difference(ClusterImage before, ClusterImage after) =>
        before.NextProducerId == after.NextProducerId ? [] : [new ProducerIdsAllocated(NodeId.None, new BrokerEpoch(-1), after.NextProducerId)];
}
