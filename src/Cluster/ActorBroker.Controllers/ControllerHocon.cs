namespace ActorBroker.Controllers;

/// <summary>What the actor system of a clustered node has to know of this room: the serialisers of its messages.</summary>
public static class ControllerHocon
{
    /// <summary>To be added to the actor system's settings.</summary>
    public const string Text = """
        akka.actor {
          serializers {
            actorbroker-quorum = "ActorBroker.Controllers.QuorumMessageSerializer, ActorBroker.Controllers"
            actorbroker-controller = "ActorBroker.Controllers.ControllerMessageSerializer, ActorBroker.Controllers"
          }
          serialization-identifiers {
            "ActorBroker.Controllers.QuorumMessageSerializer, ActorBroker.Controllers" = 4510
            "ActorBroker.Controllers.ControllerMessageSerializer, ActorBroker.Controllers" = 4511
          }
          serialization-bindings {
            "ActorBroker.Metadata.Quorum.JournalRequest, ActorBroker.Metadata" = actorbroker-quorum
            "ActorBroker.Metadata.Quorum.JournalReply, ActorBroker.Metadata" = actorbroker-quorum
            "ActorBroker.Controllers.JournalAppend, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Controllers.JournalPulled, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Controllers.SnapshotOffered, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Controllers.PullSnapshotPart, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Controllers.SnapshotPart, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Controllers.SubscribeMetadata, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Controllers.MetadataApplied, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Controllers.MetadataDelta, ActorBroker.Controllers" = actorbroker-quorum
            "ActorBroker.Metadata.ControllerCommand, ActorBroker.Metadata" = actorbroker-controller
            "ActorBroker.Metadata.ControllerReply, ActorBroker.Metadata" = actorbroker-controller
          }
        }
        """;
}
