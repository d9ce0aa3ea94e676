namespace ActorBroker.Replicas.Partitions;

/// <summary>Where the fetches of a node wait for bytes: one entry for each fetch, however many partitions it reads. Any thread.</summary>
public sealed class FetchPurgatory
{
    private int count;

    /// <summary>Fetches that wait now.</summary>
    public int Count => Volatile.Read(ref count);

    /// <param name="wake">Called when there may be enough to read, on a replica's thread: must be short, and hand real work elsewhere. May be called once too often.</param>
    public WaitingFetch Enter(IReadOnlyList<Partition> partitions, Action wake)
    {
        Interlocked.Increment(ref count);
        return new WaitingFetch(this, partitions, wake);
    }

    internal void Leave() => Interlocked.Decrement(ref count);
}

/// <summary>
/// A fetch that waits. It looks at its partitions between <see cref="BeginLook"/> and <see cref="Await"/>, and is woken when as many bytes have come since as it lacked, or when something
/// else is new. One thread at a time.
/// </summary>
public sealed class WaitingFetch : IDisposable
{
    private readonly FetchPurgatory purgatory;
    private readonly List<PartitionWait> waits = [];
    private readonly Action wake;
    private long missing;

    internal WaitingFetch(FetchPurgatory purgatory, IReadOnlyList<Partition> partitions, Action wake)
    {
        this.purgatory = purgatory;
        this.wake = wake;
        foreach (var partition in partitions)
        {
            Add(partition, seen: 0);
        }
    }

    /// <summary>Whether what was missing may have come.</summary>
    public bool HasEnough
    {
        get
        {
            var come = 0L;
            foreach (var wait in waits)
            {
                come += wait.Bytes.Total - wait.Seen;
            }

            return come >= missing;
        }
    }

    /// <summary>What comes from now on is counted.</summary>
    public void BeginLook()
    {
        foreach (var wait in waits)
        {
            wait.Seen = wait.Bytes.Total;
        }
    }

    /// <param name="missing">Bytes that the fetch lacks.</param>
    public void Await(long missing)
    {
        this.missing = missing;
        AwaitRest();
    }

    /// <summary>Waits on after a call that came too early.</summary>
    public void AwaitRest()
    {
        var left = missing;
        foreach (var wait in waits)
        {
            wait.Start = wait.Bytes.Total;
            left -= wait.Start - wait.Seen;
        }

        // When all that is left has come, one partition at least has had its part of it.
        var part = (left + waits.Count - 1) / Math.Max(1, waits.Count);
        foreach (var wait in waits)
        {
            wait.Bytes.Await(wait, wait.Start + part);
        }
    }

    public void Dispose()
    {
        Clear();
        purgatory.Leave();
    }

    /// <summary>Includes a partition in the next wait.</summary>
    /// <param name="seen">The partition's <see cref="ReadableBytes.Total"/> before it was last read.</param>
    internal void Add(Partition partition, long seen) => waits.Add(new PartitionWait(partition.Readable, wake) { Seen = seen });

    internal void Clear()
    {
        foreach (var wait in waits)
        {
            wait.Bytes.Forget(wait);
        }

        waits.Clear();
    }

    private sealed class PartitionWait(ReadableBytes bytes, Action wake) : FetchWait(bytes)
    {
        public override void Wake() => wake();
    }
}
