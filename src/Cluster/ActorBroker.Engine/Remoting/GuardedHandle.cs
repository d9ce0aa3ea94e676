using ActorBroker.Platform;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>A connection after its handshake. Keeps what arrives before Akka.NET listens, which is little.</summary>
internal sealed class GuardedHandle : AssociationHandle
{
    private const int MaxWaiting = 64;

    private readonly CountedLock gate = new();
    private readonly Lock splitGate = new();
    private readonly MessageFragments fragments = new();
    private readonly Queue<IHandleEvent> waiting = new();
    private readonly AssociationHandle below;
    private readonly ILoggingAdapter log;
    private readonly SystemMessageGuard guard;
    private readonly Func<string, AssociationHandle, PeerContact> register;
    private volatile IHandleEventListener? upstream;
    private volatile PeerContact? contact;
    private long? contactAtLastHeartbeat;

    /// <param name="register">Registers a connection under its peer's address.</param>
    public GuardedHandle(
        AssociationHandle below, SystemMessageOrders orders, Func<string, AssociationHandle, PeerContact> register, ILoggingAdapter log)
        : base(below.LocalAddress, below.RemoteAddress)
    {
        this.below = below;
        this.log = log;
        this.register = register;
        guard = new SystemMessageGuard(orders);
        _ = Listen();
    }

    public override bool Write(ByteString payload)
    {
        if (payload.Span.SequenceEqual(PulseFrame.Heartbeat) && TryAnswerLocally(payload))
        {
            return true;
        }

        contact?.OnSent(below);
        if (payload.Length <= MessageFragments.MaxUnsplitBytes)
        {
            return below.Write(payload);
        }

        // The transport rejects a write only when the connection is closed, so no partial message stays behind.
        lock (splitGate)
        {
            return MessageFragments.Split(payload.Memory).All(below.Write);
        }
    }

    [Obsolete("As the base's: state a reason.")]
    public override void Disassociate() => below.Disassociate("Akka.NET closed it", log);

    /// <summary>Takes an event from the transport, on its thread.</summary>
    public void Receive(IHandleEvent ev)
    {
        if (ev is not InboundPayload { Payload: var frame })
        {
            contact?.OnClosed(below);
            Deliver(ev);
            return;
        }

        var pulse = PulseFrame.TryDecode(frame.Span);
        contact?.OnReceived(below, pulse);
        if (pulse is not null)
        {
            return;
        }

        if (!MessageFragments.IsFragment(frame.Span))
        {
            Deliver(ev);
            contact ??= guard.Peer is { } peer ? register(peer, below) : null;
            return;
        }

        try
        {
            if (fragments.Add(frame.Span) is { } message)
            {
                Deliver(new InboundPayload(message));
            }
        }
        catch (InvalidDataException e)
        {
            CutOff(e.Message);
        }
    }

    /// <summary>While both nodes are in contact, each gives Akka.NET the heartbeats that the other would have sent.</summary>
    private bool TryAnswerLocally(ByteString heartbeat)
    {
        var previous = contactAtLastHeartbeat;
        contactAtLastHeartbeat = contact is { } current && current.Uses(below) ? current.GetLastContact() : null;
        if (contactAtLastHeartbeat > previous && upstream is { } listener)
        {
            listener.Notify(new InboundPayload(heartbeat));
            return true;
        }

        return false;
    }

    private void CutOff(string reason)
    {
        EngineTrace.PeerCutOff(new ActorLogger(log), RemoteAddress, reason);
        below.Disassociate(reason, log);
    }

    private void Deliver(IHandleEvent ev)
    {
        if (ev is InboundPayload { Payload: var payload } && guard.Refuse(payload.Span) is { } why)
        {
            CutOff(why);
            return;
        }

        if (upstream is { } listener)
        {
            listener.Notify(ev);
            return;
        }

        using (gate.Enter())
        {
            if (upstream is { } late)
            {
                late.Notify(ev);
            }
            else if (waiting.Count < MaxWaiting)
            {
                waiting.Enqueue(ev);
            }
            else
            {
                below.Disassociate("it sent more data than can be buffered before a listener is registered", log);
            }
        }
    }

    private async Task Listen()
    {
        var listener = await ReadHandlerSource.Task.ConfigureAwait(false);
        using (gate.Enter())
        {
            while (waiting.TryDequeue(out var ev))
            {
                listener.Notify(ev);
            }

            upstream = listener;
        }
    }
}
