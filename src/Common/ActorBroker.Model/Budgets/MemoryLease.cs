namespace ActorBroker.Model.Budgets;

/// <summary>The memory of one connection, queue or query. Any thread may dispose it, after which it counts nothing.</summary>
internal sealed class MemoryLease(MemoryHolder holder) : IDisposable
{
    private long bytes;
    private volatile bool isDisposed;

    public MemoryHolder Holder => holder;

    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Gets or sets whether the lease is in its holder's queue, under that queue's lock.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>Counts memory that is already in use, such as stored objects, whatever the budget allows.</summary>
    public void Set(long total)
    {
        if (total != Bytes)
        {
            Count(total - Interlocked.Exchange(ref bytes, total));
        }
    }

    /// <inheritdoc cref="Set"/>
    public void Add(long change)
    {
        Interlocked.Add(ref bytes, change);
        Count(change);
    }

    /// <summary>Changes the size unless that exceeds the holder's share. Shrinking always succeeds.</summary>
    public bool TrySet(long total) => TryAdd(total - Bytes);

    /// <inheritdoc cref="TrySet"/>
    public bool TryAdd(long change)
    {
        if (change > 0 && change > holder.Room)
        {
            return false;
        }

        Add(change);
        return true;
    }

    /// <summary>
    /// Returns whether this is the holder's one lease that may exceed its share, until <see cref="EndOverdraft"/>. A message of any legal
    /// size can therefore pass, and incomplete messages cannot wait for each other.
    /// </summary>
    public bool TryOverdraw()
    {
        var isGranted = holder.TryOverdraw(this);
        if (isDisposed)
        {
            EndOverdraft();
        }

        return isGranted;
    }

    /// <summary>Returns whether a lease with nothing else in flight may take one message beyond its holder's share.</summary>
    public bool MayExceed(long messageBytes) => TryOverdraw() || holder.MayOvertake(messageBytes);

    public void EndOverdraft() => holder.EndOverdraft(this);

    /// <summary>Requests a call when the holder returns memory. The caller must also poll, for other holders' memory.</summary>
    /// <param name="wake">Runs on any thread, and must not block.</param>
    public void Await(Action wake) => holder.Await(this, wake);

    public void Dispose()
    {
        isDisposed = true;
        holder.Add(-Interlocked.Exchange(ref bytes, 0));
        EndOverdraft();
    }

    private void Count(long change)
    {
        holder.Add(change);
        if (isDisposed)
        {
            Dispose();
        }
    }
}
