using ActorBroker.Model.Security;

namespace ActorBroker.Queues.Topology;

/// <summary>An authorization rule of a Service Bus queue or topic.</summary>
/// <param name="Owner">The user that last changed the key. The key acts as this user.</param>
internal sealed record BusKey(SharedAccessKey Key, StoredUser Owner, long CreatedMs, long UpdatedMs)
{
    /// <summary>Azure's limit for an entity.</summary>
    public const int MaxCount = 12;

    /// <summary>The length of 256 bits in Base64.</summary>
    public const int ValueLength = 44;
}
