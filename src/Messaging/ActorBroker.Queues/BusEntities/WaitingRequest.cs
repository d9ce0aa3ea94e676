using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.BusEntities;

/// <summary>A request that an entity has not served yet.</summary>
/// <param name="End">The end of the committed log at its arrival.</param>
/// <param name="Poll">In a topic, the first poll of the subscriptions after its arrival.</param>
internal sealed record WaitingRequest(HostChannel Channel, PeerMessage Request, long End, long Poll)
{
    /// <summary>Gets or sets where a deletion continues in the next turn.</summary>
    public long NextSequence { get; set; }

    /// <summary>Gets or sets the number of messages that it has deleted.</summary>
    public long Count { get; set; }
}
