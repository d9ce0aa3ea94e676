using ActorBroker.Connect.Data.Converters;

namespace ActorBroker.Connect.Serdes;

/// <summary>How a converter reaches its registry.</summary>
[FixedSetting("basic.auth.credentials.source", "URL", "USER_INFO", Advice = "Set basic.auth.user.info.")]
[FixedSetting("schema.registry.basic.auth.credentials.source", "URL", "USER_INFO")]
[FixedSetting("bearer.auth.credentials.source", "STATIC_TOKEN", Advice = "Set bearer.auth.token.")]
[FixedSetting(Ssl + "truststore.type", "PEM", "PKCS12", "JKS")]
[FixedSetting(Ssl + "keystore.type", "PEM", "PKCS12", "JKS")]
[RejectedSettings("Remove it, or use a trust store and a key store in files.", Ssl + "*")]
[IgnoredSettings(IgnoreReasons.Jvm, Ssl + "keymanager.*", Ssl + "trustmanager.*",
    Ssl + "provider", Ssl + "secure.random.*")]
[FixedSetting(Ssl + "protocol", "TLS", "TLSv1.2", "TLSv1.3")]
[RejectedSettings("Start the name with schema.registry.ssl.", "ssl.*")]
[RejectedSettings("Set bearer.auth.token or basic.auth.user.info.",
    "bearer.auth.*", "schema.registry.bearer.auth.*", "request.header.*", "schema.registry.request.header.*")]
[RejectedSettings("Set HTTPS_PROXY in the worker's environment.", "proxy.*", "schema.registry.proxy.*")]
[IgnoredSettings(IgnoreReasons.Tuning, "http.connect.timeout.ms", "retries.*", "latest.cache.size", "missing.*", "use.apache.http.client",
    "schema.registry.url.randomize")]
internal class RegistryConnectionOptions : PlainConverterOptions
{
    public const string Ssl = "schema.registry.ssl.";

    [Setting("schema.registry.url", "The registry's URLs, separated by commas. By default, the node's own registry is used.")]
    public string? Url { get; init; }

    [Setting("basic.auth.user.info", "The user:password for schema.registry.url.",
        Secret = true, Aliases = ["schema.registry.basic.auth.user.info"])]
    public string? UserInfo { get; init; }

    [Setting("bearer.auth.token", "The bearer token for schema.registry.url.", Secret = true)]
    public string? Token { get; init; }

    [Setting("http.read.timeout.ms", "The timeout of a request to schema.registry.url.", Min = 1)]
    public int TimeoutMs { get; init; } = 60_000;

    [Setting("max.retries", "The retries of a request to schema.registry.url.", Min = 0)]
    public int MaxRetries { get; init; } = 3;

    [Setting(Ssl + "truststore.location", "A PEM or PKCS#12 file of trusted certificates.")]
    public string? TrustStore { get; init; }

    [Setting(Ssl + "truststore.password", "The password of the trust store.", Secret = true)]
    public string? TrustStorePassword { get; init; }

    [Setting(Ssl + "truststore.certificates", "Trusted certificates as PEM, instead of a file.")]
    public string? TrustedCertificates { get; init; }

    [Setting(Ssl + "keystore.location", "A PEM or PKCS#12 file with the client's certificate and key.")]
    public string? KeyStore { get; init; }

    [Setting(Ssl + "keystore.password", "The password of the key store.", Secret = true)]
    public string? KeyStorePassword { get; init; }

    [Setting(Ssl + "keystore.certificate.chain", "The client's certificates as PEM, instead of a file.")]
    public string? Chain { get; init; }

    [Setting(Ssl + "keystore.key", "The client's private key as PEM.", Secret = true)]
    public string? Key { get; init; }

    [Setting(Ssl + "key.password", "The password of an encrypted PEM key.", Secret = true)]
    public string? KeyPassword { get; init; }

    [Setting(Ssl + "endpoint.identification.algorithm", "Empty disables host name verification.", OneOf = ["https", ""])]
    public string HostNameCheck { get; init; } = "https";
}
