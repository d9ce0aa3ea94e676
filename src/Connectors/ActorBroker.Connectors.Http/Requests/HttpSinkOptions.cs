using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connectors.Http.Requests;

/// <summary>The HTTP sink's settings, with Confluent's names.</summary>
[FixedSetting("reporter.result.topic.key.format", "string")]
[FixedSetting("reporter.error.topic.key.format", "string")]
[FixedSetting("report.errors.as", "error_string")]
[FixedSetting("oauth2.jwt.enabled", "false")]
[FixedSetting("http.url", Advice = "Use http.api.url.")]
[FixedSetting("batching.enabled", "false", Advice = "Use batch.max.size.")]
[FixedSetting("https.host.verifier.enabled", "true", Advice = "Set https.ssl.endpoint.identification.algorithm to an empty value.")]
[FixedSetting("https.ssl.truststore.type", "PEM", "PKCS12", "JKS")]
[FixedSetting("https.ssl.keystore.type", "PEM", "PKCS12", "JKS")]
[RejectedSettings("Use headers, which is masked.", "sensitive.headers")]
[IgnoredSettings(IgnoreReasons.License, "confluent.license*", "confluent.topic*")]
[IgnoredSettings("Reports go to the cluster that the connector reads, as the connector's principal.",
    "reporter.bootstrap.servers", "reporter.admin.*", "reporter.producer.*")]
internal sealed class HttpSinkOptions
{
    [Setting("http.api.url", "The URL. Its path and query can contain ${topic}, ${key} and fields such as ${order.id}.", Group = "Request")]
    public required string Url { get; init; }

    [Setting("request.method", "The HTTP method.",
        Group = "Request", OneOf = ["POST", "PUT", "PATCH"], Importance = SettingImportance.High)]
    public string Method { get; init; } = "POST";

    [Setting(UnavailableValue.Setting, "Debezium's marker for an unchanged large value. PATCH omits it, and PUT rejects it.",
        Group = "Request")]
    public string Placeholder { get; init; } = UnavailableValue.DefaultText;

    [Setting("request.body.format", "Whether values are sent as text or as JSON.",
        Group = "Request", OneOf = ["string", "json"], Importance = SettingImportance.High)]
    public string BodyFormat { get; init; } = "string";

    [Setting("headers", "Headers for each request, such as Accept:text/plain|X-Team:shop.",
        Group = "Request", Secret = true, Importance = SettingImportance.High)]
    public string Headers { get; init; } = "";

    [Setting("header.separator", "Separates the entries of headers.", Group = "Request")]
    public string HeaderSeparator { get; init; } = "|";

    [Setting("idempotency.header", "A header that identifies the records of a request, such as Idempotency-Key.", Group = "Request")]
    public string IdempotencyHeader { get; init; } = "";

    [Setting("regex.patterns", "Regular expressions to replace in each value.", Group = "Request")]
    public string Patterns { get; init; } = "";

    [Setting("regex.replacements", "A replacement for each pattern. It can contain ${topic} and ${key}.", Group = "Request")]
    public string Replacements { get; init; } = "";

    [Setting("regex.separator", "Separates patterns, and replacements.", Group = "Request")]
    public string RegexSeparator { get; init; } = "~";

    [Setting("batch.max.size", "The maximum number of records in a request.", Group = "Batching", Min = 1)]
    public int BatchMaxSize { get; init; } = 1;

    [Setting("batch.json.as.array", "Whether JSON values are sent in an array.", Group = "Batching")]
    public bool JsonAsArray { get; init; } = true;

    [Setting("batch.prefix", "Text at the start of each body.", Group = "Batching")]
    public string BatchPrefix { get; init; } = "";

    [Setting("batch.suffix", "Text at the end of each body.", Group = "Batching")]
    public string BatchSuffix { get; init; } = "";

    [Setting("batch.separator", "Text between values.", Group = "Batching")]
    public string BatchSeparator { get; init; } = ",";

    [Setting("batch.key.pattern", "A template, such as ${key}, whose result all records of a request share.", Group = "Batching")]
    public string BatchKey { get; init; } = "";

    [Setting("auth.type", "How requests are authenticated.",
        Group = "Authentication", OneOf = ["NONE", "BASIC", "OAUTH2"], Importance = SettingImportance.High)]
    public string AuthType { get; init; } = "NONE";

    [Setting("connection.user", "The user name for BASIC.", Group = "Authentication")]
    public string User { get; init; } = "";

    [Setting("connection.password", "The password for BASIC.", Group = "Authentication", Secret = true)]
    public string Password { get; init; } = "";

    [Setting("oauth2.token.url", "The token endpoint for the client credentials grant.", Group = "Authentication")]
    public string TokenUrl { get; init; } = "";

    [Setting("oauth2.client.id", "The OAuth client id.", Group = "Authentication")]
    public string ClientId { get; init; } = "";

    [Setting("oauth2.client.secret", "The OAuth client secret.", Group = "Authentication", Secret = true)]
    public string ClientSecret { get; init; } = "";

    [Setting("oauth2.client.scope", "The scope to request. Empty omits it.", Group = "Authentication")]
    public string Scope { get; init; } = "any";

    [Setting("oauth2.client.auth.mode", "Whether the client's credentials are in a header or in the form.",
        Group = "Authentication", OneOf = ["header", "url"])]
    public string ClientAuthMode { get; init; } = "header";

    [Setting("oauth2.client.headers", "Headers for token requests.", Group = "Authentication", Secret = true)]
    public string TokenHeaders { get; init; } = "";

    [Setting("oauth2.client.header.separator", "Separates the entries of oauth2.client.headers.", Group = "Authentication")]
    public string TokenHeaderSeparator { get; init; } = "|";

    [Setting("oauth2.token.property", "The member of the response that contains the token.", Group = "Authentication")]
    public string TokenProperty { get; init; } = "access_token";

    [Setting("behavior.on.error", "What happens to a record after the last retry.", Group = "Failures", OneOf = ["fail", "log", "ignore"])]
    public string OnError { get; init; } = "fail";

    [Setting("behavior.on.null.values", "What happens to a tombstone.", Group = "Failures", OneOf = ["ignore", "delete", "log", "fail"])]
    public string OnNull { get; init; } = "ignore";

    [NestedSettings]
    public RetrySettings Retry { get; init; } = new() { InitialBackoff = TimeSpan.FromSeconds(3) };

    [Setting("retry.backoff.policy", "Whether the delay grows with each retry.",
        Group = "Failures", OneOf = ["EXPONENTIAL_WITH_JITTER", "CONSTANT_VALUE"])]
    public string BackoffPolicy { get; init; } = "EXPONENTIAL_WITH_JITTER";

    [Setting("retry.on.status.codes", "The status codes and ranges to retry, such as 408,429,500-.", Group = "Failures")]
    public IReadOnlyList<string> RetryStatuses { get; init; } = ["400-"];

    [Setting("reporter.result.topic.name", "A topic for the response to each record. It can contain ${connector}.", Group = "Reports")]
    public string ResultTopic { get; init; } = "";

    [Setting("reporter.result.topic.partitions", "The number of partitions of a new result topic.", Group = "Reports", Min = 1)]
    public int ResultPartitions { get; init; } = 1;

    [Setting("reporter.result.topic.replication.factor", "The replication factor of a new result topic; -1 is the broker's default.",
        Group = "Reports", Min = -1)]
    public short ResultReplicas { get; init; } = -1;

    [Setting("reporter.result.topic.value.format", "Whether a report is a JSON string or plain text.",
        Group = "Reports", OneOf = ["json", "string"])]
    public string ResultFormat { get; init; } = "json";

    [Setting("reporter.error.topic.name", "A topic for the error of each failed record. It can contain ${connector}.", Group = "Reports")]
    public string ErrorTopic { get; init; } = "";

    [Setting("reporter.error.topic.partitions", "The number of partitions of a new error topic.", Group = "Reports", Min = 1)]
    public int ErrorPartitions { get; init; } = 1;

    [Setting("reporter.error.topic.replication.factor", "The replication factor of a new error topic; -1 is the broker's default.",
        Group = "Reports", Min = -1)]
    public short ErrorReplicas { get; init; } = -1;

    [Setting("reporter.error.topic.value.format", "Whether a report is a JSON string or plain text.",
        Group = "Reports", OneOf = ["json", "string"])]
    public string ErrorFormat { get; init; } = "json";

    [Setting("http.connect.timeout.ms", "The timeout for connecting.", Group = "Network", Min = 1, Max = int.MaxValue)]
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromMilliseconds(30_000);

    [Setting("http.request.timeout.ms", "The timeout for a request, including its response.", Group = "Network", Min = 1)]
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromMilliseconds(30_000);

    [Setting("http.proxy.host", "The host of an HTTP proxy.", Group = "Network")]
    public string ProxyHost { get; init; } = "";

    [Setting("http.proxy.port", "The proxy's port.", Group = "Network", Min = 0, Max = 65535)]
    public int ProxyPort { get; init; }

    [Setting("http.proxy.user", "The user name for the proxy.", Group = "Network")]
    public string ProxyUser { get; init; } = "";

    [Setting("http.proxy.password", "The password for the proxy.", Group = "Network", Secret = true)]
    public string ProxyPassword { get; init; } = "";

    [Setting("connection.disallow.local.ips", "Forbids loopback and link-local addresses.", Group = "Network")]
    public bool DisallowLocal { get; init; }

    [Setting("connection.disallow.private.ips", "Forbids private addresses, such as 10.0.0.0/8.", Group = "Network")]
    public bool DisallowPrivate { get; init; }

    [Setting("connection.disallow.class.e.ips", "Forbids 240.0.0.0/4.", Group = "Network")]
    public bool DisallowClassE { get; init; }

    [Setting("connection.disallow.cidr.ranges", "Other forbidden address ranges.", Group = "Network")]
    public IReadOnlyList<string> DisallowedRanges { get; init; } = [];

    [Setting("connection.allow.cidr.ranges", "Exceptions to the forbidden ranges.", Group = "Network")]
    public IReadOnlyList<string> AllowedRanges { get; init; } = [];

    [NestedSettings("https.ssl.")]
    public TlsSettings Tls { get; init; } = new();

    [Setting("ssl.enabled", "Requires an https:// URL.", Group = "TLS")]
    public bool RequiresTls { get; init; }
}
