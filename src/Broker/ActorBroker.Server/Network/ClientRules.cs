using ActorBroker.Server.Access;
using ActorBroker.Server.Auditing;
using ActorBroker.Server.Logins;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Network;

/// <summary>What holds for the clients of a node beyond the protocol; by default nothing does.</summary>
public sealed record ClientRules
{
    /// <summary>Decides what clients may do; null to restrict nobody.</summary>
    public IAuthorizer? Authorizer { get; init; }

    /// <summary>Where it is kept what clients change and what is refused to them; null for nowhere.</summary>
    public AuditTrail? Audit { get; init; }

    /// <summary>How much clients may do; null for as much as they like.</summary>
    public NodeQuotas? Quotas { get; init; }

    /// <summary>The mechanisms of each listener whose protocol has clients log in, by its name.</summary>
    public IReadOnlyDictionary<string, SaslServers> Logins { get; init; } = new Dictionary<string, SaslServers>();
}
