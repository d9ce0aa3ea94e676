using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>A connection after its handshake. Keeps what arrives before Akka.NET listens, which is little.</summary>
internal sealed class GuardedHandle : AssociationHandle
{
    private const int MaxWaiting = 64;

    private readonly Lock gate = new();
    private readonly Lock splitGate = new();
    private readonly MessageFragments fragments = new();
    private readonly Queue<IHandleEvent> waiting = new();
    private readonly AssociationHandle below;
    private readonly ILoggingAdapter log;
    private readonly SystemMessageGuard guard;
    private volatile IHandleEventListener? upstream;

    public GuardedHandle(AssociationHandle below, SystemMessageOrders orders, ILoggingAdapter log)
        : base(below.LocalAddress, below.RemoteAddress)
    {
        this.below = below;
        this.log = log;
        guard = new SystemMessageGuard(orders);
        _ = Listen();
    }

    public override bool Write(ByteString payload)
    {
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
        if (ev is not InboundPayload { Payload: var frame } || !MessageFragments.IsFragment(frame.Span))
        {
            Deliver(ev);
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

        lock (gate)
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
        lock (gate)
        {
            while (waiting.TryDequeue(out var ev))
            {
                listener.Notify(ev);
            }

            upstream = listener;
        }
    }
}
