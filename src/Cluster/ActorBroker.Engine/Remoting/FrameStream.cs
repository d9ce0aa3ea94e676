using System.Threading.Channels;
using ActorBroker.Model;
using ActorBroker.Platform;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>The frames of a transport's connection as one stream of bytes, which TLS needs below it. Where there is no TLS they are passed on as they are.</summary>
internal sealed class FrameStream(AssociationHandle below) : SequentialStream, IHandleEventListener
{
    /// <summary>More than a TLS handshake has: who sends so much before the connection is open is cut off.</summary>
    private const int MostBytesBefore = 256 * 1024;

    private readonly CountedLock gate = new();
    private readonly Channel<ByteString> arrived = Channel.CreateUnbounded<ByteString>(new UnboundedChannelOptions { SingleReader = true });
    private ReadOnlyMemory<byte> current;
    private IHandleEventListener? plain;
    private bool isWhole;
    private int bytesBefore;

    /// <summary>Whether the other side has proved that it may send more than a little.</summary>
    public bool IsOpen { get; set; }

    /// <summary>How the connection ended.</summary>
    public Disassociated End { get; private set; } = new(DisassociateInfo.Unknown);

    /// <summary>Whether the other side has answered TLS with a refusal of <see cref="Handshake"/>.</summary>
    public bool IsRefused { get; private set; }

    /// <summary>Takes an event from the transport, on its thread.</summary>
    public void Notify(IHandleEvent ev)
    {
        using (gate.Enter())
        {
            if (plain is not null)
            {
                plain.Notify(ev);
            }
            else if (ev is Disassociated end)
            {
                End = end;
                arrived.Writer.TryComplete();
            }
            else if (ev is InboundPayload { Payload: var frame } && (IsOpen || (bytesBefore += frame.Length) <= MostBytesBefore))
            {
                arrived.Writer.TryWrite(frame);
            }
            else
            {
                arrived.Writer.TryComplete();
            }
        }
    }

    /// <summary>Waits for the first byte, and leaves it there; -1 at the end.</summary>
    public async ValueTask<int> PeekAsync(CancellationToken cancellation) => await FillAsync(cancellation).ConfigureAwait(false) ? current.Span[0] : -1;

    /// <summary>From now on frames go there as they came.</summary>
    public void PassOn(IHandleEventListener listener)
    {
        using (gate.Enter())
        {
            if (!current.IsEmpty)
            {
                listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(current)));
            }

            while (arrived.Reader.TryRead(out var frame))
            {
                listener.Notify(new InboundPayload(frame));
            }

            if (arrived.Reader.Completion.IsCompleted)
            {
                listener.Notify(End);
            }

            plain = listener;
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!await FillAsync(cancellationToken).ConfigureAwait(false))
        {
            return 0;
        }

        // Each frame begins where a record of TLS begins.
        if (isWhole && current.Span[0] == Handshake.RefusalMark)
        {
            IsRefused = true;
            return 0;
        }

        var count = Math.Min(buffer.Length, current.Length);
        current[..count].CopyTo(buffer);
        current = current[count..];
        isWhole = false;
        return count;
    }

    /// <exception cref="IOException">The connection has ended.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (!below.Write(ByteString.CopyFrom(buffer)))
        {
            throw new IOException("the connection is closed");
        }
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return default;
    }

    /// <returns>False at the end.</returns>
    private async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        while (current.IsEmpty)
        {
            if (!await arrived.Reader.WaitToReadAsync(cancellation).ConfigureAwait(false))
            {
                return false;
            }

            if (arrived.Reader.TryRead(out var frame))
            {
                (current, isWhole) = (frame.Memory, true);
            }
        }

        return true;
    }
}
