using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Validates the settings of the PROXY protocol.</summary>
internal static class ProxyBinder
{
    private const string Sources = "network.proxy-protocol-sources";
    private const string Ports = "network.proxy-protocol-ports";

    public static void Check(SettingsReader read, NetworkOptions options)
    {
        foreach (var text in options.ProxySources.Where(static text => NetworkOptions.ParseSource(text) is null))
        {
            read.Add(Sources, $"expected an IP address, or a network such as 10.0.0.0/24, found \"{text}\".");
        }

        foreach (var text in options.ProxyPorts.Where(static text => !ushort.TryParse(text, out _)))
        {
            read.Add(Ports, $"expected a port number, found \"{text}\".");
        }

        if (options is { ProxySources: [], ProxyPorts: not [] })
        {
            read.Warn(Ports, $"it has no effect without {Sources}.");
        }
    }
}
