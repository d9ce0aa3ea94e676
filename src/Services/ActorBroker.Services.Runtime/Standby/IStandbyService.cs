namespace ActorBroker.Services.Runtime.Standby;

/// <summary>A service whose mirrored state may not match the mirrored data when a link is switched.</summary>
internal interface IStandbyService
{
    /// <summary>
    /// Repairs or stops whatever cannot simply continue. It runs on one node, after <see cref="INodeService.StartAsync"/> and
    /// before any node does work. It is repeated after a failure, and must then come to the same result.
    /// </summary>
    /// <returns>A sentence for the operator about each affected object.</returns>
    Task<IReadOnlyList<string>> TakeOverAsync(Takeover takeover, CancellationToken cancellation);
}
