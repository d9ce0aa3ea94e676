using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorBroker.Membership;

/// <summary>
/// A message queue in which newer gossip replaces queued gossip. Members send most of their gossip to a node that has
/// not seen the latest version, so a slow node that processes all of it falls ever further behind and delays failover.
/// </summary>
internal sealed class GossipQueue(GossipPacing pacing) : IMessageQueue, IUnboundedMessageQueueSemantics
{
    private readonly Lock gate = new();
    private readonly LinkedList<Envelope> messages = [];
    private readonly Dictionary<object, LinkedListNode<Envelope>> gossipBySender = [];

    public bool HasMessages => Count > 0;

    public int Count
    {
        get
        {
            lock (gate)
            {
                return messages.Count;
            }
        }
    }

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (PublishedGossip(envelope) is { } gossip)
        {
            pacing.Observe(gossip);
        }
        else if (!pacing.IsNeeded(envelope.Message))
        {
            return;
        }

        lock (gate)
        {
            if (ClusterInternals.From.Read(envelope.Message) is { } sender)
            {
                // Gossip carries the sender's whole state, and the protocol tolerates its loss.
                if (gossipBySender.TryGetValue(sender, out var queued))
                {
                    queued.Value = envelope;
                }
                else
                {
                    gossipBySender[sender] = messages.AddLast(envelope);
                }
            }
            else if (messages.Last is { } last && PublishedVersion(envelope)?.Equals(PublishedVersion(last.Value)) == true)
            {
                // States of one version differ only in who has seen them, so no member or reachability event is lost.
                last.Value = envelope;
            }
            else
            {
                messages.AddLast(envelope);
            }
        }
    }

    public bool TryDequeue(out Envelope envelope)
    {
        lock (gate)
        {
            if (messages.First is not { } first)
            {
                envelope = default;
                return false;
            }

            envelope = first.Value;
            messages.RemoveFirst();
            if (ClusterInternals.From.Read(envelope.Message) is { } sender)
            {
                gossipBySender.Remove(sender);
            }

            return true;
        }
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }

    private static object? PublishedGossip(Envelope envelope) =>
        ClusterInternals.LatestGossip.Read(ClusterInternals.NewState.Read(envelope.Message));

    private static object? PublishedVersion(Envelope envelope) => ClusterInternals.Version.Read(PublishedGossip(envelope));
}
