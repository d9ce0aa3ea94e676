using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>Who may read the node's figures.</summary>
public sealed record MetricsOptions
{
    /// <summary>Where <c>/metrics</c> and the health of the node are answered over HTTP; null for nowhere.</summary>
    public HostPort? Listener { get; init; }

    /// <summary>Most partitions with figures of their own.</summary>
    public int MaxPartitions { get; init; } = 2_000;
}

/// <summary>To whom the node sends metrics and traces by OTLP.</summary>
public sealed record OtlpOptions
{
    /// <summary>The collector; null for none.</summary>
    public Uri? Endpoint { get; init; }

    /// <summary>Else protobuf over HTTP.</summary>
    public bool UsesGrpc { get; init; }

    /// <summary>Headers of each request, as <c>name=value</c>.</summary>
    public IReadOnlyList<Secret> Headers { get; init; } = [];

    /// <summary>0 for no metrics.</summary>
    public int MetricsIntervalMs { get; init; } = 60_000;

    /// <summary>How long the collector may take.</summary>
    public int TimeoutMs { get; init; } = 10_000;

    /// <summary>One of so many requests is traced; 0 for none.</summary>
    public int TraceOneOf { get; init; }
}
