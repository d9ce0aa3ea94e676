using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Testing.Remoting;

/// <summary>One end of a connection between two actor systems. What comes before somebody listens, or while the way is cut, is kept.</summary>
internal sealed class MemoryHandle : AssociationHandle
{
    private readonly Lock gate = new();
    private readonly Queue<IHandleEvent> kept = new();
    private readonly Func<bool> isOpen;
    private IHandleEventListener? listener;
    private int isEnded;

    /// <param name="isOpen">Whether this end may hear the other now.</param>
    public MemoryHandle(Address localAddress, Address remoteAddress, Func<bool> isOpen)
        : base(localAddress, remoteAddress)
    {
        this.isOpen = isOpen;
        _ = ReadHandlerSource.Task.ContinueWith(reader => Begin(reader.Result), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously | TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }

    /// <summary>The other end.</summary>
    public MemoryHandle Other { get; set; } = null!;

    /// <summary>Called when this end knows that the connection has ended.</summary>
    public Action Ended { get; set; } = static () => { };

    public override bool Write(ByteString payload)
    {
        if (Volatile.Read(ref isEnded) != 0)
        {
            return false;
        }

        Other.Receive(new InboundPayload(payload));
        return true;
    }

    [Obsolete("Akka.NET calls it for its overload with a reason.")]
    public override void Disassociate() => End();

    /// <summary>Ends the connection for both sides; the other one hears of it when the way is open.</summary>
    public void End()
    {
        var end = new Disassociated(DisassociateInfo.Unknown);
        if (Interlocked.Exchange(ref isEnded, 1) == 0)
        {
            lock (gate)
            {
                kept.Clear();
                if (listener is null)
                {
                    kept.Enqueue(end);
                }
                else
                {
                    listener.Notify(end);
                }
            }

            Ended();
        }

        if (Interlocked.Exchange(ref Other.isEnded, 1) == 0)
        {
            Other.Receive(end);
        }
    }

    /// <summary>The way may be open again.</summary>
    public void HearWhatWasKept()
    {
        lock (gate)
        {
            HearAll();
        }
    }

    private void Receive(IHandleEvent received)
    {
        lock (gate)
        {
            kept.Enqueue(received);
            HearAll();
        }
    }

    private void Begin(IHandleEventListener reader)
    {
        lock (gate)
        {
            listener = reader;
            HearAll();
        }
    }

    private void HearAll()
    {
        while (listener is not null && kept.Count > 0 && isOpen())
        {
            var heard = kept.Dequeue();
            listener.Notify(heard);
            if (heard is Disassociated)
            {
                Ended();
            }
        }
    }
}
