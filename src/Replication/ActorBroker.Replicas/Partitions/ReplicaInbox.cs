using System.Runtime.InteropServices;
using ActorBroker.Platform;
using Akka.Actor;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Beside the replica's mailbox: what has to be answered or given back whatever becomes of the replica. That is appends, messages of other replicas with their buffers, and
/// <c>ReplicaQuestion</c>s. It is open while the replica serves; who closes it gets what was not taken, so that nothing is left to dead letters. Any thread.
/// </summary>
internal sealed class ReplicaInbox
{
    private readonly CountedLock gate = new();
    private List<object> arrived = [];
    private List<object> taken = [];
    private IActorRef? replica;

    /// <summary>To the replica: something has arrived. Said once for all that arrives until it is taken.</summary>
    public sealed record Filled
    {
        public static Filled Instance { get; } = new();
    }

    /// <returns>False when it is closed: the message stays the caller's.</returns>
    public bool TryAdd(object message)
    {
        IActorRef? woken;
        using (gate.Enter())
        {
            if (replica is null)
            {
                return false;
            }

            arrived.Add(message);
            woken = arrived.Count == 1 ? replica : null;
        }

        woken?.Tell(Filled.Instance, ActorRefs.NoSender);
        return true;
    }

    public void Open(IActorRef replica)
    {
        using (gate.Enter())
        {
            this.replica = replica;
        }
    }

    /// <summary>
    /// Returns the messages that have arrived, in order, up to the first request that may wait for a sync. Later messages stay within
    /// reach of <see cref="TakeProduces"/>, and cause another <see cref="Filled"/>. The replica clears the list before the next call.
    /// </summary>
    public List<object> TakeAll()
    {
        IActorRef? woken = null;
        using (gate.Enter())
        {
            (arrived, taken) = (taken, arrived);
            var count = taken.FindIndex(static message => message is IReplicaQuestion and not AnnounceTransaction) + 1;
            if (count > 0 && count < taken.Count)
            {
                arrived.AddRange(CollectionsMarshal.AsSpan(taken)[count..]);
                taken.RemoveRange(count, taken.Count - count);
                woken = replica;
            }
        }

        woken?.Tell(Filled.Instance, ActorRefs.NoSender);
        return taken;
    }

    /// <summary>Removes and returns the messages that produce requests wait for. The caller must complete them.</summary>
    public List<object> TakeProduces()
    {
        using (gate.Enter())
        {
            var produces = arrived.FindAll(IsOfProduce);
            arrived.RemoveAll(IsOfProduce);
            return produces;
        }

        static bool IsOfProduce(object message) => message is Append or AnnounceTransaction;
    }

    /// <summary>Takes nothing more.</summary>
    /// <returns>What had arrived and is not taken: now the caller's.</returns>
    public List<object> Close()
    {
        using (gate.Enter())
        {
            replica = null;
            (var left, arrived) = (arrived, []);
            return left;
        }
    }
}
