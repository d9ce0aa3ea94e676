namespace ActorBroker.Streams;

/// <summary>
/// Limits the active memtables of all databases by flushing the largest. RocksDB's write buffer manager would flush the database
/// that is being written, however small its memtable, while idle databases kept their memory. This class is thread-safe.
/// </summary>
internal sealed class MemtableBudget(long limitBytes)
{
    private readonly Lock gate = new();
    private readonly Dictionary<Action, long> sizes = [];
    private long totalBytes;

    public void SetLimit(long bytes)
    {
        lock (gate)
        {
            limitBytes = bytes;
        }

        FlushExcess();
    }

    /// <summary>Records the size of a database's active memtable, and starts flushes until all memtables fit.</summary>
    /// <param name="flush">Starts a flush of the database, and identifies it.</param>
    public void Report(Action flush, long bytes)
    {
        lock (gate)
        {
            totalBytes += bytes - sizes.GetValueOrDefault(flush);
            sizes[flush] = bytes;
        }

        FlushExcess();
    }

    /// <summary>Forgets a database that is closed.</summary>
    public void Remove(Action flush)
    {
        lock (gate)
        {
            sizes.Remove(flush, out var bytes);
            totalBytes -= bytes;
        }
    }

    /// <summary>A flush waits while its database is behind with earlier flushes, so it runs outside the lock.</summary>
    private void FlushExcess()
    {
        while (TakeLargest() is { } flush)
        {
            flush();
        }
    }

    private Action? TakeLargest()
    {
        lock (gate)
        {
            if (totalBytes <= limitBytes)
            {
                return null;
            }

            var largest = sizes.MaxBy(static size => size.Value).Key;
            Remove(largest);
            return largest;
        }
    }
}
