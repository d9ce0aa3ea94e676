using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Membership;

/// <summary>
/// Which nodes of this process do not serve yet. Such a node is patient with the others (<see cref="PromptFailureDetector"/>): it has no clients that wait, and when a whole cluster starts,
/// the controller's node runs most of its code for the first time, and stalls.
/// </summary>
public static class OwnStart
{
    /// <summary>By their event streams, which are all that a failure detector is told of its actor system.</summary>
    private static readonly ConditionalWeakTable<EventStream, object?> Starting = [];

    /// <summary>The node of an actor system has begun to start.</summary>
    public static void Begin(ActorSystem system) => Starting.TryAdd(system.EventStream, null);

    /// <summary>It serves from now on.</summary>
    public static void End(ActorSystem system) => Starting.Remove(system.EventStream);

    internal static bool IsUnderWay(EventStream events) => Starting.TryGetValue(events, out _);
}
