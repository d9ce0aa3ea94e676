using ActorBroker.Protocol;

namespace ActorBroker.Server.Access;

/// <summary>A right that the requests of an API need.</summary>
/// <param name="ResourceOf">
/// For a right without which the whole request is refused: its resource, or null when this request does not need it. Null where the handler checks parts of the request by itself.
/// </param>
public sealed record Need(AclOperation Operation, ResourceType Type, Func<IApiRequest, Resource?>? ResourceOf = null);
