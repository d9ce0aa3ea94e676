namespace ActorBroker.Model.Services;

/// <summary>Tells a fenced broker that has exited from one that is paused or cut off. Implementations are thread-safe.</summary>
internal interface IPeerProbe
{
    /// <summary>Returns whether the network reports that nothing listens at the broker's address. Silence does not count.</summary>
    Task<bool> HasExitedAsync(int nodeId, string service, CancellationToken cancellation);
}
