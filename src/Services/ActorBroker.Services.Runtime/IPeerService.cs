namespace ActorBroker.Services.Runtime;

/// <summary>A service whose instances on different brokers use their own protocol.</summary>
internal interface IPeerService : INodeService
{
    /// <summary>Takes ownership of an authenticated stream from another broker.</summary>
    void AcceptPeer(Stream stream);
}
