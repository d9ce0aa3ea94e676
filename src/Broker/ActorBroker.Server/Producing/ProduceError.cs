using ActorBroker.Protocol;

namespace ActorBroker.Server.Producing;

/// <summary>Why a partition's records were not taken.</summary>
/// <param name="Message">What was wrong, for people; null when there is nothing to add to the code.</param>
internal readonly record struct ProduceError(ErrorCode Code, string? Message = null);
