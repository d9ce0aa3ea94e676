using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>The settings below <c>metrics</c> and <c>otlp</c>.</summary>
internal static class MonitoringBinder
{
    private const string Listener = "metrics.listener";
    private const string Endpoint = "otlp.endpoint";
    private const string Protocol = "otlp.protocol";

    public static MetricsOptions BindMetrics(SettingsReader read)
    {
        var text = read.OptionalText(Listener);
        var address = text is null ? null : HostPort.TryParse(text);
        if (text is not null && address is null)
        {
            read.Add(Listener, $"expected host:port or null, found \"{text}\".");
        }

        return new MetricsOptions { Listener = address, MaxPartitions = read.Int("metrics.max-partitions") };
    }

    public static OtlpOptions BindOtlp(SettingsReader read)
    {
        var (text, protocol) = (read.OptionalText(Endpoint), read.OptionalText(Protocol));
        Uri? endpoint = null;
        if (text is not null && !(Uri.TryCreate(text, UriKind.Absolute, out endpoint) && endpoint.Scheme is "http" or "https"))
        {
            read.Add(Endpoint, $"expected a URL such as http://collector:4318, or null, found \"{text}\".");
        }

        if (protocol is not ("http/protobuf" or "grpc"))
        {
            read.Add(Protocol, $"expected http/protobuf or grpc, found \"{protocol}\".");
        }

        var headers = read.List("otlp.headers");
        if (headers.Any(static header => header.IndexOf('=', StringComparison.Ordinal) <= 0))
        {
            read.Add("otlp.headers", "expected name=value.");
        }

        return new OtlpOptions
        {
            Endpoint = endpoint,
            UsesGrpc = protocol == "grpc",
            Headers = [.. headers.Select(static header => new Secret(header))],
            MetricsIntervalMs = read.Int("otlp.metrics-interval"),
            TimeoutMs = read.Int("otlp.timeout"),
            TraceOneOf = read.Int("otlp.trace-one-of"),
        };
    }
}
