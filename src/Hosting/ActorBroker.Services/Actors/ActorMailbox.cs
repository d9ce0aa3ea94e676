using ActorBroker.Engine;
using Akka.Actor;

namespace ActorBroker.Services.Actors;

/// <summary>Sends each item as a message to an Akka.NET actor.</summary>
internal sealed class ActorMailbox : SerialMailbox
{
    private static readonly Action NoWork = static () => { };
    private static readonly TurnEnd EndOfTurn = new();

    private readonly IActorRef actor;
    private readonly Action endTurn;
    private readonly Action<Exception> fail;

    public ActorMailbox(ActorSystem system, string name, Action endTurn, Action<Exception> fail)
    {
        this.endTurn = endTurn;
        this.fail = fail;
        actor = system.ActorOf(ActorProps.Of(() => new ServiceActor(this)), name);
    }

    public override void Post(Action? item = null) => actor.Tell(item ?? NoWork, ActorRefs.NoSender);

    public override void Dispatch(Action item) => CallerExecutor.TellAndRun(actor, item);

    public override void Stop() => actor.Tell(PoisonPill.Instance, ActorRefs.NoSender);

    private void Run(Action item)
    {
        var outer = Current;
        SetSynchronizationContext(ResumesAwaits ? this : null);
        try
        {
            item();
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }

    private sealed record TurnEnd;

    /// <summary>The first item of a turn queues the turn's end, which therefore follows the items that are waiting.</summary>
    private sealed class ServiceActor(ActorMailbox mailbox) : UntypedActor
    {
        private bool isInTurn;

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case Action item:
                    BeginTurn();
                    mailbox.Run(item);
                    break;
                case TurnEnd:
                    isInTurn = false;
                    mailbox.Run(mailbox.endTurn);
                    break;
                default:
                    Unhandled(message);
                    break;
            }
        }

        protected override void PreRestart(Exception reason, object message) => mailbox.Run(() => mailbox.fail(reason));

        private void BeginTurn()
        {
            if (!isInTurn)
            {
                isInTurn = true;
                Self.Tell(EndOfTurn, ActorRefs.NoSender);
            }
        }
    }
}
