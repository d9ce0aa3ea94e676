using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace ActorBroker.Testing.Seeded;

/// <summary>One direction of a connection: what one end writes is cut into whole frames, which the other end reads when somebody delivers them.</summary>
/// <param name="written">Called for each frame, with its size in front; and with null when the writer ends.</param>
internal sealed class FramePipe(Action<byte[]?> written)
{
    private readonly Pipe arrived = new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
    private readonly ArrayBufferWriter<byte> partial = new();
    private readonly Lock gate = new();
    private bool isEnded;
    private bool isDelivered;

    /// <summary>Reads what was delivered.</summary>
    public PipeReader Reader => arrived.Reader;

    /// <exception cref="IOException">The connection has ended.</exception>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        lock (gate)
        {
            if (isEnded)
            {
                throw new IOException("the connection is closed");
            }

            partial.Write(bytes);
            while (partial.WrittenCount >= sizeof(int) && BinaryPrimitives.ReadInt32BigEndian(partial.WrittenSpan) + sizeof(int) is var size && partial.WrittenCount >= size)
            {
                var rest = partial.WrittenSpan[size..].ToArray();
                written(partial.WrittenSpan[..size].ToArray());
                partial.ResetWrittenCount();
                partial.Write(rest);
            }
        }
    }

    /// <summary>The writer has nothing more to say.</summary>
    public void EndWriting()
    {
        lock (gate)
        {
            if (!isEnded)
            {
                isEnded = true;
                written(null);
            }
        }
    }

    /// <summary>Lets the reader have a frame; null for the end.</summary>
    public void Deliver(byte[]? frame)
    {
        lock (arrived)
        {
            if (isDelivered)
            {
                return;
            }

            if (frame is null)
            {
                isDelivered = true;
                arrived.Writer.Complete();
                return;
            }

            arrived.Writer.Write(frame);
            _ = arrived.Writer.FlushAsync().AsTask(); // done at once, since nothing limits what waits here
        }
    }
}
