using System.Net;
using Microsoft.Extensions.Configuration;

namespace ActorBroker.Streams;

/// <summary>Reads an application's options from a configuration section.</summary>
internal static class StreamsConfiguration
{
    private const string EndpointKey = nameof(StreamsOptions.Endpoint);

    private static readonly string[] CodeOnlyKeys =
    [
        nameof(StreamsOptions.Stores), nameof(StreamsOptions.OnError), nameof(StreamsOptions.LoggerFactory),
        nameof(StreamsOptions.Security),
    ];

    public static void Bind(IConfiguration section, StreamsOptions options)
    {
        if (CodeOnlyKeys.Select(section.GetSection).FirstOrDefault(static child => child.Exists()) is { } given)
        {
            throw new InvalidOperationException(
                $"{given.Path} cannot be set in configuration. Set it in code, with services.Configure<StreamsOptions>.");
        }

        if (section.GetSection(EndpointKey) is var endpoint && endpoint.Exists())
        {
            var address = $"tcp://{endpoint.Value}";
            options.Endpoint = Uri.TryCreate(address, UriKind.Absolute, out var uri) && uri is { Port: > 0, LocalPath: "/" }
                ? new DnsEndPoint(uri.IdnHost, uri.Port)
                : throw new InvalidOperationException($"{endpoint.Path} is '{endpoint.Value}', but must be host:port.");
        }

        // The binder cannot convert an endpoint.
        var others = section.AsEnumerable(makePathsRelative: true)
            .Where(static entry => !entry.Key.Equals(EndpointKey, StringComparison.OrdinalIgnoreCase));
        new ConfigurationBuilder().AddInMemoryCollection(others).Build()
            .Bind(options, static binder => binder.ErrorOnUnknownConfiguration = true);
    }
}
