using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>The part of <see cref="BrokerOptions"/> that is about other nodes.</summary>
internal static class ClusterBinder
{
    private const string VotersKey = "cluster.voters";
    private const string ListenerKey = "cluster.listener";
    private const string AdvertisedKey = "cluster.advertised";
    private const string LinksListenerKey = "cluster.links.listener";
    private const string LinksAdvertisedKey = "cluster.links.advertised";
    private const string RolesKey = "node.roles";

    public static NodeRoles Roles(SettingsReader read)
    {
        var roles = NodeRoles.None;
        foreach (var text in read.List(RolesKey))
        {
            NodeRoles? role = text.ToLowerInvariant() switch
            {
                "controller" => NodeRoles.Controller,
                "broker" => NodeRoles.Broker,
                "worker" => NodeRoles.Worker,
                _ => null,
            };
            if (role is { } known)
            {
                roles |= known;
            }
            else
            {
                read.Add(RolesKey, $"expected controller, broker or worker, found \"{text}\".");
            }
        }

        return roles;
    }

    public static ClusterOptions Bind(SettingsReader read, ClusterOptions options, NodeId node)
    {
        var voters = Voters(read);
        var own = voters.Find(voter => voter.Id == node)?.Address;
        var listener = Address(read, ListenerKey);
        options = options with
        {
            Voters = voters,
            Listener = listener ?? own ?? options.Listener,
            Advertised = Address(read, AdvertisedKey) ?? own ?? listener ?? options.Advertised,
            Tls = options.Encryption == PeerEncryption.Off ? null : TlsBinder.BindNodes(read),
            Replication = options.Replication with { ReplicaSelector = Selector(read) },
        };
        return options with { Links = Links(read, options) };
    }

    private static LinkSettings Links(SettingsReader read, ClusterOptions cluster)
    {
        var listener = Address(read, LinksListenerKey, leastPort: 0) ?? cluster.Listener with { Port = Math.Min(cluster.Listener.Port + 1, ushort.MaxValue) };
        return cluster.Links with
        {
            Listener = listener,
            Advertised = Address(read, LinksAdvertisedKey) ?? cluster.Advertised with { Port = listener.Port },
            IsPortAutomatic = read.OptionalText(LinksListenerKey) is null && read.OptionalText(LinksAdvertisedKey) is null,
        };
    }

    /// <summary>Our names, and those of Kafka's two classes.</summary>
    private static ReplicaSelector Selector(SettingsReader read)
    {
        const string key = "cluster.replication.replica-selector";
        var text = read.OptionalText(key);
        switch (text)
        {
            case null or "leader" or "org.apache.kafka.common.replica.LeaderSelector":
                return ReplicaSelector.Leader;
            case "rack-aware" or "org.apache.kafka.common.replica.RackAwareReplicaSelector":
                return ReplicaSelector.RackAware;
            default:
                read.Add(key, $"expected leader or rack-aware (Kafka: org.apache.kafka.common.replica.RackAwareReplicaSelector), found \"{text}\"; other classes cannot be loaded.");
                return ReplicaSelector.Leader;
        }
    }

    public static void CheckTogether(BrokerOptions options, SettingsReader read)
    {
        var cluster = options.Cluster;
        var isVoter = cluster.Voters.Any(voter => voter.Id == options.Node.Id);
        var isController = options.Node.Roles.HasFlag(NodeRoles.Controller);
        if (options.Node.Roles == NodeRoles.None)
        {
            read.Add(RolesKey, "expected one or more of controller, broker and worker.");
        }
        else if (!cluster.IsClustered && !options.Node.Roles.HasFlag(NodeRoles.All))
        {
            read.Add(RolesKey,
                "a standalone node must be both controller and broker; "
                + $"list the cluster's controllers in {SettingKey.Root}.{VotersKey} (Kafka: controller.quorum.voters).");
        }
        else if (!cluster.IsClustered && !options.Node.IsWorker)
        {
            read.Add("node.broker-is-worker",
                "a standalone node is its own only worker; to run no connectors, set connect.enabled = false.");
        }
        else if (cluster.IsClustered && isVoter && !isController)
        {
            read.Add(RolesKey,
                $"node {options.Node.Id} is a voter and must be a controller; remove it from {VotersKey}, or add the role.");
        }

        if (cluster.IsClustered && !isVoter && read.OptionalText(ListenerKey) is null)
        {
            read.Add(ListenerKey,
                $"node {options.Node.Id} is not a voter, so this setting is required. "
                + "Set it to the host:port on which to listen for other nodes.");
        }

        if (cluster.IsClustered && cluster.Advertised.Host is "" or "0.0.0.0" or "::")
        {
            read.Add(AdvertisedKey, "other nodes cannot connect to a wildcard address; set a host name or IP address that they can reach.");
        }

        if (cluster.IsClustered && cluster.Links.Advertised.Host is "" or "0.0.0.0" or "::")
        {
            read.Add(LinksAdvertisedKey,
                "other nodes cannot connect to a wildcard address; set a host name or IP address that they can reach.");
        }

        if (cluster.IsClustered && cluster.Links.Listener == cluster.Listener)
        {
            read.Add(LinksListenerKey, $"must differ from cluster.listener ({cluster.Listener}); links need a separate port.");
        }

        CheckOwnAddress(options, read);
        if (cluster.BrokerHeartbeatIntervalMs * 2L > cluster.BrokerSessionTimeoutMs)
        {
            read.Add("cluster.broker-heartbeat-interval", $"must be at most half of cluster.broker-session-timeout ({cluster.BrokerSessionTimeoutMs} ms), or one late heartbeat fences the broker.");
        }

        if (cluster.Membership.MaxMetadataAgeMs is > 0 and var ageMs && ageMs < cluster.BrokerHeartbeatIntervalMs * 3L)
        {
            read.Add(
                "cluster.membership.max-metadata-age",
                $"must be 0 or at least three times cluster.broker-heartbeat-interval ({cluster.BrokerHeartbeatIntervalMs} ms), or one "
                + "late heartbeat disconnects all clients.");
        }

        if (cluster.Replication.PushMaxBytes > cluster.Replication.WindowBytes)
        {
            read.Add("cluster.replication.push-max-bytes",
                $"must not exceed cluster.replication.window-bytes ({cluster.Replication.WindowBytes} bytes).");
        }
    }

    /// <summary>A voter must be where the others look for it. Behind a translation of ports, the advertised address says that another port is meant.</summary>
    private static void CheckOwnAddress(BrokerOptions options, SettingsReader read)
    {
        var (node, cluster) = (options.Node.Id, options.Cluster);
        if (cluster.Voters.FirstOrDefault(voter => voter.Id == node) is not { } own)
        {
            return;
        }

        if (own.Address != cluster.Advertised)
        {
            read.Add(AdvertisedKey,
                $"{VotersKey} lists node {node} at {own.Address}, but it advertises {cluster.Advertised}; use the same address for both, "
                + "or give this node a unique id.");
        }
        else if (own.Address.Port != cluster.Listener.Port && read.OptionalText(AdvertisedKey) is null)
        {
            read.Add(ListenerKey,
                $"{VotersKey} lists node {node} at {own.Address}, but it listens on {cluster.Listener}; use the same address for both, "
                + "or give this node a unique id.");
        }
    }

    private static HostPort? Address(SettingsReader read, string key, int leastPort = 1)
    {
        if (read.OptionalText(key) is not { } text)
        {
            return null;
        }

        if (HostPort.TryParse(text) is { } address && address.Port >= leastPort)
        {
            return address;
        }

        read.Add(key, $"expected host:port with a port from {leastPort} to 65535, found \"{text}\".");
        return null;
    }

    private static List<VoterOptions> Voters(SettingsReader read)
    {
        var voters = new List<VoterOptions>();
        foreach (var text in read.List(VotersKey))
        {
            var at = text.IndexOf('@');
            if (at > 0 && int.TryParse(text.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && HostPort.TryParse(text[(at + 1)..]) is { Port: > 0, Host.Length: > 0 } address)
            {
                if (voters.Exists(other => other.Id.Value == id || other.Address == address))
                {
                    read.Add(VotersKey, $"\"{text}\" has the same id or address as another voter.");
                }

                voters.Add(new VoterOptions(new NodeId(id), address));
            }
            else
            {
                read.Add(VotersKey, $"expected id@host:port, found \"{text}\".");
            }
        }

        return voters;
    }
}
