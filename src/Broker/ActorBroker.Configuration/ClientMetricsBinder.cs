using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>The settings below <c>client-metrics</c>.</summary>
internal static class ClientMetricsBinder
{
    private const string Endpoint = "client-metrics.otlp-endpoint";
    private const string Headers = "client-metrics.otlp-headers";

    public static ClientMetricsOptions Bind(SettingsReader read) => new()
    {
        PushMaxBytes = read.Int("client-metrics.push-max-bytes"),
        OtlpEndpoint = EndpointOf(read),
        OtlpHeaders = HeadersOf(read),
        OtlpTimeoutMs = read.Int("client-metrics.otlp-timeout"),
        QueueMaxBytes = read.Int("client-metrics.queue-max-bytes"),
    };

    private static Uri? EndpointOf(SettingsReader read)
    {
        if (read.OptionalText(Endpoint) is not { } text)
        {
            return null;
        }

        if (Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https")
        {
            return uri;
        }

        read.Add(Endpoint, $"expected a URL such as http://localhost:4318/v1/metrics or null, found \"{text}\".");
        return null;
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
