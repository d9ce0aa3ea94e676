using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>Prometheus metrics (docs/operations/monitoring.md).</summary>
public sealed record MetricsOptions
{
    /// <summary>
    /// The host:port that serves /metrics, /health/live and /health/ready, without encryption or authentication. An empty host means all
    /// interfaces, and port 0 any free port. null disables the listener.
    /// </summary>
    [NodeSetting("listener", Note = "Kafka uses JMX", IsCustom = true)]
    public HostPort? Listener { get; init; }

    /// <summary>Maximum partitions with per-partition metrics. Beyond the limit, only topic and node metrics are reported.</summary>
    [NodeSetting("max-partitions", Max = 1_000_000)]
    public int MaxPartitions { get; init; } = 2_000;

    /// <summary>Maximum groups with lag metrics on each node. Beyond the limit, the groups that are worst off are reported.</summary>
    [NodeSetting("max-groups", Max = 100_000)]
    internal int MaxGroups { get; init; } = 500;
}

/// <summary>Sends metrics and traces to an OpenTelemetry collector.</summary>
public sealed record OtlpOptions
{
    /// <summary>The collector's URL, such as <c>"http://collector:4318"</c>. null disables the export.</summary>
    [NodeSetting("endpoint", IsCustom = true)]
    public Uri? Endpoint { get; init; }

    /// <summary>Else protobuf over HTTP.</summary>
    [NodeSettingPart("protocol", "The export protocol: \"http/protobuf\" or \"grpc\" (usually on port 4317).",
        Default = "\"http/protobuf\"")]
    public bool UsesGrpc { get; init; }

    /// <summary>Headers to send with each request, as "name=value", for example an API key.</summary>
    [NodeSetting("headers", IsSecret = true, IsCustom = true)]
    public IReadOnlyList<Secret> Headers { get; init; } = [];

    /// <summary>How often metrics are exported; 0 disables the export of metrics.</summary>
    [NodeSetting("metrics-interval")]
    public int MetricsIntervalMs { get; init; } = 60_000;

    /// <summary>The timeout of an export request. Data that times out is dropped; exporting never blocks the node.</summary>
    [NodeSetting("timeout", Min = 1)]
    public int TimeoutMs { get; init; } = 10_000;

    /// <summary>
    /// Traces a random sample of one in this many client requests, with a span for the request and for each phase. 0 disables tracing.
    /// </summary>
    [NodeSetting("trace-one-of")]
    public int TraceOneOf { get; init; }
}
