using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

public sealed record BrokerRegistered(BrokerImage Broker) : MetadataEvent
{
    internal override short NeededLevel => Broker.CordonedLogDirs.IsEmpty ? base.NeededLevel : MetadataLevel.CordonedDirectories;
}

/// <summary>A change to the registration of that epoch; what is null stays as it was.</summary>
public sealed record BrokerChanged(
    NodeId Id, BrokerEpoch Epoch, bool? Fenced = null, bool? InControlledShutdown = null, ImmutableArray<Guid>? LogDirs = null, ImmutableArray<Guid>? CordonedLogDirs = null) : MetadataEvent
{
    internal override short NeededLevel => CordonedLogDirs is null ? base.NeededLevel : MetadataLevel.CordonedDirectories;
}

public sealed record BrokerUnregistered(NodeId Id, BrokerEpoch Epoch) : MetadataEvent;

public sealed partial record ClusterImage
{
    public ImmutableDictionary<NodeId, BrokerImage> Brokers { get; init; } = ImmutableDictionary<NodeId, BrokerImage>.Empty;
}

/// <summary>Registrations of brokers.</summary>
internal static class BrokerEvents
{
    public static ImmutableArray<MetadataEventKind> Kinds { get; } =
    [
        MetadataEventKind.Of<BrokerUnregistered>(Remove, Gone),
        MetadataEventKind.Of<BrokerRegistered>(static (image, change) => image with { Brokers = image.Brokers.SetItem(change.Broker.Id, change.Broker) }, Registered),
        MetadataEventKind.Of<BrokerChanged>(Change),
    ];

    private static ClusterImage Remove(ClusterImage image, BrokerUnregistered change) =>
        image with { Brokers = image.Brokers.Remove(Find(image, change.Id, change.Epoch).Id) };

    private static ClusterImage Change(ClusterImage image, BrokerChanged change)
    {
        var before = Find(image, change.Id, change.Epoch);
        var after = before with
        {
            Fenced = change.Fenced ?? before.Fenced,
            InControlledShutdown = change.InControlledShutdown ?? before.InControlledShutdown,
            LogDirs = change.LogDirs ?? before.LogDirs,
            CordonedLogDirs = change.CordonedLogDirs ?? before.CordonedLogDirs,
        };
        return image with { Brokers = image.Brokers.SetItem(change.Id, after) };
    }

    private static BrokerImage Find(ClusterImage image, NodeId id, BrokerEpoch epoch) =>
        image.Brokers.GetValueOrDefault(id) is { } broker && broker.Epoch == epoch
            ? broker
            : throw new ArgumentException($"change of broker {id}, which is not registered with epoch {epoch.Value}");

    private static IEnumerable<MetadataEvent> Gone(ClusterImage before, ClusterImage after) => before.Brokers.Values
        .Where(broker => !after.Brokers.ContainsKey(broker.Id)).OrderBy(broker => broker.Id)
        .Select(broker => new BrokerUnregistered(broker.Id, broker.Epoch));

    private static IEnumerable<MetadataEvent> Registered(ClusterImage before, ClusterImage after) => after.Brokers.Values
        .Where(broker => !ReferenceEquals(before.Brokers.GetValueOrDefault(broker.Id), broker)).OrderBy(broker => broker.Id)
        .Select(broker => new BrokerRegistered(broker));
}
