namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Counts the bytes of one partition that readers may have, and keeps the fetches that wait for more. An append that is enough for none of them costs an addition and a comparison,
/// however many wait. The replica counts; any thread waits.
/// </summary>
internal sealed class ReadableBytes
{
    /// <summary>More than any fetch asks for.</summary>
    private const long Plenty = 1L << 32;

    private readonly Lock gate = new();
    private FetchWait? first;
    private long total;

    /// <summary>The smallest count that a fetch waits for.</summary>
    private long nextWake = long.MaxValue;

    /// <summary>Since the node started. Never fewer than have become readable since an earlier look, but perhaps more.</summary>
    public long Total => Volatile.Read(ref total);

    public bool IsAwaited => Volatile.Read(ref nextWake) != long.MaxValue;

    /// <param name="bytes">Null when it is not known how many. At least 1 is counted, so that every change moves the total.</param>
    public void Add(long? bytes)
    {
        // A full fence lies between the count, or the log's view before it, and the look at who waits; Await has one the other way round. One of both notices the other.
        if (Interlocked.Add(ref total, Math.Max(1, bytes ?? Plenty)) >= Volatile.Read(ref nextWake))
        {
            Wake();
        }
    }

    /// <summary>Something else than bytes is new.</summary>
    public void WakeAll() => Add(null);

    /// <summary>Wakes the fetch once, when so many bytes are counted: at once when they are already.</summary>
    public void Await(FetchWait wait, long count)
    {
        lock (gate)
        {
            Unlink(wait);
            wait.Count = count;
            (wait.Next, first) = (first, wait);
            wait.Next?.Previous = wait;
            Interlocked.Exchange(ref nextWake, Math.Min(nextWake, count));
        }

        if (Total >= count)
        {
            Wake();
        }
    }

    public void Forget(FetchWait wait)
    {
        lock (gate)
        {
            Unlink(wait);
            if (first is null)
            {
                Volatile.Write(ref nextWake, long.MaxValue);
            }
        }
    }

    private void Wake()
    {
        lock (gate)
        {
            var (now, next) = (Total, long.MaxValue);
            for (var wait = first; wait is not null;)
            {
                var following = wait.Next;
                if (wait.Count <= now)
                {
                    Unlink(wait);
                    wait.Wake();
                }
                else
                {
                    next = Math.Min(next, wait.Count);
                }

                wait = following;
            }

            // Not below what it was: a count that was compared with the old value needs no look at the new one.
            Interlocked.Exchange(ref nextWake, next);
        }
    }

    private void Unlink(FetchWait wait)
    {
        if (wait.Previous is null && first != wait)
        {
            return;
        }

        if (wait.Previous is { } previous)
        {
            previous.Next = wait.Next;
        }
        else
        {
            first = wait.Next;
        }

        wait.Next?.Previous = wait.Previous;
        (wait.Previous, wait.Next) = (null, null);
    }
}

/// <summary>A fetch's place with one of its partitions.</summary>
internal abstract class FetchWait(ReadableBytes bytes)
{
    public ReadableBytes Bytes => bytes;

    /// <summary>What was counted when the fetch last looked.</summary>
    public long Seen { get; set; }

    /// <summary>What was counted when the fetch began to wait.</summary>
    public long Start { get; set; }

    /// <summary>The count that wakes the fetch.</summary>
    public long Count { get; set; }

    public FetchWait? Previous { get; set; }

    public FetchWait? Next { get; set; }

    /// <summary>Called under the partition's lock, usually on the replica's thread. Must not block.</summary>
    public abstract void Wake();
}
