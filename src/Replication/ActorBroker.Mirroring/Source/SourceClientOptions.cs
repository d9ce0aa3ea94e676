using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ClusterLinkSettings = ActorBroker.Metadata.ClusterLinkSettings;

namespace ActorBroker.Mirroring.Source;

/// <summary>Builds the options for a <see cref="KafkaAdmin"/> or <see cref="ClusterClient"/> of a link's source cluster.</summary>
internal static class SourceClientOptions
{
    private const string TokenEndpoint = "sasl.oauthbearer.token.endpoint.url";

    /// <exception cref="ArgumentException">A client property is unknown or invalid. The message contains no secrets.</exception>
    public static ClientOptions For(string linkName, ClusterLinkSettings settings, MirroringOptions limits, KeyRing? keys = null)
    {
        settings = settings with { Properties = Decrypt(linkName, settings.Properties, keys ?? KeyRing.Empty) };

        // The client would send the file's content to the source, and the link's creator chooses both.
        if (Uri.TryCreate(settings.Properties.Values.GetValueOrDefault(TokenEndpoint), UriKind.Absolute, out var url) && url.IsFile)
        {
            throw new ClientPropertyException(TokenEndpoint, "must not name a file in a cluster link. Use an https address.");
        }

        var timeout = limits.RequestTimeoutMs.ToString(CultureInfo.InvariantCulture);
        KeyValuePair<string, string>[] properties =
        [
            new("client.id", $"actorbroker-link-{linkName}"),
            new("request.timeout.ms", timeout),
            new("default.api.timeout.ms", timeout),

            // A fixed buffer would cap the TCP window, and with it the throughput over a long distance.
            new("receive.buffer.bytes", "-1"),
            .. settings.Properties.Values,
            new("bootstrap.servers", settings.Source),
        ];
        var values = new PropertyValues(properties);
        foreach (var name in ClientPropertyNames.Connecting.Where(static name => name.Split('.')[^1] is "location" or "url"))
        {
            DemandAllowed(name, values.Text(name), limits);
        }

        var options = ClientOptions.FromProperties(properties);
        if (options.Security?.Sasl?.Kerberos is { } kerberos)
        {
            DemandAllowed("The keytab", kerberos.KeyTab, limits);
            DemandAllowed("The ticket cache", kerberos.TicketCache, limits);
            if (kerberos is { KeyTab: null, TicketCache: null })
            {
                throw new ArgumentException("GSSAPI needs a keytab or ticket cache that is listed in mirroring.allowed-locations.");
            }
        }

        return options;
    }

    private static Metadata.ClusterLinkProperties Decrypt(string linkName, Metadata.ClusterLinkProperties properties, KeyRing keys)
    {
        try
        {
            return properties.MapSecrets(linkName, keys.Decrypt);
        }
        catch (EncryptionException error)
        {
            throw new ArgumentException(error.Message, error);
        }
    }

    /// <summary>Otherwise a link could authenticate with the node's own keys, or make the node post to any URL.</summary>
    private static void DemandAllowed(string subject, string? location, MirroringOptions limits)
    {
        if (location is not null && !limits.AllowedLocations.Contains(location))
        {
            throw new ArgumentException($"{subject} is not allowed. Add its value to mirroring.allowed-locations on every broker.");
        }
    }
}
