using System.Numerics;

namespace ActorBroker.Network;

/// <summary>
/// Buffers for requests in sizes of powers of two. It bounds the bytes in use: at the limit, <see cref="RentAsync(int)"/> waits in turn for others
/// to finish. A large buffer counts for what its request has brought, not for what it will: pages that were never written cost nothing. Free buffers are kept for reuse up to a bound, last used first; <see cref="Trim"/> gives the system back what was not needed since the last call.
/// </summary>
public sealed unsafe class BufferPool : IDisposable
{
    private readonly Lock gate = new();
    private readonly SizeClassShelf[] shelves;
    private readonly LinkedList<Waiter> waiters = new();
    private readonly int smallestShift;
    private readonly long limitBytes;
    private readonly long smallShareBytes;
    private readonly long retainedLimitBytes;
    private readonly bool poison;
    private long usedBytes;
    private long largeBytes;
    private long retainedBytes;
    private int buffersInUse;
    private int largeInUse;

    /// <summary>Large buffers whose owners wait for leave to go on.</summary>
    private int largeWaiting;
    private bool disposed;

    /// <param name="smallestBytes">Size of the smallest buffer, rounded up to a power of two.</param>
    /// <param name="limitBytes">Bytes in use at which renting waits.</param>
    /// <param name="retainedLimitBytes">Free bytes that are kept.</param>
    /// <param name="poison">For tests: overwrites buffers when they are given back, so that late readers fail.</param>
    /// <param name="smallShareBytes">The part of the limit that only buffers of the smallest size may use, so that small requests never wait for large ones.</param>
    public BufferPool(int smallestBytes, long limitBytes, long retainedLimitBytes, bool poison = false, long smallShareBytes = 0)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(smallestBytes, 64);
        smallestShift = BitOperations.Log2(BitOperations.RoundUpToPowerOf2((uint)smallestBytes));
        this.limitBytes = limitBytes;
        this.retainedLimitBytes = retainedLimitBytes;
        this.poison = poison;
        this.smallShareBytes = smallShareBytes;
        shelves = new SizeClassShelf[32 - smallestShift];
        for (var i = 0; i < shelves.Length; i++)
        {
            shelves[i] = new SizeClassShelf();
        }
    }

    /// <summary>Bytes of the smallest buffer.</summary>
    public int SmallestBytes => 1 << smallestShift;

    /// <summary>Bytes of buffers that somebody holds.</summary>
    public long UsedBytes => Interlocked.Read(ref usedBytes);

    /// <summary>Bytes of free buffers that are kept for reuse.</summary>
    public long RetainedBytes => Interlocked.Read(ref retainedBytes);

    /// <summary>Buffers that somebody holds; not 0 when all connections are closed: a leak.</summary>
    public int BuffersInUse => Volatile.Read(ref buffersInUse);

    /// <summary>Connections that wait for memory.</summary>
    public int Waiting
    {
        get
        {
            lock (gate)
            {
                return waiters.Count;
            }
        }
    }

    /// <summary>
    /// A buffer of at least <paramref name="bytes"/>, with one reference; waits while the limit is reached. A buffer larger than the
    /// smallest size is also given when no other such buffer is in use, so that every request can go on some time.
    /// </summary>
    public ValueTask<PooledBuffer> RentAsync(int bytes)
    {
        var sizeClass = SizeClassOf(bytes);
        return ClaimAsync(new Claim(null, sizeClass, CapacityOf(sizeClass), CapacityOf(sizeClass)));
    }

    /// <summary>A buffer larger than the smallest size for a request that still arrives: it counts for <paramref name="counted"/> bytes, until <see cref="ExtendAsync"/>.</summary>
    public ValueTask<PooledBuffer> RentAsync(int bytes, int counted) => ClaimAsync(new Claim(null, SizeClassOf(bytes), counted, bytes));

    /// <summary>
    /// Lets a buffer count for more bytes, of which no more may be used. Waits as <see cref="RentAsync(int)"/> does; when all who have large buffers wait, the first one
    /// gets all that it will need.
    /// </summary>
    /// <param name="whole">What the request will need in the end.</param>
    public ValueTask<PooledBuffer> ExtendAsync(PooledBuffer buffer, int counted, int whole) => ClaimAsync(new Claim(buffer, buffer.SizeClass, counted, whole));

    /// <summary>A buffer of the smallest size in spite of the limit: for a request that began to arrive, which must not wait for others that may be waiting for it.</summary>
    public PooledBuffer RentSmallest()
    {
        lock (gate)
        {
            return Take(0, SmallestBytes);
        }
    }

    /// <summary>Frees the buffers that were not needed since the last call.</summary>
    public void Trim()
    {
        lock (gate)
        {
            foreach (var shelf in shelves)
            {
                for (var unneeded = shelf.LeastFree; unneeded > 0; unneeded--)
                {
                    Free(shelf.PopOldest());
                }

                shelf.LeastFree = shelf.Count;
            }
        }
    }

    /// <summary>Frees everything that is not in use; what is in use is freed when it is released.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            disposed = true;
            foreach (var shelf in shelves)
            {
                while (shelf.Count > 0)
                {
                    Free(shelf.PopOldest());
                }
            }
        }
    }

    internal void Return(PooledBuffer buffer)
    {
        if (poison)
        {
            new Span<byte>(buffer.Address, buffer.Capacity).Fill(0xDB);
        }

        lock (gate)
        {
            Count(buffer, 0);
            buffersInUse--;
            largeInUse -= buffer.SizeClass > 0 ? 1 : 0;
            retainedBytes += buffer.Capacity;
            if (disposed || retainedBytes > retainedLimitBytes)
            {
                Free(buffer);
            }
            else
            {
                shelves[buffer.SizeClass].Push(buffer);
            }

            ServeWaiters();
        }
    }

    private ValueTask<PooledBuffer> ClaimAsync(in Claim claim)
    {
        lock (gate)
        {
            if (Fits(claim, isFirst: waiters.Count == 0))
            {
                return new ValueTask<PooledBuffer>(Grant(claim, claim.Counted));
            }

            var waiter = new Waiter(claim);
            waiters.AddLast(waiter);
            largeWaiting += claim.Held is null ? 0 : 1;
            ServeWaiters();
            return new ValueTask<PooledBuffer>(waiter.Task);
        }
    }

    /// <summary>In turn; only small buffers within their share pass those that have to wait.</summary>
    private void ServeWaiters()
    {
        var isFirst = true;
        for (var node = waiters.First; node is not null && (isFirst || IsInSmallShare(SmallestBytes));)
        {
            var (current, claim) = (node, node.Value.Claim);
            node = node.Next;
            var fits = Fits(claim, isFirst);
            // Whoever has part of a large request waits for memory that only such requests hold: one of them has to be let through.
            if (!fits && !(isFirst && claim.SizeClass > 0 && largeInUse == largeWaiting))
            {
                isFirst = false;
                continue;
            }

            waiters.Remove(current);
            largeWaiting -= claim.Held is null ? 0 : 1;
            current.Value.SetResult(Grant(claim, fits ? claim.Counted : claim.Whole));
        }
    }

    private int SizeClassOf(int bytes) => bytes <= SmallestBytes ? 0 : BitOperations.Log2((uint)bytes - 1) + 1 - smallestShift;

    private int CapacityOf(int sizeClass) => (int)Math.Min(int.MaxValue, 1L << (smallestShift + sizeClass));

    private bool Fits(in Claim claim, bool isFirst)
    {
        var more = claim.Counted - (claim.Held?.Counted ?? 0);
        return claim.SizeClass == 0
            ? IsInSmallShare(more) || (isFirst && (usedBytes + more <= limitBytes || buffersInUse == 0))
            : isFirst && usedBytes + more <= limitBytes && largeBytes + more <= limitBytes - smallShareBytes;
    }

    private bool IsInSmallShare(int more) => usedBytes - largeBytes + more <= smallShareBytes;

    private PooledBuffer Grant(in Claim claim, int counted)
    {
        if (claim.Held is not { } buffer)
        {
            return Take(claim.SizeClass, counted);
        }

        Count(buffer, counted);
        return buffer;
    }

    private void Count(PooledBuffer buffer, int counted)
    {
        var more = counted - buffer.Counted;
        buffer.Counted = counted;
        buffer.Touched = Math.Max(buffer.Touched, counted);
        usedBytes += more;
        largeBytes += buffer.SizeClass > 0 ? more : 0;
    }

    private PooledBuffer Take(int sizeClass, int counted)
    {
        var capacity = CapacityOf(sizeClass);
        var shelf = shelves[sizeClass];
        PooledBuffer buffer;
        // Pages that were written once take memory again, whatever the request brings: that is a waste when there is little left.
        if (shelf.Newest is { } free && (free.Touched <= counted || usedBytes + free.Touched <= limitBytes / 2))
        {
            buffer = free;
            shelf.PopNewest();
            retainedBytes -= capacity;
        }
        else
        {
            buffer = new PooledBuffer(this, NativePages.Allocate(capacity), capacity, sizeClass);
        }

        Count(buffer, Math.Max(counted, buffer.Touched));
        buffersInUse++;
        largeInUse += sizeClass > 0 ? 1 : 0;
        buffer.BeginUse();
        return buffer;
    }

    private void Free(PooledBuffer buffer)
    {
        retainedBytes -= buffer.Capacity;
        NativePages.Free(buffer.Address, buffer.Capacity);
    }

    /// <summary>What somebody asks for.</summary>
    /// <param name="Held">The buffer that is to count for more; null for a new one.</param>
    /// <param name="Counted">Bytes that the buffer is to count for.</param>
    /// <param name="Whole">Bytes that it will count for in the end.</param>
    private readonly record struct Claim(PooledBuffer? Held, int SizeClass, int Counted, int Whole);

    private sealed class Waiter(Claim claim) : TaskCompletionSource<PooledBuffer>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public Claim Claim { get; } = claim;
    }

    /// <summary>Free buffers of one size. The oldest is at the front, so that trimming takes what has cooled down.</summary>
    private sealed class SizeClassShelf
    {
        private readonly List<PooledBuffer> free = [];

        public int Count => free.Count;

        /// <summary>The smallest number of free buffers since the last trim: so many were never needed.</summary>
        public int LeastFree { get; set; }

        public void Push(PooledBuffer buffer) => free.Add(buffer);

        public PooledBuffer? Newest => free.Count > 0 ? free[^1] : null;

        public void PopNewest()
        {
            free.RemoveAt(free.Count - 1);
            LeastFree = Math.Min(LeastFree, free.Count);
        }

        public PooledBuffer PopOldest()
        {
            var oldest = free[0];
            free.RemoveAt(0);
            return oldest;
        }
    }
}
