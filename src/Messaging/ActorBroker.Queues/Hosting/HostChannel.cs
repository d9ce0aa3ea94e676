using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hosting;

/// <summary>A queue's end of a channel from a node. Only <see cref="Send"/> may be called outside the queue's mailbox.</summary>
internal sealed class HostChannel(IPeerPort client, Action<HostChannel, PeerMessage> receive) : IPeerPort
{
    private Dictionary<long, Func<PeerReply, PeerReply>>? amendments;

    public bool IsEnded { get; set; }

    public void Send(PeerMessage message) => receive(this, message);

    public void Notify(PeerMessage message) => (IsEnded ? null : client)?.Send(message);

    /// <summary>Registers a change to the reply that a request will get.</summary>
    public void AmendReply(PeerMessage request, Func<PeerReply, PeerReply> amend) => (amendments ??= [])[request.Id] = amend;

    public void Reply(PeerMessage request, PeerReply reply)
    {
        if (amendments is not null && amendments.Remove(request.Id, out var amend))
        {
            reply = amend(reply);
        }

        if (request.Id != 0)
        {
            Notify(reply with { Id = request.Id });
        }
    }
}
