using System.Buffers;
using System.Buffers.Binary;
using System.Net.Security;
using ActorBroker.Platform;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Engine.Remoting;

/// <summary>An encrypted connection. Each frame, after its length, is encrypted; what comes of it travels in frames of the transport below.</summary>
internal sealed class EncryptedHandle : AssociationHandle
{
    private const int LengthBytes = sizeof(int);

    private readonly CountedLock gate = new();
    private readonly AssociationHandle below;
    private readonly FrameStream frames;
    private readonly SslStream stream;
    private readonly long maxFrameBytes;
    private readonly ILoggingAdapter log;

    /// <param name="stream">Open already, over <paramref name="frames"/>.</param>
    public EncryptedHandle(AssociationHandle below, FrameStream frames, SslStream stream, long maxFrameBytes, ILoggingAdapter log)
        : base(below.LocalAddress, below.RemoteAddress)
    {
        (this.below, this.frames, this.stream, this.maxFrameBytes, this.log) = (below, frames, stream, maxFrameBytes, log);
        _ = ReceiveAsync();
    }

    /// <summary>Any thread: Akka.NET's heartbeats and its messages come from different actors.</summary>
    public override bool Write(ByteString payload)
    {
        var length = LengthBytes + payload.Length;
        var bytes = ArrayPool<byte>.Shared.Rent(length);
        BinaryPrimitives.WriteInt32LittleEndian(bytes, payload.Length);
        payload.Span.CopyTo(bytes.AsSpan(LengthBytes));
        try
        {
            using (gate.Enter())
            {
                stream.Write(bytes, 0, length);
            }

            return true;
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            // What was encrypted and not sent is missing for the other side: nothing after it would be understood.
            below.Disassociate(error.GetBaseException().Message, log);
            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    [Obsolete("As the base's: state a reason.")]
    public override void Disassociate() => below.Disassociate("Akka.NET closed it", log);

    private async Task ReceiveAsync()
    {
        var listener = await ReadHandlerSource.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            var head = new byte[LengthBytes];
            while (true)
            {
                await stream.ReadExactlyAsync(head).ConfigureAwait(false);
                var length = BinaryPrimitives.ReadInt32LittleEndian(head);
                if (length < 0 || length > maxFrameBytes)
                {
                    throw new InvalidDataException($"a frame of {length} bytes; at most {maxFrameBytes} are allowed");
                }

                var frame = new byte[length];
                await stream.ReadExactlyAsync(frame).ConfigureAwait(false);
                listener.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame)));
            }
        }
        catch (EndOfStreamException)
        {
            // As every connection ends.
        }
        catch (Exception error)
        {
            below.Disassociate(error.GetBaseException().Message, log);
        }

        listener.Notify(frames.End);
        using (gate.Enter())
        {
            stream.Dispose();
        }
    }
}
