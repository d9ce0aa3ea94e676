namespace ActorBroker.Services.Runtime;

/// <summary>Creates the actors of services. A node uses Akka.NET, and a simulation its seeded scheduler.</summary>
internal interface IActorHost
{
    /// <summary>Starts an actor, which runs until its mailbox is stopped. Any thread may call it.</summary>
    /// <param name="name">The name in the actor tree. It need not be unique.</param>
    /// <param name="endTurn">Runs after the items that were waiting together.</param>
    /// <param name="fail">Discards the actor's state after an exception. The restarted actor continues with the next item.</param>
    SerialMailbox Spawn(string name, Action endTurn, Action<Exception> fail);

    /// <summary>Creates a mailbox whose turns run in another actor, so that it can call that actor directly. It fails separately.</summary>
    SerialMailbox Nest(SerialMailbox host, Action endTurn, Action<Exception> fail) => new ConnectionMailbox(endTurn, fail) { Host = host };
}
