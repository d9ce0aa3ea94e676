using ActorBroker.Engine;
using ActorBroker.Engine.Remoting;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Services.Actors;

/// <summary>The actor system of a node's queues and sessions. It starts with the first actor. This class is thread-safe.</summary>
/// <remarks>A node replaces its own actor system when it rejoins the cluster, which queues and connections must survive.</remarks>
internal sealed class ServiceActors : IActorHost, IAsyncDisposable
{
    /// <summary>The guardian restarts a failed actor without a limit, and the actor's owner logs the failure.</summary>
    private const string Hocon = """
        akka {
          loggers = []
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          coordinated-shutdown.run-by-actor-system-terminate = off
          actor.unstarted-push-timeout = infinite
          actor.default-dispatcher {
            executor = "ActorBroker.Services.Actors.CallerExecutor, ActorBroker.Services"
            throughput = 10000
            throughput-deadline-time = 2ms
          }
        }
        """;

    private readonly Lock gate = new();
    private volatile ActorSystem? system;
    private long spawned;
    private bool isDisposed;

    public SerialMailbox Spawn(string name, Action endTurn, Action<Exception> fail)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            system ??= ActorSystem.Create("services", ConfigurationFactory.ParseString(
                string.Join('\n', Hocon, HeapScheduler.Hocon, RingMailbox.Hocon, RemotingHocon.Alone)));

            // An actor can start before its predecessor has stopped, and a client's name for it must not break the tree's lines.
            var printable = string.Concat(name.Select(static letter => char.IsControl(letter) ? ' ' : letter));
            return new ActorMailbox(system, Uri.EscapeDataString($"{printable}@{++spawned}"), endTurn, fail);
        }
    }

    /// <summary>Returns the actors as a tree; empty if none has started.</summary>
    public string Describe() => system is { } started ? $"/{started.Name}{ActorTree.Print(started)}" : "";

    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            isDisposed = true;
            return new(system?.Terminate() ?? Task.CompletedTask);
        }
    }
}
