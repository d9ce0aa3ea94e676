using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Whether a broker is who it says.</summary>
internal static class Registrations
{
    /// <summary>Null when the broker is registered with that epoch.</summary>
    public static Verdict? ProblemOf(ClusterImage image, NodeId id, BrokerEpoch epoch) => image.Brokers.GetValueOrDefault(id) switch
    {
        null => new Verdict(MetadataError.BrokerNotRegistered, $"Broker {id} is not registered."),
        var broker when broker.Epoch != epoch =>
            new Verdict(MetadataError.StaleBrokerEpoch, $"Broker {id} is registered with epoch {broker.Epoch.Value}, not with {epoch.Value}."),
        _ => null,
    };

    /// <summary>Whether it is unfenced and not stopping.</summary>
    public static bool IsActive(this ClusterImage image, NodeId id) => image.Brokers.GetValueOrDefault(id) is { IsActive: true };
}
