using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>
/// Metrics that clients push to the broker (KIP-714), selected with kafka-client-metrics. They are requested only if a destination is
/// configured.
/// </summary>
public sealed record ClientMetricsOptions
{
    /// <summary>Maximum size of one push.</summary>
    [NodeSetting("push-max-bytes", Min = 1, Kafka = "telemetry.max.bytes")]
    public int PushMaxBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// The full URL of an OTLP/HTTP receiver, such as <c>http://localhost:4318/v1/metrics</c>; null for none. Resource attributes identify
    /// the client.
    /// </summary>
    [NodeSetting("otlp-endpoint", Note = "Kafka needs a plug-in", IsCustom = true)]
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>Headers to send to the receiver, as name=value.</summary>
    [NodeSetting("otlp-headers", IsSecret = true, IsCustom = true)]
    public IReadOnlyDictionary<string, Secret> OtlpHeaders { get; init; } = new Dictionary<string, Secret>();

    /// <summary>The timeout of a request to the receiver. The default is the same as OpenTelemetry's.</summary>
    [NodeSetting("otlp-timeout", Min = 1)]
    public int OtlpTimeoutMs { get; init; } = 10_000;

    /// <summary>Maximum bytes queued for the receiver. Further metrics are dropped and counted, so clients never wait.</summary>
    [NodeSetting("queue-max-bytes", Min = 1)]
    public int QueueMaxBytes { get; init; } = 16 * 1024 * 1024;
}
