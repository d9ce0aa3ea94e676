using ActorBroker.Model.Options;

namespace ActorBroker.Model.Configs;

/// <summary>What DescribeConfigs tells of logins: of the first listener that has any, since others may have settings of their own.</summary>
public static partial class BrokerConfigs
{
    private static IEnumerable<Entry> OfLogins =>
    [
        new("sasl.enabled.mechanisms", ConfigType.List, "SASL mechanisms that clients may choose from.", options => Join(SaslOf(options).EnabledMechanisms)),
        new("sasl.server.max.receive.size", ConfigType.Int, "Longest request of a client that has not logged in.", options => Text(SaslOf(options).MaxReceiveBytes)),
        new("connections.max.reauth.ms", ConfigType.Long, "Milliseconds after which a client has to log in again; 0 for never.", options => Text(SaslOf(options).SessionMaxMs)),
        new("connection.failed.authentication.delay.ms", ConfigType.Int, "Milliseconds that a client waits for being refused.", options => Text(SaslOf(options).FailureDelayMs)),
        new("sasl.oauthbearer.jwks.endpoint.url", ConfigType.String, "Where the keys of the issuer of tokens are.", options => SaslOf(options).OAuthBearer.JwksUrl),
        new("sasl.oauthbearer.jwks.endpoint.refresh.ms", ConfigType.Long, "Milliseconds between two readings of these keys.", options => Text(SaslOf(options).OAuthBearer.JwksRefreshMs)),
        new("sasl.oauthbearer.expected.issuer", ConfigType.String, "Whose tokens are accepted.", options => SaslOf(options).OAuthBearer.ExpectedIssuer),
        new("sasl.oauthbearer.expected.audience", ConfigType.List, "For whom tokens must be.", options => Join(SaslOf(options).OAuthBearer.ExpectedAudience)),
        new("sasl.oauthbearer.clock.skew.seconds", ConfigType.Int, "Seconds that the issuer's clock may be off.", options => Text(SaslOf(options).OAuthBearer.ClockSkewMs / 1_000)),
        new("sasl.oauthbearer.sub.claim.name", ConfigType.String, "The claim that names the user.", options => SaslOf(options).OAuthBearer.SubClaim),
        new("sasl.kerberos.service.name", ConfigType.String, "What the Kerberos principals of the brokers begin with.", options => SaslOf(options).Kerberos.ServiceName),
        new("sasl.kerberos.principal.to.local.rules", ConfigType.List, "How Kerberos principals become users.", options => Join(SaslOf(options).Kerberos.PrincipalToLocalRules)),
        new("delegation.token.secret.key", ConfigType.Password, "What the secrets of delegation tokens are made of.", options => options.DelegationTokens.SecretKey?.ToString()),
        new("delegation.token.max.lifetime.ms", ConfigType.Long, "Milliseconds that a delegation token may live.", options => Text(options.DelegationTokens.MaxLifetimeMs)),
        new("delegation.token.expiry.time.ms", ConfigType.Long, "Milliseconds that it lives unless it is renewed.", options => Text(options.DelegationTokens.ExpiryTimeMs)),
        new("delegation.token.expiry.check.interval.ms", ConfigType.Long, "Milliseconds between two removals of expired delegation tokens.", options => Text(options.DelegationTokens.ExpiryCheckIntervalMs)),
    ];

    private static SaslOptions SaslOf(BrokerOptions options) => options.Listeners.Select(static listener => listener.Sasl).FirstOrDefault(static sasl => sasl is not null) ?? new SaslOptions();
}
