namespace ActorBroker.Engine.Remoting;

/// <summary>What the actor system of a clustered node has to know of this room: who may speak to it, and what of Akka.NET's own messages may arrive.</summary>
public static class RemotingHocon
{
    /// <summary>
    /// The largest frame between nodes, in bytes. A larger message is sent in fragments.
    /// </summary>
    public const int MaxFrameBytes = 4 << 20;

    /// <summary>
    /// To be added to the actor system's settings before any others, so that nothing takes these away. The adapter's class is written without a space, since
    /// Akka.NET reads it with the quotes that a space needs.
    /// </summary>
    public const string Text = """
        akka {
          log-serializer-override-on-start = off
          actor {
            serializers {
              json = "ActorBroker.Engine.Remoting.RefusedJson, ActorBroker.Engine"
              proto = "ActorBroker.Engine.Remoting.RefusedProtobuf, ActorBroker.Engine"
              daemon-create = "ActorBroker.Engine.Remoting.RefusedDeployment, ActorBroker.Engine"
              reliable-delivery = "ActorBroker.Engine.Remoting.RefusedDelivery, ActorBroker.Engine"
              bytes = "ActorBroker.Engine.Remoting.RefusedBytes, ActorBroker.Engine"
              akka-containers = "ActorBroker.Engine.Remoting.SelectionSerializer, ActorBroker.Engine"
              akka-misc = "ActorBroker.Engine.Remoting.MiscSerializer, ActorBroker.Engine"
              akka-system-msg = "ActorBroker.Engine.Remoting.WatchSerializer, ActorBroker.Engine"
              primitive = "ActorBroker.Engine.Remoting.GenuineSerializer`1[[Akka.Remote.Serialization.PrimitiveSerializers, Akka.Remote]], ActorBroker.Engine"
            }
            serialization-bindings {
              "System.Object" = json
              "System.Byte[]" = bytes
            }
          }
          remote {
            adapters.actorbroker = "ActorBroker.Engine.Remoting.GuardedTransportProvider,ActorBroker.Engine"
            dot-netty.tcp.applied-adapters = ["actorbroker"]
          }
        }
        """;

    /// <summary>
    /// The same for what only members of a cluster have. The identifiers are Akka.NET's, whose settings have them only once the part that needs them starts.
    /// </summary>
    public const string OfMembers = """
        akka.actor {
          serializers {
            akka-cluster = "ActorBroker.Engine.Remoting.GenuineSerializer`1[[Akka.Cluster.Serialization.ClusterMessageSerializer, Akka.Cluster]], ActorBroker.Engine"
            akka-singleton = "ActorBroker.Engine.Remoting.GenuineSerializer`1[[Akka.Cluster.Tools.Singleton.Serialization.ClusterSingletonMessageSerializer, Akka.Cluster.Tools]], ActorBroker.Engine"
            akka-sharding = "ActorBroker.Engine.Remoting.GenuineSerializer`1[[Akka.Cluster.Sharding.Serialization.ClusterShardingMessageSerializer, Akka.Cluster.Sharding]], ActorBroker.Engine"
            akka-data-replication = "ActorBroker.Engine.Remoting.GenuineSerializer`1[[Akka.DistributedData.Serialization.ReplicatorMessageSerializer, Akka.DistributedData]], ActorBroker.Engine"
            akka-replicated-data = "ActorBroker.Engine.Remoting.GenuineSerializer`1[[Akka.DistributedData.Serialization.ReplicatedDataSerializer, Akka.DistributedData]], ActorBroker.Engine"
          }
          serialization-identifiers {
            "Akka.Cluster.Serialization.ClusterMessageSerializer, Akka.Cluster" = 5
            "Akka.DistributedData.Serialization.ReplicatedDataSerializer, Akka.DistributedData" = 11
            "Akka.DistributedData.Serialization.ReplicatorMessageSerializer, Akka.DistributedData" = 12
            "Akka.Cluster.Sharding.Serialization.ClusterShardingMessageSerializer, Akka.Cluster.Sharding" = 13
            "Akka.Cluster.Tools.Singleton.Serialization.ClusterSingletonMessageSerializer, Akka.Cluster.Tools" = 14
          }
        }
        """;

    /// <summary>For a node alone, which sends nothing to others: so it does not load a library for JSON.</summary>
    public const string Alone = """
        akka {
          log-serializer-override-on-start = off
          actor.serializers.json = "ActorBroker.Engine.Remoting.RefusedJson, ActorBroker.Engine"
        }
        """;

    /// <summary>To be added after all others: what a user may change.</summary>
    public const string Defaults = """
        # A silent broker is fenced only after a fraction of this time, for which Akka.NET's default of 20 s is too long.
        akka.cluster.split-brain-resolver.stable-after = 1s
        akka.remote {
          # Who was not there yet, or was away, is tried again soon.
          retry-gate-closed-for = 100ms
          dot-netty.tcp {
            connection-timeout = 15s
            send-buffer-size = 1048576b
            receive-buffer-size = 1048576b
          }
        }
        """;
}
