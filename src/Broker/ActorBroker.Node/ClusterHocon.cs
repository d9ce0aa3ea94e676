using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Controllers;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using ActorBroker.Hocon;
using ActorBroker.Membership;
using ActorBroker.Membership.Downing;
using ActorBroker.Membership.Bootstrap;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Node.Figures;
using ActorBroker.Node.Workers;
using ActorBroker.Replicas.Dispatch;
using ActorBroker.Replicas.Hosting;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.DistributedData;
using Akka.Persistence;

namespace ActorBroker.Node;

/// <summary>What the actor runtime of a cluster's node is told, in its own words.</summary>
internal static class ClusterHocon
{
    /// <summary>The cluster role of nodes that hold replicas.</summary>
    public const string BrokerRole = ClusterMembers.BrokerRole;

    /// <summary>The name of all nodes' actor systems.</summary>
    public const string SystemName = "actorbroker";

    /// <summary>
    /// After the first timeout Akka.NET drops a message to an actor that is starting, and its sender would wait forever. The other keys
    /// are those of reference.conf, which must also apply where the user's value was ignored.
    /// </summary>
    private const string Defaults = """
        akka.actor.unstarted-push-timeout = infinite
        akka.log-dead-letters = off
        akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
        """;

    /// <summary>Returns all settings of the node's actor system: the required ones, then the user's, then the defaults.</summary>
    /// <param name="hasProfile">Whether the cluster has the built-in defaults.</param>
    public static Config ConfigOf(BrokerOptions options, IEnumerable<string> workKinds, bool hasProfile)
    {
        var config = RequiredOf(options, workKinds).WithFallback(ConfigurationFactory.ParseString(options.AkkaHocon));
        if (hasProfile && options.ClusterAkkaHocon is { } profile)
        {
            config = config.WithFallback(ConfigurationFactory.ParseString(profile));
        }

        config = config.WithFallback(ConfigurationFactory.ParseString(Defaults));
        if (!options.Cluster.IsClustered)
        {
            return config;
        }

        config = TransportChoice.AddTo(config).WithFallback(ConfigurationFactory.ParseString(ChainExecutor.Hocon))
            .WithFallback(ConfigurationFactory.ParseString(RemotingHocon.Defaults));
        return OfExtensions().Aggregate(config, static (all, defaults) => all.WithFallback(defaults));
    }

    /// <summary>Returns the settings that users cannot change.</summary>
    public static Config RequiredOf(BrokerOptions options, IEnumerable<string> workKinds)
    {
        var config = ConfigurationFactory.ParseString(string.Join('\n', AkkaLogActor.Hocon, HeapScheduler.Hocon, RingMailbox.Hocon, ControllerPersistence.Hocon, ReplicaDispatcher.Configuration));
        if (options.Cluster.IsClustered)
        {
            string[] needed =
            [
                RemotingHocon.Text, RemotingHocon.OfMembers, Of(options, workKinds), ControllerHocon.Text, BootstrapSerializer.Hocon,
                TransactionMessageSerializer.Hocon, ShareStateSerializer.Hocon, FiguresSerializer.Hocon,
            ];
            config = needed.Aggregate(config, (all, text) => all.WithFallback(ConfigurationFactory.ParseString(text)));
            config = config.WithFallback(DowningOf(options.Cluster));
        }
        else
        {
            config = config.WithFallback(ConfigurationFactory.ParseString(RemotingHocon.Alone));
        }

        return config;
    }

    /// <summary>
    /// What these parts of Akka.NET would add by themselves when they start. Each that finds something missing has the actor system make all its serialisers anew, which was half of the work of starting a node.
    /// </summary>
    private static Config[] OfExtensions() =>
        [ClusterSharding.DefaultConfig(), DistributedData.DefaultConfig(), ClusterSingleton.DefaultConfig(), Persistence.DefaultConfig()];

    private static Config DowningOf(ClusterOptions cluster) => PromptDowningProvider.ConfigOf(cluster);

    /// <summary>The settings that follow from the broker's.</summary>
    private static string Of(BrokerOptions options, IEnumerable<string> workKinds)
    {
        var cluster = options.Cluster;
        var roles = Roles(options.Node).Concat(WorkerRoles.Of(options, workKinds))
            .Concat(options.Node.Roles.HasFlag(NodeRoles.Broker) ? [] : MemberFeatures.Roles)
            .Append(MemberContact.RoleOfRemovalTimeout(cluster.Membership.RemovalTimeoutMs));
        return string.Create(CultureInfo.InvariantCulture, $$"""
            akka.actor.provider = cluster
            # Each node connects to the others itself: one that they cannot reach under the address that it advertises does not become a member.
            akka.remote.use-passive-connections = off
            akka.remote.dot-netty.tcp {
              hostname = {{HoconPrinter.Quote(ClusterAddress.BindHost(cluster.Listener.Host))}}
              port = {{cluster.Listener.Port}}
              public-hostname = {{HoconPrinter.Quote(cluster.Advertised.Host)}}
              public-port = {{cluster.Advertised.Port}}
              maximum-frame-size = {{RemotingHocon.MaxFrameBytes}}b
            }
            akka.cluster.roles = [{{string.Join(", ", roles.Select(HoconPrinter.Quote))}}]
            """);
    }

    /// <summary>
    /// The id that a cluster has when nobody chose one: all its first nodes have the same list of voters, so all find the same.
    /// </summary>
    public static string? NewClusterId(ClusterOptions cluster)
    {
        if (!cluster.IsClustered)
        {
            return null;
        }

        var voters = string.Join(',', cluster.Voters.OrderBy(voter => voter.Id).Select(voter => $"{voter.Id}@{voter.Address}"));
        return new TopicId(new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(voters)).AsSpan(0, 16))).ToString();
    }

    private static IEnumerable<string> Roles(NodeOptions node)
    {
        if (node.Roles.HasFlag(NodeRoles.Controller))
        {
            yield return "controller";
        }

        if (node.Roles.HasFlag(NodeRoles.Broker))
        {
            yield return BrokerRole;
            yield return ReplicaSharding.RoleOf(node.Id);
        }

        yield return MemberNode.RoleOf(node.Id);
    }
}
