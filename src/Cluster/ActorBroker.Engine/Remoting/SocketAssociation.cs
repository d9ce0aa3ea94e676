using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.Versioning;
using ActorBroker.Network;
using ActorBroker.Platform;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>A connection of <see cref="ControlTransport"/>. A frame is a little-endian 32-bit length and its payload.</summary>
/// <remarks>The writer's thread sends, and the thread that polls the socket delivers. Only the read loop notifies the listener.</remarks>
[SupportedOSPlatform("linux")]
internal sealed class SocketAssociation(Socket socket, Address local, Address remote, int maxFrameBytes, Action<SocketAssociation> onClosed)
    : AssociationHandle(local, remote), IThreadPoolWorkItem
{
    private const int IdleBufferBytes = 16 << 10;

    private readonly CountedLock gate = new();
    private readonly SocketReadiness readiness = new(socket);

    /// <summary>What the kernel has not accepted yet. Akka.Remote's failure detector closes a connection that stays stalled.</summary>
    private readonly Queue<ReadOnlyMemory<byte>> unsent = [];
    private IHandleEventListener? listener;
    private DisassociateInfo? closeReason;
    private byte[] input = [];
    private int inputLength;

    public async Task StartAsync()
    {
        listener = await ReadHandlerSource.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        input = new byte[IdleBufferBytes];
        OnReadable();
    }

    public override bool Write(ByteString payload)
    {
        var frame = GC.AllocateUninitializedArray<byte>(sizeof(int) + payload.Length);
        BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
        payload.CopyTo(frame, sizeof(int));
        using (gate.Enter())
        {
            if (closeReason is not null)
            {
                return false;
            }

            // After an error nothing is sent, and the background send closes the connection.
            var sent = unsent.Count == 0 ? socket.Send(frame, SocketFlags.None, out _) : 0;
            if (sent < frame.Length)
            {
                unsent.Enqueue(frame.AsMemory(sent));
                _ = unsent.Count == 1 ? Task.Run(SendRestAsync) : null;
            }

            return true;
        }
    }

    [Obsolete("Use the overload with a reason.")]
    public override void Disassociate() => Close(DisassociateInfo.Unknown);

    public void Close(DisassociateInfo reason)
    {
        using (gate.Enter())
        {
            if (closeReason is not null)
            {
                return;
            }

            closeReason = reason;
        }

        readiness.End();
        try
        {
            // Disposing a socket during a read would reset it, and the peer would lose the last frames.
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // The peer has already reset the connection.
        }

        socket.Dispose();
        onClosed(this);
    }

    /// <summary>Reads once. It polls the socket again before the actors run, so that a slow one delays no further frame.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            var count = socket.Receive(input.AsSpan(inputLength), SocketFlags.None, out var error);
            if (count > 0 || error == SocketError.WouldBlock)
            {
                Deliver(input.AsSpan(0, inputLength + count));
#pragma warning disable CA2012 // It has no result, and is awaited once.
                readiness.WaitAsync().ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(OnReadable);
#pragma warning restore CA2012
                return;
            }

            Close(error == SocketError.ConnectionReset ? DisassociateInfo.Shutdown : DisassociateInfo.Unknown);
        }
        catch (Exception)
        {
            // An invalid frame or a failing listener must cost only this connection.
            Close(DisassociateInfo.Unknown);
        }

        listener!.Notify(new Disassociated(closeReason!.Value));
    }

    private void OnReadable() => WorkChain.Cluster.Run(this);

    private void Deliver(ReadOnlySpan<byte> rest)
    {
        while (BinaryPrimitives.TryReadUInt32LittleEndian(rest, out var length))
        {
            var end = length <= maxFrameBytes ? sizeof(int) + (int)length : throw new InvalidDataException("The frame is too large.");
            if (end > rest.Length)
            {
                break;
            }

            if (length > 0)
            {
                listener!.Notify(new InboundPayload(ByteString.CopyFrom(rest[sizeof(int)..end])));
            }

            rest = rest[end..];
        }

        // The buffer grows with the bytes that arrive, and not with the length that a frame claims.
        input = rest.Length == input.Length ? new byte[Math.Min(2 * input.Length, sizeof(int) + maxFrameBytes)]
            : rest.IsEmpty && input.Length > IdleBufferBytes ? new byte[IdleBufferBytes]
            : input;
        rest.CopyTo(input);
        inputLength = rest.Length;
    }

    private async Task SendRestAsync()
    {
        try
        {
            for (var next = Advance(isSent: false); !next.IsEmpty; next = next.IsEmpty ? Advance(isSent: true) : next)
            {
                var sent = await socket.SendAsync(next).ConfigureAwait(false);
                next = next[sent..];
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            Close(DisassociateInfo.Unknown);
        }
    }

    /// <summary>Returns the bytes to send next. They stay in the queue meanwhile, so that no write overtakes them.</summary>
    private ReadOnlyMemory<byte> Advance(bool isSent)
    {
        using (gate.Enter())
        {
            if (isSent)
            {
                unsent.Dequeue();
            }

            return unsent.TryPeek(out var next) ? next : default;
        }
    }
}
