using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Decides from a container's Kafka properties whether it is a standalone node or a member of a cluster.</summary>
internal sealed class ImageCluster(ImageEnvironment image, ImageProperties properties)
{
    private const string Voters = "controller.quorum.voters";
    private const string Profile = "/etc/actorbroker/cluster.conf";

    private string NodeId => properties["node.id"] ?? properties["broker.id"] ?? "1";

    /// <summary>Adds the profile for clusters where the properties describe one.</summary>
    public void Apply(SettingsDocument document)
    {
        var voters = properties.ListOf(Voters);
        var isCombined = properties["process.roles"] is null || properties.ListOf("process.roles").Count > 1;
        if (isCombined && voters.Count == 0 && properties.Find(KafkaClusterSettings.BootstrapServers) is { } servers
            && HostPort.TryParse(servers.Value) is { } controller && !IsLocal(controller.Host))
        {
            document.Problems.Add($"{servers.Label}: {controller.Host} is another node, but this one would form its own cluster. "
                + "Set KAFKA_CONTROLLER_QUORUM_VOTERS=ID@HOST:PORT,... to the same list on all nodes.");
        }

        var own = isCombined && voters is [var only] && only.Split('@') is [var id, var address] && id == NodeId ? address : null;
        if (own is not null && IsStandalone(own))
        {
            properties.Remove(Voters);
            return;
        }

        var joins = voters.Count > 0 || (!isCombined && properties[KafkaClusterSettings.BootstrapServers] is not null);
        if (joins && image.FindFile(Profile) is { } profile)
        {
            document.AddFile(profile);
        }

        if (own is not null || (isCombined && voters.Count == 2))
        {
            // These controllers are usually also the only brokers, which could not create the profile's topics with three replicas.
            var stateTopic = $"{{ replication-factor = {voters.Count}, min-insync-replicas = 1 }}";
            document.AddHocon("the image's default", "groups.offsets-topic.replication-factor", $"{voters.Count}");
            document.AddHocon("the image's default", "transactions.state-topic", stateTopic);
            document.AddHocon("the image's default", "share-groups.state-topic", stateTopic);
        }
    }

    private static bool IsLocal(string host)
    {
        try
        {
            // Only a local address can be bound.
            var address = Dns.GetHostAddresses(host)[0];
            using var probe = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            probe.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            return host is "0.0.0.0" or "::";
        }
    }

    /// <summary>Returns whether the only controller opens no cluster port, because it would be unreachable or insecure.</summary>
    private bool IsStandalone(string address)
    {
        if (HostPort.TryParse(address)?.Host is "localhost" or "127.0.0.1" or "::1" or "0.0.0.0" or "")
        {
            return true;
        }

        string[] names = ["inter.broker.listener.name", "security.inter.broker.protocol", KafkaProperties.ControllerListenerNames];
        var secured = names.FirstOrDefault(name => properties.ListOf(name) is [var listener, ..]
            && properties.ProtocolOf(listener) is not (null or SecurityProtocol.Plaintext));
        if (secured is null || image.Remaining("ACTORBROKER__CLUSTER__").Count > 0
            || properties.ToList().Exists(static property => property.Name.StartsWith("cluster.", StringComparison.Ordinal)))
        {
            return false;
        }

        image.Warn(properties.Find(secured)!.Label, "nodes do not use Kafka's listeners to reach each other, so this node runs standalone. "
            + "To let other nodes join, set ACTORBROKER__CLUSTER__COOKIE on all of them.");
        return true;
    }
}
