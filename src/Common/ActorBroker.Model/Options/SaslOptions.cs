using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>Client authentication on SASL_PLAINTEXT and SASL_SSL listeners (docs/operations/authentication.md).</summary>
public sealed record SaslOptions
{
    /// <summary>The enabled mechanisms: any of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI.</summary>
    [NodeSetting("enabled-mechanisms", Kafka = "sasl.enabled.mechanisms", Note = "default GSSAPI")]
    public IReadOnlyList<string> EnabledMechanisms { get; init; } = ["SCRAM-SHA-256", "SCRAM-SHA-512"];

    /// <summary>Maximum size of a request from an unauthenticated client.</summary>
    [NodeSetting("max-receive-bytes", Min = 1, Kafka = "sasl.server.max.receive.size")]
    public int MaxReceiveBytes { get; init; } = 524_288;

    /// <summary>
    /// The time after which a client must re-authenticate; 0 for no limit. Otherwise its connection is closed at the next request. Each
    /// mechanism's section can override this.
    /// </summary>
    [NodeSetting("session-max", Kafka = "connections.max.reauth.ms")]
    public long SessionMaxMs { get; init; }

    /// <summary>The delay before a failed authentication is reported, which slows down password guessing.</summary>
    [NodeSetting("failure-delay", Kafka = "connection.failed.authentication.delay.ms")]
    public int FailureDelayMs { get; init; } = 100;

    /// <summary>The time after which an unauthenticated connection is closed. With 0, only the idle timeout applies.</summary>
    [NodeSetting("login-timeout")]
    public int LoginTimeoutMs { get; init; } = 30_000;

    /// <summary>The PLAIN users, as name:password.</summary>
    [NodeSection("plain", Description = "PLAIN sends passwords in clear text, so use it only with TLS. Its users are defined here.")]
    [NodeSetting("plain.users", IsSecret = true, IsCustom = true)]
    [NodeSettingPart("plain.jaas-config", "The PLAIN users in Kafka's JAAS syntax, with one login module: "
        + "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"password\";",
        Kafka = "listener.name.NAME.plain.sasl.jaas.config", IsSecret = true)]
    public IReadOnlyDictionary<string, Secret> PlainUsers { get; init; } = new Dictionary<string, Secret>();

    [NodeSection("oauthbearer")]
    public OAuthBearerOptions OAuthBearer { get; init; } = new();

    [NodeSection("kerberos")]
    public KerberosOptions Kerberos { get; init; } = new();

    /// <summary>Gets the overrides of <see cref="SessionMaxMs"/>, by mechanism.</summary>
    [NodeSection("scram-sha-256", Description = "SCRAM users are stored in the cluster metadata.")]
    [NodeSettingPart("plain.session-max", "Overrides sasl.session-max for this mechanism, unless null.", Kind = SettingKind.Duration,
        Kafka = "listener.name.NAME.plain.connections.max.reauth.ms")]
    [NodeSettingPart("scram-sha-256.session-max", "Overrides sasl.session-max for this mechanism, unless null.",
        Kind = SettingKind.Duration, Kafka = "listener.name.NAME.scram-sha-256.connections.max.reauth.ms")]
    [NodeSettingPart("scram-sha-512.session-max", "Overrides sasl.session-max for this mechanism, unless null.",
        Kind = SettingKind.Duration, Kafka = "listener.name.NAME.scram-sha-512.connections.max.reauth.ms")]
    [NodeSettingPart("oauthbearer.session-max", "Overrides sasl.session-max for this mechanism, unless null.", Kind = SettingKind.Duration,
        Kafka = "listener.name.NAME.oauthbearer.connections.max.reauth.ms")]
    [NodeSettingPart("kerberos.session-max", "Overrides sasl.session-max for this mechanism, unless null.", Kind = SettingKind.Duration,
        Kafka = "listener.name.NAME.gssapi.connections.max.reauth.ms")]
    public IReadOnlyDictionary<string, long> SessionMaxMsByMechanism { get; init; } = new Dictionary<string, long>();
}

/// <summary>GSSAPI accepts Kerberos tickets. It requires the MIT Kerberos library, libgssapi_krb5.so.2.</summary>
public sealed record KerberosOptions
{
    /// <summary>
    /// The service name in the nodes' principals, such as kafka in kafka/broker.example@REALM. Keys of other services are ignored.
    /// </summary>
    [NodeSetting("service-name", Kafka = "sasl.kerberos.service.name", Note = "default null")]
    public string ServiceName { get; init; } = "kafka";

    /// <summary>The whole principal of this node; null for all of the service that are in the key table.</summary>
    [NodeSettingPart("jaas-config", "The keytab and principal in Kafka's JAAS syntax. Only that principal's key is used. Example: "
        + "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab=\"/etc/kafka.keytab\" "
        + "principal=\"kafka/broker.example@REALM\";", Kafka = "listener.name.NAME.gssapi.sasl.jaas.config", IsSecret = true)]
    public string? Principal { get; init; }

    /// <summary>The node's keytab file. null uses the system keytab (KRB5_KTNAME or /etc/krb5.keytab).</summary>
    [NodeSetting("keytab")]
    public string? KeyTab { get; init; }

    /// <summary>
    /// Rules that map Kerberos principals to user names. The first matching rule applies. DEFAULT uses the name of a principal in the
    /// machine's default realm. <c>RULE:[n:format](pattern)s/from/to/g</c> maps principals with n components
    /// (docs/operations/authentication.md).
    /// </summary>
    [NodeSetting("principal-to-local-rules", Kafka = "sasl.kerberos.principal.to.local.rules")]
    public IReadOnlyList<string> PrincipalToLocalRules { get; init; } = ["DEFAULT"];
}

/// <summary>OAUTHBEARER accepts JSON Web Tokens signed with RSA or elliptic-curve keys.</summary>
public sealed record OAuthBearerOptions
{
    /// <summary>The https:, http: or file: URL of the issuer's public keys (JWKS).</summary>
    [NodeSetting("jwks-url", Kafka = "sasl.oauthbearer.jwks.endpoint.url")]
    public string? JwksUrl { get; init; }

    /// <summary>How often the JWKS is refreshed. A token with an unknown key triggers an early refresh, at most once per minute.</summary>
    [NodeSetting("jwks-refresh-interval", Min = 1, Kafka = "sasl.oauthbearer.jwks.endpoint.refresh.ms")]
    public long JwksRefreshMs { get; init; } = 3_600_000;

    /// <summary>The timeout of a JWKS refresh. Cached keys remain valid during a refresh.</summary>
    [NodeSetting("jwks-timeout", Min = 1)]
    public int JwksTimeoutMs { get; init; } = 10_000;

    /// <summary>The required issuer (iss claim). null accepts any issuer if the signature is valid.</summary>
    [NodeSetting("expected-issuer", Kafka = "sasl.oauthbearer.expected.issuer")]
    public string? ExpectedIssuer { get; init; }

    /// <summary>The accepted audiences (aud claim). If empty, signed tokens that have an audience are rejected.</summary>
    [NodeSetting("expected-audience", Kafka = "sasl.oauthbearer.expected.audience")]
    public IReadOnlyList<string> ExpectedAudience { get; init; } = [];

    /// <summary>Whether expected-issuer is deliberately unset. Otherwise, the node warns at startup.</summary>
    [NodeSetting("allow-unverified-issuer", Kafka = "sasl.oauthbearer.allow.unverified.issuer")]
    public bool AllowsUnverifiedIssuer { get; init; }

    /// <summary>Whether an empty expected-audience accepts every audience. Otherwise, the node warns at startup.</summary>
    [NodeSetting("allow-unverified-audience", Kafka = "sasl.oauthbearer.allow.unverified.audience")]
    public bool AllowsUnverifiedAudience { get; init; }

    /// <summary>Maximum clock skew between the issuer and the node.</summary>
    [NodeSetting("clock-skew", Kafka = "sasl.oauthbearer.clock.skew.seconds")]
    public int ClockSkewMs { get; init; } = 30_000;

    /// <summary>The claim that contains the user name.</summary>
    [NodeSetting("sub-claim", Kafka = "sasl.oauthbearer.sub.claim.name")]
    public string SubClaim { get; init; } = "sub";

    /// <summary>
    /// The claim that lists the user's groups, or a path such as realm_access.roles. ACLs for Group:NAME apply to the group's members. null
    /// ignores groups.
    /// </summary>
    [NodeSetting("groups-claim")]
    internal string? GroupsClaim { get; init; }

    /// <summary>Whether unsigned tokens are accepted. Anyone can forge them, so enable this only in tests.</summary>
    [NodeSetting("allow-unsecured-tokens", Note = "Kafka's default callback handler accepts them")]
    public bool AllowsUnsecured { get; init; }
}

/// <summary>Delegation tokens (KIP-48) let a client authenticate as the token's owner until they expire.</summary>
public sealed record DelegationTokenOptions
{
    /// <summary>The secret, shared by all nodes, from which token secrets are derived. null disables delegation tokens.</summary>
    [NodeSetting("secret-key", Kafka = "delegation.token.secret.key")]
    public Secret? SecretKey { get; init; }

    /// <summary>Maximum lifetime of a token, including renewals.</summary>
    [NodeSetting("max-lifetime", Min = 1, Kafka = "delegation.token.max.lifetime.ms")]
    public long MaxLifetimeMs { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>The time after which a token expires unless it is renewed.</summary>
    [NodeSetting("expiry-time", Min = 1, Kafka = "delegation.token.expiry.time.ms")]
    public long ExpiryTimeMs { get; init; } = 24 * 60 * 60 * 1000;

    /// <summary>How often expired tokens are removed.</summary>
    [NodeSetting("expiry-check-interval", Min = 1, Kafka = "delegation.token.expiry.check.interval.ms")]
    public long ExpiryCheckIntervalMs { get; init; } = 60 * 60 * 1000;
}
