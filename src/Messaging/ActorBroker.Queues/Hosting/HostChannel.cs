using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hosting;

/// <summary>A queue's end of a channel from a node. Only <see cref="Send"/> may be called outside the queue's mailbox.</summary>
internal sealed class HostChannel(IPeerPort client, Action<HostChannel, PeerMessage> receive) : IPeerPort
{
    private Dictionary<long, Func<PeerReply, PeerReply>>? amendments;

    public bool IsEnded { get; set; }

    /// <summary>Gets whether the channel has failed, so that its client may come back on another one.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Gets or sets whether the client has opened a later channel, whose claim includes everything sent on this one.</summary>
    public bool IsSuperseded { get; set; }

    /// <summary>Gets or sets the client. One that sends no claim has a random id, and the node -1.</summary>
    public (Guid Id, int Node, long Attempt) Client { get; set; } = (Guid.NewGuid(), -1, 0);

    /// <summary>Gets or sets the lock tokens whose settlements were stored before the client repeated them.</summary>
    public HashSet<Guid>? SettledTokens { get; set; }

    public void Send(PeerMessage message)
    {
        if (message is ChannelEnded { IsLost: true })
        {
            IsLost = true;
        }

        receive(this, message);
    }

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
