using System.Buffers.Binary;

namespace ActorBroker.Client;

/// <summary>Cuts the bytes of a connection into frames, without I/O: who receives asks for <see cref="Free"/>, and says how much came. Small frames come from a buffer, large ones are received in place. Used by one thread at a time.</summary>
internal sealed class AnswerReader(int maxBytes)
{
    private readonly byte[] buffer = new byte[32 * 1024];
    private int from;
    private int to;

    /// <summary>The frame that is there in part, and how much of it.</summary>
    private byte[]? partial;
    private int got;
    private int length;

    /// <summary>Gets or sets the source of frame arrays, which may be longer than requested; null to allocate them.</summary>
    public Func<int, byte[]>? Allocate { get; set; }

    /// <summary>Whether a frame has begun.</summary>
    public bool HasPartialFrame => partial is not null || to > from;

    /// <summary>Where to receive.</summary>
    public Memory<byte> Free => partial is null ? buffer.AsMemory(to) : partial.AsMemory(got, length - got);

    /// <summary>Says that so many bytes were received into <see cref="Free"/>.</summary>
    public void Advance(int bytes)
    {
        if (partial is null)
        {
            to += bytes;
        }
        else
        {
            got += bytes;
        }
    }

    /// <summary>The next frame that has come whole, without its size, in an array of its own.</summary>
    /// <exception cref="IOException">A size is impossible.</exception>
    public bool TryRead(out byte[] frame)
    {
        frame = [];
        if (partial is null && !TryBegin())
        {
            return false;
        }

        if (got < length)
        {
            return false;
        }

        (frame, partial) = (partial!, null);
        return true;
    }

    private bool TryBegin()
    {
        if (to - from < sizeof(int))
        {
            buffer.AsSpan(from, to - from).CopyTo(buffer);
            (from, to) = (0, to - from);
            return false;
        }

        var size = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(from));
        if (size < sizeof(int) || size > maxBytes)
        {
            throw new IOException($"the peer announced a frame of {size} bytes");
        }

        from += sizeof(int);
        partial = Allocate?.Invoke(size) ?? GC.AllocateUninitializedArray<byte>(size);
        length = size;
        got = Math.Min(size, to - from);
        buffer.AsSpan(from, got).CopyTo(partial);
        from += got;
        return true;
    }
}
