namespace ActorBroker.Metadata;

/// <summary>Identifies a forwarded command, and limits when a controller may still apply it.</summary>
/// <param name="Id">The same for every attempt.</param>
/// <param name="AfterVersion">The sender's image version before the first attempt. No attempt is committed below it.</param>
/// <param name="Epoch">The only controller epoch that may apply this attempt; null for any.</param>
/// <param name="DeadlineMs">The time on that controller's clock at which this attempt expires; null for never.</param>
internal sealed record ForwardingHeader(Guid Id, long AfterVersion, int? Epoch, long? DeadlineMs);

/// <summary>A reading of a controller's monotonic clock. Deadlines use it, so nodes need no synchronized clocks.</summary>
internal sealed record ControllerClock(int Epoch, long NowMs);

/// <summary>No controller responds to this node. The command may have been applied, and is not sent again.</summary>
internal sealed class ControllerUnreachableException(string message) : Exception(message);
