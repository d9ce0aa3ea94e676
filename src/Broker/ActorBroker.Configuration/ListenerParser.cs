using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Listeners in Kafka's notation, <c>NAME://host:port</c>.</summary>
internal static class ListenerParser
{
    public static IReadOnlyList<ListenerOptions> Read(SettingsReader settings)
    {
        var listeners = Addresses(settings, "listeners", minPort: 0);
        var advertised = Addresses(settings, "advertised-listeners", minPort: 1);
        var protocols = Protocols(settings);
        if (settings.List("listeners").Count == 0)
        {
            settings.Add("listeners", "expected at least one listener, such as PLAINTEXT://127.0.0.1:9092.");
        }

        foreach (var address in advertised)
        {
            if (listeners.TrueForAll(listener => listener.Name != address.Name))
            {
                settings.Add("advertised-listeners", $"there is no listener {address.Name}; add it to listeners, or remove it here.");
            }

            if (address.Host is "" or "0.0.0.0" or "::")
            {
                settings.Add("advertised-listeners",
                    $"{address.Name} advertises a wildcard address, which clients cannot connect to; "
                    + "set a host name or IP address that they can reach.");
            }
        }

        var result = new List<ListenerOptions>(listeners.Count);
        foreach (var (name, host, port) in listeners)
        {
            if (!protocols.TryGetValue(name, out var protocol))
            {
                settings.Add("listeners", $"the listener {name} has no security protocol; add {name}:PLAINTEXT to {SettingKey.Root}.listener-security-protocols (Kafka: listener.security.protocol.map).");
            }

            if (result.Exists(other => other.Name == name))
            {
                settings.Add("listeners", $"two listeners are named {name}.");
            }

            if (port != 0 && result.Exists(other => other.Host == host && other.Port == port))
            {
                settings.Add("listeners", $"two listeners have the address {host}:{port}.");
            }

            var reached = advertised.Find(address => address.Name == name);
            result.Add(new ListenerOptions
            {
                Name = name,
                Protocol = protocol,
                Host = host,
                Port = port,
                AdvertisedHost = reached?.Host,
                AdvertisedPort = reached?.Port,
                Tls = protocol.UsesTls() ? TlsBinder.Bind(settings.ForListener(name), name, protocol) : null,
                Sasl = protocol.UsesSasl() ? SaslBinder.Bind(settings.ForListener(name)) : null,
            });
        }

        settings.WarnOfUnknownListeners(result.Select(listener => listener.Name));
        return result;
    }

    private static List<Address> Addresses(SettingsReader settings, string key, int minPort)
    {
        var addresses = new List<Address>();
        foreach (var text in settings.List(key))
        {
            if (Parse(text) is { } address && address.Port >= minPort)
            {
                addresses.Add(address);
            }
            else
            {
                settings.Add(key, $"expected NAME://host:port with a port from {minPort} to 65535, found \"{text}\".");
            }
        }

        return addresses;
    }

    private static Address? Parse(string text)
    {
        var scheme = text.IndexOf("://", StringComparison.Ordinal);
        var colon = text.LastIndexOf(':');
        if (scheme <= 0 || colon < scheme + 3 || !ushort.TryParse(text.AsSpan(colon + 1), out var port))
        {
            return null;
        }

        var host = text[(scheme + 3)..colon];
        if (host.StartsWith('[') != host.EndsWith(']') || (host.Contains(':') && !host.StartsWith('[')))
        {
            return null;
        }

        return new Address(text[..scheme].ToUpperInvariant(), host.Trim('[', ']'), port);
    }

    private static Dictionary<string, SecurityProtocol> Protocols(SettingsReader settings)
    {
        const string Key = "listener-security-protocols";
        var protocols = new Dictionary<string, SecurityProtocol>();
        foreach (var entry in settings.List(Key))
        {
            var parts = entry.Split(':', StringSplitOptions.TrimEntries);
            if (parts.Length != 2 || parts[0].Length == 0)
            {
                settings.Add(Key, $"expected NAME:PROTOCOL, found \"{entry}\".");
            }
            else if (SecurityProtocols.Parse(parts[1]) is { } protocol)
            {
                protocols[parts[0].ToUpperInvariant()] = protocol;
            }
            else
            {
                settings.Add(Key, $"expected one of the protocols {string.Join(", ", SecurityProtocols.All)}, found \"{entry}\".");
            }
        }

        return protocols;
    }

    /// <summary>A class, because generic code over a struct is compiled at each start.</summary>
    private sealed record Address(string Name, string Host, int Port);
}
