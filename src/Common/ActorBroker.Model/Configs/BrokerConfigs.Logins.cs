using ActorBroker.Model.Options;

namespace ActorBroker.Model.Configs;

/// <summary>What DescribeConfigs tells of logins: of the first listener that has any, since others may have settings of their own.</summary>
public static partial class BrokerConfigs
{
    internal static IEnumerable<Entry> OfLogins =>
    [
        new("sasl.enabled.mechanisms", ConfigType.List, "SASL mechanisms that clients may choose from.", options => Join(SaslOf(options).EnabledMechanisms)),
        new("sasl.server.max.receive.size", ConfigType.Int, "The maximum request size before authentication, in bytes.", options =>
            Format(SaslOf(options).MaxReceiveBytes)),
        new("connections.max.reauth.ms", ConfigType.Long,
            "The time in milliseconds after which a client must re-authenticate; 0 disables re-authentication.",
            options => Format(SaslOf(options).SessionMaxMs)),
        new("connection.failed.authentication.delay.ms", ConfigType.Int,
            "The time in milliseconds by which the response to a failed authentication is delayed.",
            options => Format(SaslOf(options).FailureDelayMs)),
        new("sasl.oauthbearer.jwks.endpoint.url", ConfigType.String, "The URL of the token issuer's JSON Web Key Set (JWKS).", options =>
            OAuthOf(options).JwksUrl),
        new("sasl.oauthbearer.jwks.endpoint.refresh.ms", ConfigType.Long, "The interval in milliseconds between JWKS refreshes.",
            options => Format(OAuthOf(options).JwksRefreshMs)),
        new("sasl.oauthbearer.expected.issuer", ConfigType.String, "The expected token issuer.", options =>
            OAuthOf(options).ExpectedIssuer),
        new("sasl.oauthbearer.expected.audience", ConfigType.List, "The accepted token audiences.", options =>
            Join(OAuthOf(options).ExpectedAudience)),
        new("sasl.oauthbearer.allow.unverified.issuer", ConfigType.Boolean, "Whether the expected issuer is deliberately unset.",
            options => Format(OAuthOf(options).AllowsUnverifiedIssuer)),
        new("sasl.oauthbearer.allow.unverified.audience", ConfigType.Boolean, "Whether the expected audience is deliberately unset.",
            options => Format(OAuthOf(options).AllowsUnverifiedAudience)),
        new("sasl.oauthbearer.clock.skew.seconds", ConfigType.Int,
            "The allowed clock skew between the token issuer and the broker, in seconds.",
            options => Format(OAuthOf(options).ClockSkewMs / 1_000)),
        new("sasl.oauthbearer.sub.claim.name", ConfigType.String, "The claim that names the user.", options => OAuthOf(options).SubClaim),
        new("sasl.kerberos.service.name", ConfigType.String, "The Kerberos service name of the brokers.", options =>
            SaslOf(options).Kerberos.ServiceName),
        new("sasl.kerberos.principal.to.local.rules", ConfigType.List, "The rules that map Kerberos principals to user names.", options =>
            Join(SaslOf(options).Kerberos.PrincipalToLocalRules)),
        new("delegation.token.secret.key", ConfigType.Password, "The secret key used to generate and verify delegation tokens.", options =>
            options.DelegationTokens.SecretKey?.ToString()),
        new("delegation.token.max.lifetime.ms", ConfigType.Long, "The maximum lifetime of a delegation token, in milliseconds.", options =>
            Format(options.DelegationTokens.MaxLifetimeMs)),
        new("delegation.token.expiry.time.ms", ConfigType.Long,
            "The time in milliseconds after which a delegation token expires unless it is renewed.",
            options => Format(options.DelegationTokens.ExpiryTimeMs)),
        new("delegation.token.expiry.check.interval.ms", ConfigType.Long,
            "The interval in milliseconds between checks for expired delegation tokens.",
            options => Format(options.DelegationTokens.ExpiryCheckIntervalMs)),
    ];

    private static OAuthBearerOptions OAuthOf(BrokerOptions options) =>
        (options.Listeners.FirstOrDefault(static listener => listener.Sasl?.EnabledMechanisms.Contains("OAUTHBEARER") == true)?.Sasl
            ?? SaslOf(options)).OAuthBearer;

    private static SaslOptions SaslOf(BrokerOptions options) => options.Listeners.Select(static listener => listener.Sasl).FirstOrDefault(static sasl => sasl is not null) ?? new SaslOptions();
}
