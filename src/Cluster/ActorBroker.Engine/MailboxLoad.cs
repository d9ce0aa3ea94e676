using Akka.Actor;

namespace ActorBroker.Engine;

/// <summary>How much waits for a part of the node, with all actors below it.</summary>
/// <param name="Part">The name of the actor that supervises the others.</param>
/// <param name="Waiting">Messages in all their mailboxes.</param>
/// <param name="Longest">Messages in the fullest.</param>
public readonly record struct MailboxLoad(string Part, int Actors, int Waiting, int Longest)
{
    private const string Replicas = "replicas";

    /// <summary>Looks into all mailboxes below <paramref name="node"/>, and into those of the replicas of a cluster. Any thread; numbers of a moment, each of its own.</summary>
    public static IReadOnlyList<MailboxLoad> Of(ActorSystem system, IActorRef node)
    {
        var loads = ChildrenOf(node).Select(static part => Add(new MailboxLoad(part.Path.Name, 0, 0, 0), part)).ToDictionary(static load => load.Part);
        if (ChildrenOf(((ExtendedActorSystem)system).SystemGuardian).FirstOrDefault(static child => child.Path.Name == "sharding") is { } sharding)
        {
            loads[Replicas] = Add(loads.GetValueOrDefault(Replicas, new MailboxLoad(Replicas, 0, 0, 0)), sharding);
        }

        return [.. loads.Values];
    }

    private static MailboxLoad Add(MailboxLoad load, IActorRef actor)
    {
        var waiting = actor is ActorRefWithCell { Underlying: { } cell } ? cell.NumberOfMessages : 0;
        load = load with { Actors = load.Actors + 1, Waiting = load.Waiting + waiting, Longest = Math.Max(load.Longest, waiting) };
        foreach (var child in ChildrenOf(actor))
        {
            load = Add(load, child);
        }

        return load;
    }

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef parent) => parent is ActorRefWithCell local ? local.Children : [];
}
