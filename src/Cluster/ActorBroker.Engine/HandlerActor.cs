using Akka.Actor;

namespace ActorBroker.Engine;

/// <summary>
/// An actor that says in its constructor what it does with which message; the first handler that fits has it. Akka.NET's <see cref="ReceiveActor"/> makes code of the handlers when the first actor of a type starts:
/// milliseconds and memory for each type, of which a node has one actor.
/// </summary>
public abstract class HandlerActor : UntypedActor
{
    private readonly MessageHandlers handlers = new();

    protected sealed override void OnReceive(object message)
    {
        if (!handlers.TryHandle(message))
        {
            Unhandled(message);
        }
    }

    protected void Receive<T>(Action<T> handler) => handlers.Add(handler);
}
