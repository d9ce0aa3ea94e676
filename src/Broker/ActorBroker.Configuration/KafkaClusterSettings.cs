using System.Net;
using ActorBroker.Hocon;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>
/// Maps Kafka's properties for traffic between nodes to the <c>cluster</c> settings. They have no counterpart key by key:
/// Kafka's nodes use listeners, and ours use a cluster port.
/// </summary>
internal sealed class KafkaClusterSettings(SettingsDocument document)
{
    public const string BootstrapServers = "controller.quorum.bootstrap.servers";

    private const string InterBrokerListener = "inter.broker.listener.name";
    private const string InterBrokerProtocol = "security.inter.broker.protocol";
    private const int ClusterPortOffset = 100;
    private const int LinkPortOffset = 200;

    /// <summary>Gets whether the voters were derived from <see cref="BootstrapServers"/>.</summary>
    public bool UsesBootstrapServers { get; private set; }

    /// <summary>Adds the cluster settings that Kafka's properties imply and no source sets. Returns whether there were any.</summary>
    public bool AddDefaults(HoconObject settings)
    {
        var servers = document.Find(BootstrapServers);
        if ((servers ?? document.Find(KafkaProperties.ControllerListenerNames)) is not { } cause)
        {
            return false;
        }

        // Invalid values are reported when the complete settings are bound.
        var read = new SettingsReader(settings, [], []);
        var roles = ClusterBinder.Roles(read) & ~NodeRoles.Worker;
        var hasVoters = read.List("cluster.voters").Count > 0;
        UsesBootstrapServers = !hasVoters && servers is not null && AddVoters(servers, roles, read.Int("node.id"));
        if ((hasVoters || UsesBootstrapServers) && roles == NodeRoles.Broker && read.OptionalText("cluster.listener") is null)
        {
            AddBrokerPorts(cause, read);
            return true;
        }

        return UsesBootstrapServers;
    }

    /// <summary>Rejects a cluster whose nodes would communicate with less protection than Kafka's properties specify.</summary>
    public void CheckSecurity(BrokerOptions options)
    {
        if (options.Cluster is not { IsClustered: true, Encryption: PeerEncryption.Off })
        {
            return;
        }

        string[] names = [InterBrokerProtocol, InterBrokerListener, KafkaProperties.ControllerListenerNames];
        foreach (var property in names.Select(document.Find).OfType<Property>())
        {
            var listener = property.Value.Split(',')[0].Trim().ToUpperInvariant();
            var protocol = options.Listeners.FirstOrDefault(one => one.Name == listener)?.Protocol
                ?? SecurityProtocols.Parse(EntryOf("listener.security.protocol.map", listener) ?? listener);
            if (protocol?.UsesTls() == true)
            {
                document.Security.Report(new(
                    property.Label, $"{listener} uses TLS, but nodes communicate over the cluster port, which is not encrypted",
                    "Set cluster.tls.mode with its keystore and truststore (docs/operations/tls.md)"));
            }
            else if (protocol?.UsesSasl() == true && options.Cluster.Cookie.Length == 0)
            {
                document.Security.Report(new(
                    property.Label, $"{listener} uses SASL, but nodes communicate over the cluster port, which is not authenticated",
                    "Set cluster.cookie to the same secret on all nodes"));
            }
        }
    }

    private bool AddVoters(Property servers, NodeRoles roles, int nodeId)
    {
        var addresses = ConfigDefinition.SplitList(servers.Value);
        if (addresses.Count == 0)
        {
            return false;
        }

        if (addresses.FirstOrDefault(static text => text.Contains('@') || HostPort.TryParse(text) is null) is { } invalid)
        {
            document.Problems.Add($"{servers.Label}: expected host:port, found \"{invalid}\".");
            return false;
        }

        if (addresses.Count == 1 && roles == NodeRoles.All)
        {
            return false;
        }

        var isController = roles.HasFlag(NodeRoles.Controller);
        if (isController && (addresses.Count > 1 || !IsOwnAddress(HostPort.TryParse(addresses[0])!)))
        {
            document.Problems.Add($"{servers.Label}: a controller needs the node ids of the other controllers. "
                + "Set controller.quorum.voters=id@host:port,... on all controllers.");
            return false;
        }

        // A broker only needs the addresses of the controllers, so it gives them ids that no node has.
        var voters = addresses.Select((address, i) => $"{(isController ? nodeId : int.MaxValue - i)}@{address}");
        document.AddImplied(servers, "cluster.voters", string.Join(',', voters));
        return true;
    }

    private bool IsOwnAddress(HostPort address)
    {
        var name = document.Find(KafkaProperties.ControllerListenerNames)?.Value.Split(',')[0].Trim() ?? "";
        return HostPort.TryParse(EntryOf("advertised.listeners", name) ?? EntryOf("listeners", name) ?? "") is not { } own
            || (own.Port == address.Port && (IsWildcard(own.Host) || Canonical(own.Host) == Canonical(address.Host)));

        static string Canonical(string host) => host is "127.0.0.1" or "::1" ? "localhost" : host.ToLowerInvariant();
    }

    private void AddBrokerPorts(Property cause, SettingsReader read)
    {
        var listeners = ListenerParser.Read(read);
        var name = (document.Find(InterBrokerListener) ?? document.Find(InterBrokerProtocol))?.Value.ToUpperInvariant() ?? "PLAINTEXT";
        if (listeners.OrderBy(one => one.Name != name).FirstOrDefault() is not { Port: > 0 and <= ushort.MaxValue - LinkPortOffset } own)
        {
            return;
        }

        var host = own.AdvertisedHost ?? (IsWildcard(own.Host) ? Dns.GetHostName() : own.Host);
        document.AddImplied(cause, "cluster.listener", new HostPort(host, own.Port + ClusterPortOffset).ToString());
        if (read.OptionalText("cluster.links.listener") is null)
        {
            document.AddImplied(cause, "cluster.links.listener", new HostPort(host, own.Port + LinkPortOffset).ToString());
        }
    }

    /// <summary>Returns what follows a listener's name in a list of <c>NAME:PROTOCOL</c> or <c>NAME://host:port</c>.</summary>
    private string? EntryOf(string property, string listener) => ConfigDefinition.SplitList(document.Find(property)?.Value ?? "")
        .Select(static entry => entry.Split(':', 2, StringSplitOptions.TrimEntries))
        .FirstOrDefault(parts => parts.Length == 2 && parts[0].Equals(listener, StringComparison.OrdinalIgnoreCase))?[1].TrimStart('/');

    private static bool IsWildcard(string host) => host is "" or "0.0.0.0" or "::";
}
