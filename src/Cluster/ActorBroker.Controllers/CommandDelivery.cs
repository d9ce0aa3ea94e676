using ActorBroker.Metadata;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Controllers;

/// <summary>
/// A command on its way from the supervisor to its controller. If the controller stops before taking it, the next one gets it.
/// Dead letters cannot replace this: Akka.NET drops a message that is enqueued while the mailbox is being closed.
/// </summary>
internal sealed class CommandDelivery(ControllerCommand command, IActorRef sender)
    : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    private volatile bool isTaken;

    public ControllerCommand Command => command;

    public IActorRef Sender => sender;

    public bool IsTaken => isTaken;

    public ControllerCommand Take()
    {
        isTaken = true;
        return command;
    }
}
