using ActorBroker.Model.Access;

namespace ActorBroker.Sasl;

/// <summary>Who has logged in.</summary>
/// <param name="Name">The user's name; with a delegation token its owner's.</param>
/// <param name="EndsAtMs">When the credential ends, in milliseconds since 1970; null for never.</param>
/// <param name="IsByDelegationToken">Whether a delegation token stood for the user, which may do less.</param>
/// <param name="Type">Kafka's principal type.</param>
public sealed record SaslIdentity(string Name, long? EndsAtMs = null, bool IsByDelegationToken = false, string Type = "User")
{
    internal PrincipalGroups Groups { get; init; } = PrincipalGroups.None;

    internal ConnectionStringLogin? KeyLogin { get; init; }
}
