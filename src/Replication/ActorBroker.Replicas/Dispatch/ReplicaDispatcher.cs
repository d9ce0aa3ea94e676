namespace ActorBroker.Replicas.Dispatch;

/// <summary>
/// The dispatcher of replicas. The thread that received what other nodes say, or a small request of a client, lets the replicas have
/// their turn when it has handed over all of it: a batch is written, or an acknowledgement counted, without another thread being woken.
/// </summary>
public static class ReplicaDispatcher
{
    public const string Id = "actorbroker-replica-dispatcher";

    /// <summary>HOCON of the dispatcher.</summary>
    public const string Configuration = """

        actorbroker-replica-dispatcher { type = Dispatcher, executor = "ActorBroker.Engine.NearbyExecutor, ActorBroker.Engine" }
        """;
}
