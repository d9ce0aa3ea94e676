using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>How clients of a listener log in with SASL.</summary>
public sealed record SaslOptions
{
    /// <summary>Kafka: sasl.enabled.mechanisms. By their names in upper case.</summary>
    public IReadOnlyList<string> EnabledMechanisms { get; init; } = ["SCRAM-SHA-256", "SCRAM-SHA-512"];

    /// <summary>Kafka: sasl.server.max.receive.size. The longest request of a client that has not logged in yet.</summary>
    public int MaxReceiveBytes { get; init; } = 524_288;

    /// <summary>Kafka: connections.max.reauth.ms. A client has to log in again before so long is over; 0 for never.</summary>
    public long SessionMaxMs { get; init; }

    /// <summary>Kafka: listener.name.NAME.MECHANISM.connections.max.reauth.ms. The same for mechanisms that have a value of their own.</summary>
    public IReadOnlyDictionary<string, long> SessionMaxMsByMechanism { get; init; } = new Dictionary<string, long>();

    /// <summary>Kafka: connection.failed.authentication.delay.ms. How long who is refused waits for it.</summary>
    public int FailureDelayMs { get; init; } = 100;

    /// <summary>How long a client may take to log in; 0 for as long as it may be idle.</summary>
    public int LoginTimeoutMs { get; init; } = 30_000;

    /// <summary>The passwords of PLAIN by user name.</summary>
    public IReadOnlyDictionary<string, Secret> PlainUsers { get; init; } = new Dictionary<string, Secret>();

    public OAuthBearerOptions OAuthBearer { get; init; } = new();

    public KerberosOptions Kerberos { get; init; } = new();
}

/// <summary>The node in its Kerberos realm, for GSSAPI.</summary>
public sealed record KerberosOptions
{
    /// <summary>Kafka: sasl.kerberos.service.name. What the principals of the nodes begin with.</summary>
    public string ServiceName { get; init; } = "kafka";

    /// <summary>The whole principal of this node; null for all of the service that are in the key table.</summary>
    public string? Principal { get; init; }

    /// <summary>The file with the node's keys; null for the machine's own.</summary>
    public string? KeyTab { get; init; }

    /// <summary>Kafka: sasl.kerberos.principal.to.local.rules. See <see cref="Access.KerberosRules"/>.</summary>
    public IReadOnlyList<string> PrincipalToLocalRules { get; init; } = ["DEFAULT"];
}

/// <summary>Which tokens of OAUTHBEARER are accepted.</summary>
public sealed record OAuthBearerOptions
{
    /// <summary>Kafka: sasl.oauthbearer.jwks.endpoint.url. Where the keys of the issuer are: http, https or file; null for none.</summary>
    public string? JwksUrl { get; init; }

    /// <summary>Kafka: sasl.oauthbearer.jwks.endpoint.refresh.ms.</summary>
    public long JwksRefreshMs { get; init; } = 3_600_000;

    /// <summary>How long the keys may take to arrive.</summary>
    public int JwksTimeoutMs { get; init; } = 10_000;

    /// <summary>Kafka: sasl.oauthbearer.expected.issuer; null for any.</summary>
    public string? ExpectedIssuer { get; init; }

    /// <summary>Kafka: sasl.oauthbearer.expected.audience. One of them must be named by the token; if empty, the token must name none.</summary>
    public IReadOnlyList<string> ExpectedAudience { get; init; } = [];

    /// <summary>Gets whether <see cref="ExpectedIssuer"/> is deliberately unset, which silences the warning.</summary>
    public bool AllowsUnverifiedIssuer { get; init; }

    /// <summary>Gets whether an empty <see cref="ExpectedAudience"/> accepts every audience, without a warning.</summary>
    public bool AllowsUnverifiedAudience { get; init; }

    /// <summary>Kafka: sasl.oauthbearer.clock.skew.seconds. How far the issuer's clock may be off.</summary>
    public int ClockSkewMs { get; init; } = 30_000;

    /// <summary>Kafka: sasl.oauthbearer.sub.claim.name. The claim that names the user.</summary>
    public string SubClaim { get; init; } = "sub";

    /// <summary>Whether tokens without a signature are believed. Anybody can write one.</summary>
    public bool AllowsUnsecured { get; init; }
}

/// <summary>Delegation tokens (KIP-48).</summary>
public sealed record DelegationTokenOptions
{
    /// <summary>Kafka: delegation.token.secret.key. The same on all nodes; null for no tokens.</summary>
    public Secret? SecretKey { get; init; }

    /// <summary>Kafka: delegation.token.max.lifetime.ms.</summary>
    public long MaxLifetimeMs { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>Kafka: delegation.token.expiry.time.ms. How long a token is good for until it is renewed.</summary>
    public long ExpiryTimeMs { get; init; } = 24 * 60 * 60 * 1000;

    /// <summary>Kafka: delegation.token.expiry.check.interval.ms.</summary>
    public long ExpiryCheckIntervalMs { get; init; } = 60 * 60 * 1000;
}
