using ActorBroker.Model.Security;

namespace ActorBroker.Server.Access;

/// <summary>How a client proved who it is.</summary>
/// <param name="Method">The SASL mechanism.</param>
/// <param name="IsByDelegationToken">Whether a delegation token stood for the user: it gets no further tokens.</param>
public sealed record Authentication(string Method, bool IsByDelegationToken = false)
{
    /// <summary>Gets the rights of the shared access key that the client has used; null for any other login.</summary>
    internal KeyRights? KeyRights { get; init; }
}
