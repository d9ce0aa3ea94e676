using System.Buffers;

namespace ActorBroker.Records;

/// <summary>A growing run of bytes in an array of the shared pool. Whoever holds it disposes it once; its spans and memories are
/// invalid after that and after every call that may grow it. Not thread-safe.</summary>
public sealed class PooledBytes : IDisposable
{
    private byte[]? array;
    private int length;

    /// <param name="capacity">Bytes that will fit before the first growth.</param>
    public PooledBytes(int capacity = 0) => array = capacity > 0 ? ArrayPool<byte>.Shared.Rent(capacity) : [];

    /// <summary>Bytes written so far. May be set lower, to forget the end.</summary>
    public int Length
    {
        get => length;
        set
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)value, (uint)length, nameof(value));
            length = value;
        }
    }

    /// <summary>The bytes written so far.</summary>
    public Span<byte> Span => Array.AsSpan(0, length);

    /// <summary>The bytes written so far.</summary>
    public Memory<byte> Memory => Array.AsMemory(0, length);

    private byte[] Array => array ?? throw new ObjectDisposedException(nameof(PooledBytes));

    /// <summary>Room for at least <paramref name="count"/> more bytes, not yet part of the content; see <see cref="Commit"/>.</summary>
    public Span<byte> Reserve(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        if (Array.Length - length < count)
        {
            Grow(count);
        }

        return Array.AsSpan(length);
    }

    /// <summary>Makes the first <paramref name="count"/> bytes of the reserved room part of the content.</summary>
    public void Commit(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)(Array.Length - length), nameof(count));
        length += count;
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Reserve(bytes.Length));
        length += bytes.Length;
    }

    public void Append(byte value)
    {
        Reserve(1)[0] = value;
        length++;
    }

    public void Clear() => length = 0;

    public void Dispose()
    {
        if (this.array is { Length: > 0 } array)
        {
            ArrayPool<byte>.Shared.Return(array);
        }

        this.array = null;
        length = 0;
    }

    private void Grow(int count)
    {
        var old = Array;
        var needed = checked(length + count);
        var grown = ArrayPool<byte>.Shared.Rent((int)Math.Clamp(2L * old.Length, Math.Max(needed, 256), System.Array.MaxLength));
        old.AsSpan(0, length).CopyTo(grown);
        array = grown;
        if (old.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(old);
        }
    }
}
