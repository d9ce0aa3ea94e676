using ActorBroker.Network;
using System.Buffers.Binary;

namespace ActorBroker.Server.Network;

/// <summary>A size field that no request can have: the reason for closing the connection.</summary>
public sealed class FrameException(string reason) : Exception(reason);

/// <summary>
/// Cuts received bytes into frames (int32 size, then that many bytes) without I/O. Small frames stay where they were received,
/// several in one buffer; a frame larger than the smallest buffer gets its own, into which the rest of it is received directly. No more
/// than the bytes before that point are ever copied. A frame takes memory as it arrives, not as it is announced. Used by one thread at a time.
/// </summary>
internal sealed class FrameReader(BufferPool pool, int maxFrameBytes)
{
    /// <summary>Api key, version, correlation id: the shortest request header.</summary>
    public const int MinFrameBytes = 8;

    private const int SizeBytes = sizeof(int);

    /// <summary>Record type and major version: the first two bytes of a client that speaks TLS, which are the size of a request that nobody sends.</summary>
    private const int TlsHandshakeBeginning = 0x1603;

    /// <summary>The shortest and the longest frame that may come next; anybody may change it between frames.</summary>
    public (int Min, int Max) Limits { get; set; } = (MinFrameBytes, maxFrameBytes);

    /// <summary>A large frame takes memory for twice what is there of it, and at least for so much.</summary>
    private const int LeastAdvanceBytes = 64 * 1024;

    /// <summary>So much of a frame is kept outside the pool while its client is silent.</summary>
    private const int LargestBeginningBytes = 1024;

    /// <summary>With less room than this at the end of a shared buffer, the next bytes go to a new one.</summary>
    private readonly int leastUsefulRoom = Math.Min(4096, pool.SmallestBytes / 4);

    private PooledBuffer? buffer;
    private byte[]? beginning;
    private int start;
    private int end;

    /// <summary>The size of the frame at <see cref="start"/>, with its size field; 0 while that is not there.</summary>
    private int frameBytes;

    /// <summary>Whether a frame is there in part.</summary>
    public bool HasPartialFrame => end > start;

    /// <summary>Bytes of the frame that is there in part.</summary>
    public int PartialBytes => end - start;

    /// <summary>Where to receive; valid after <see cref="PrepareAsync"/>.</summary>
    public Memory<byte> Free
    {
        get
        {
            var limit = frameBytes > pool.SmallestBytes ? Math.Min(start + frameBytes, buffer!.Counted) : buffer!.Counted;
            return buffer.Memory[end..limit];
        }
    }

    /// <summary>Says that so many bytes were received into <see cref="Free"/>.</summary>
    public void Advance(int bytes) => end += bytes;

    /// <summary>The next whole frame; the caller releases it.</summary>
    /// <exception cref="FrameException">The size is negative, too small for a header, or above the limit.</exception>
    public bool TryRead(out Frame frame)
    {
        frame = default;
        var available = end - start;
        if (frameBytes == 0)
        {
            if (available < SizeBytes)
            {
                return false;
            }

            frameBytes = SizeBytes + CheckedSize(BinaryPrimitives.ReadInt32BigEndian(buffer!.GetSpan()[start..]));
        }

        if (available < frameBytes)
        {
            return false;
        }

        buffer!.Retain();
        frame = new Frame(buffer, start + SizeBytes, frameBytes - SizeBytes);
        start += frameBytes;
        frameBytes = 0;
        return true;
    }

    /// <summary>Makes room for receiving; waits while the pool's limit is reached.</summary>
    public ValueTask PrepareAsync()
    {
        if (this.buffer is { } buffer)
        {
            if (start == end && buffer.IsExclusive)
            {
                start = end = 0;
            }

            if (frameBytes > pool.SmallestBytes)
            {
                return buffer.Capacity - start < frameBytes ? MoveAsync()
                    : end < buffer.Counted ? default
                    : ExtendAsync(buffer);
            }

            var wanted = frameBytes > 0 ? frameBytes : leastUsefulRoom;
            if (buffer.Counted - start >= wanted && end < buffer.Counted)
            {
                return default;
            }

            if (start < end)
            {
                Compact(buffer);
                return default;
            }

            this.buffer = null;
            buffer.Release();
        }

        return MoveAsync();
    }

    /// <summary>Gives back the memory when nothing is in it, so that a waiting connection holds none.</summary>
    public void ReleaseIfEmpty()
    {
        if (start == end)
        {
            TryRest();
        }
    }

    /// <summary>Gives back the memory also when the beginning of a frame is in it, after <see cref="TryRead"/> found no whole one. False when there is more than that.</summary>
    public bool TryRest()
    {
        if (this.buffer is not { } buffer)
        {
            return true;
        }

        var count = end - start;
        if (count > LargestBeginningBytes)
        {
            return false;
        }

        if (count > 0)
        {
            beginning ??= new byte[LargestBeginningBytes];
            buffer.GetSpan()[start..end].CopyTo(beginning);
        }

        this.buffer = null;
        (start, end) = (0, count);
        buffer.Release();
        return true;
    }

    /// <summary>Gives back the memory and forgets what was received.</summary>
    public void Release()
    {
        start = end = 0;
        frameBytes = 0;
        var buffer = this.buffer;
        this.buffer = null;
        buffer?.Release();
    }

    private int CheckedSize(int size)
    {
        if (size < 0)
        {
            throw new FrameException($"the request declares a size of {size} bytes");
        }

        if (size < Limits.Min)
        {
            throw new FrameException($"a request of {size} bytes is too short for its header");
        }

        return size <= Math.Min(Limits.Max, Array.MaxLength - SizeBytes) ? size
            : (size >> 16) == TlsHandshakeBeginning
                ? throw new FrameException("the client uses TLS on a listener without TLS (check the client's security.protocol)")
            : throw new FrameException(Limits.Max < maxFrameBytes
                ? $"a request of {size} bytes is larger than sasl.server.max.receive.size allows before the client has authenticated "
                    + $"({Limits.Max})"
                : $"a request of {size} bytes is larger than socket.request.max.bytes allows ({maxFrameBytes})");
    }

    private void Compact(PooledBuffer buffer)
    {
        var partial = buffer.GetSpan()[start..end];
        if (buffer.IsExclusive)
        {
            partial.CopyTo(buffer.GetSpan());
        }
        else
        {
            var fresh = pool.RentSmallest();
            partial.CopyTo(fresh.GetSpan());
            buffer.Release();
            this.buffer = fresh;
        }

        end -= start;
        start = 0;
    }

    /// <summary>Goes on in a new buffer that has room for the frame.</summary>
    private ValueTask MoveAsync()
    {
        var renting = frameBytes > pool.SmallestBytes ? pool.RentAsync(frameBytes, AdvanceFor(end - start)) : pool.RentAsync(pool.SmallestBytes);
        if (!renting.IsCompletedSuccessfully)
        {
            return AwaitMoveAsync(renting);
        }

        MoveTo(renting.Result);
        return default;
    }

    private async ValueTask AwaitMoveAsync(ValueTask<PooledBuffer> renting) => MoveTo(await renting.ConfigureAwait(false));

    private ValueTask ExtendAsync(PooledBuffer buffer)
    {
        var extending = pool.ExtendAsync(buffer, start + AdvanceFor(end - start), start + frameBytes);
        if (!extending.IsCompletedSuccessfully)
        {
            return AwaitExtensionAsync(extending);
        }

        _ = extending.Result;
        return default;
    }

    private static async ValueTask AwaitExtensionAsync(ValueTask<PooledBuffer> extending) => await extending.ConfigureAwait(false);

    private int AdvanceFor(int arrived) => (int)Math.Min(frameBytes, Math.Max(LeastAdvanceBytes, 2L * arrived));

    private void MoveTo(PooledBuffer fresh)
    {
        if (buffer is { } old)
        {
            old.GetSpan()[start..end].CopyTo(fresh.GetSpan());
            old.Release();
        }
        else if (end > start)
        {
            beginning.AsSpan(start, end - start).CopyTo(fresh.GetSpan());
        }

        buffer = fresh;
        end -= start;
        start = 0;
    }
}
