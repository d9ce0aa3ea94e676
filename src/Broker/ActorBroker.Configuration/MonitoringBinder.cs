using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>The settings below <c>otlp</c> and <c>client-metrics</c>.</summary>
internal static class MonitoringBinder
{
    private const string Protocol = "otlp.protocol";
    private const string Headers = "client-metrics.otlp-headers";

    public static OtlpOptions Bind(SettingsReader read, OtlpOptions options)
    {
        var endpoint = Url(read, "otlp.endpoint", "http://collector:4318,");
        var protocol = read.OptionalText(Protocol);
        if (protocol is not ("http/protobuf" or "grpc"))
        {
            read.Add(Protocol, $"expected http/protobuf or grpc, found \"{protocol}\".");
        }

        var headers = read.List("otlp.headers");
        if (headers.Any(static header => header.IndexOf('=', StringComparison.Ordinal) <= 0))
        {
            read.Add("otlp.headers", "expected name=value.");
        }

        return options with
        {
            Endpoint = endpoint,
            UsesGrpc = protocol == "grpc",
            Headers = [.. headers.Select(static header => new Secret(header))],
        };
    }

    public static ClientMetricsOptions Bind(SettingsReader read, ClientMetricsOptions options) => options with
    {
        OtlpEndpoint = Url(read, "client-metrics.otlp-endpoint", "http://localhost:4318/v1/metrics"),
        OtlpHeaders = HeadersOf(read),
    };

    private static Uri? Url(SettingsReader read, string key, string example)
    {
        Uri? url = null;
        if (read.OptionalText(key) is { } text && !(Uri.TryCreate(text, UriKind.Absolute, out url) && url.Scheme is "http" or "https"))
        {
            read.Add(key, $"expected a URL such as {example} or null, found \"{text}\".");
        }

        return url;
    }

    private static Dictionary<string, Secret> HeadersOf(SettingsReader read)
    {
        var headers = new Dictionary<string, Secret>(StringComparer.OrdinalIgnoreCase);
        foreach (var header in read.List(Headers))
        {
            if (header.Split('=', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } name, var value])
            {
                headers[name] = new Secret(value);
            }
            else
            {
                read.Add(Headers, $"expected name=value in entry {headers.Count + 1}.");
            }
        }

        return headers;
    }
}
