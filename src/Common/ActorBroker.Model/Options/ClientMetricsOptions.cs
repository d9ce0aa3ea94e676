using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>What becomes of the metrics that clients push (KIP-714).</summary>
public sealed record ClientMetricsOptions
{
    /// <summary>Kafka: telemetry.max.bytes. Most bytes of one push, as it is sent.</summary>
    public int PushMaxBytes { get; init; } = 1024 * 1024;

    /// <summary>Where they go by OTLP over HTTP; null for nowhere: then clients are not asked for any.</summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>Headers of these requests.</summary>
    public IReadOnlyDictionary<string, Secret> OtlpHeaders { get; init; } = new Dictionary<string, Secret>();

    /// <summary>How long one request may take, in milliseconds.</summary>
    public int OtlpTimeoutMs { get; init; } = 10_000;

    /// <summary>Most bytes that may wait to be sent; what comes then is dropped.</summary>
    public int QueueMaxBytes { get; init; } = 16 * 1024 * 1024;
}
