using System.Diagnostics.CodeAnalysis;
using System.Numerics;
using ActorBroker.Metadata;
using ActorBroker.ObjectStorage;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Tiering.Reading;

/// <summary>
/// Holds verified chunks and manifests in memory, and loads each once however many readers miss it. Its size includes pending loads
/// and unsent responses, so readers wait when it is exhausted. Thread-safe.
/// </summary>
internal sealed class SegmentCache : IDisposable
{
    /// <summary>Bounds the number of entries, and is what a manifest reserves until its size is known.</summary>
    private const int MinCost = 16 << 10;
    private const int ManifestItemBytes = 32;

    /// <summary>How long an entry is reserved for its reader. Without that, many readers would evict each other's chunks unread.</summary>
    private static readonly TimeSpan Reservation = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FailureBackoff = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan FullBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromMinutes(2);

    private readonly TieringContext context;
    private readonly SemaphoreSlim requests;
    private readonly CancellationTokenSource stopping = new();
    private readonly Lock gate = new();
    private readonly Dictionary<(Guid Segment, int Index), LinkedListNode<CacheEntry>> slots = [];
    private readonly LinkedList<CacheEntry> byLastUse = [];
    private readonly HashSet<Partition> rejected = [];
    private Task? retry;
    private long size;
    private int loading;

    public SegmentCache(TieringContext context)
    {
        this.context = context;
        requests = new SemaphoreSlim(context.Options.MaxConcurrentReads);
        context.Meter.CreateObservableGauge(
            "actorbroker.tiering.cache.bytes", () => Volatile.Read(ref size), description: "Bytes in the cache of remote reads");
    }

    /// <summary>Gets the entry that has the part's first chunk, or starts to load the part. The caller releases the entry.</summary>
    /// <param name="pending">Completes when the call is worth repeating. The partition's fetches are woken then.</param>
    /// <exception cref="RemoteReadException">The last attempt to load the part failed.</exception>
    public bool TryGet(
        SegmentPart part, Partition partition, [NotNullWhen(true)] out CacheEntry? entry, [NotNullWhen(false)] out Task? pending)
    {
        lock (gate)
        {
            (entry, pending) = (null, null);
            if ((Find(part) ?? TryLoad(part, isReadAhead: false)) is not { } node)
            {
                rejected.Add(partition);
                pending = retry ??= Task.Run(WakeRejectedAsync);
                return false;
            }

            if (!node.Value.Loaded.Task.IsCompleted)
            {
                (node.Value.Waiter, pending) = (partition, node.Value.Loaded.Task);
                return false;
            }

            entry = node.Value;
            entry.Waiter = null;
            if (entry.Failure is { } failure)
            {
                throw new RemoteReadException(failure.Message, failure);
            }

            entry.Retain();
            Touch(node);
            return true;
        }
    }

    /// <summary>Waits for the entry that has the part's first chunk. The caller releases it.</summary>
    public async Task<CacheEntry> GetAsync(SegmentPart part, Partition partition, CancellationToken cancellation)
    {
        CacheEntry? entry;
        while (!TryGet(part, partition, out entry, out var pending))
        {
            await pending.WaitAsync(cancellation).ConfigureAwait(false);
        }

        return entry;
    }

    /// <summary>Starts to load a part, up to its first cached chunk. Leaves half of the memory and requests to waiting readers.</summary>
    /// <returns>The entry that has the first chunk, without a reference; null if there is no spare capacity.</returns>
    public CacheEntry? Prefetch(SegmentPart part)
    {
        lock (gate)
        {
            if (slots.TryGetValue((part.Key.Id, part.First), out var known))
            {
                return known.Value;
            }

            part = part with { Count = part.Slots.TakeWhile(slot => !slots.ContainsKey(slot)).Count() };
            var hasCapacity = 2 * loading < context.Options.MaxConcurrentReads
                && byLastUse.Sum(entry => IsSpent(entry) ? 0 : entry.Cost) + CostOf(part) <= context.Options.CacheBytes / 2;
            return hasCapacity ? TryLoad(part, isReadAhead: true)?.Value : null;
        }
    }

    /// <summary>Frees the entries that are no longer read.</summary>
    public async Task ExpireAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(MaxIdleTime, context.Time, cancellation).ConfigureAwait(false);
            lock (gate)
            {
                TryShrink(0, entry => !entry.IsInUse && IdleTime(entry) > MaxIdleTime);
            }
        }
    }

    /// <summary>Cancels the pending loads, which still use the semaphore and the token afterwards.</summary>
    public void Dispose() => stopping.Cancel();

    /// <summary>The array pool rounds sizes up.</summary>
    private static long CostOf(SegmentPart part) => Math.Max(MinCost, BitOperations.RoundUpToPowerOf2((uint)part.Size));

    private TimeSpan IdleTime(CacheEntry entry) => context.Time.GetElapsedTime(entry.UsedAt);

    private bool IsSpent(CacheEntry entry) => !entry.IsInUse && (entry.IsConsumed || IdleTime(entry) > Reservation);

    private LinkedListNode<CacheEntry>? Find(SegmentPart part)
    {
        // A failed read-ahead is repeated chunk by chunk, so that a corrupt chunk does not hide its neighbors.
        if (slots.TryGetValue((part.Key.Id, part.First), out var node) && node.Value is { Failure: not null } failed
            && (failed.IsReadAhead || IdleTime(failed) > (failed.Waiter is null ? FailureBackoff : Reservation)))
        {
            Remove(node);
            return null;
        }

        return node;
    }

    private LinkedListNode<CacheEntry>? TryLoad(SegmentPart part, bool isReadAhead)
    {
        if (!TryEvictFor(CostOf(part)))
        {
            return null;
        }

        var node = byLastUse.AddLast(new CacheEntry(part, isReadAhead) { Cost = CostOf(part) });
        foreach (var slot in part.Slots)
        {
            slots.Add(slot, node);
        }

        size += node.Value.Cost;
        loading++;
        ThreadPool.UnsafeQueueUserWorkItem(added => _ = LoadAsync(added), node, preferLocal: false);
        return node;
    }

    private bool TryEvictFor(long cost)
    {
        // A chunk that exceeds half of the cache needs only that half free. It could otherwise never be read.
        var capacity = context.Options.CacheBytes;
        var target = capacity - Math.Min(cost, capacity / 2);
        if (TryShrink(target, IsSpent) || TryShrink(target, static entry => entry is { IsInUse: false, Waiter: null, Manifest: null }))
        {
            return true;
        }

        // A reader finds its chunk through the manifest, so recent manifests may fill a quarter of the cache.
        var chunkBytes = byLastUse.Sum(static entry => entry.Manifest is null ? entry.Cost : 0);
        TryShrink(Math.Max(target, chunkBytes + (capacity / 4)), static entry => entry is { IsInUse: false, Waiter: null });
        return size <= target;
    }

    private bool TryShrink(long target, Func<CacheEntry, bool> mayEvict)
    {
        for (var node = byLastUse.First; node is not null && size > target;)
        {
            (var current, node) = (node, node.Next);
            if (mayEvict(current.Value))
            {
                Remove(current);
            }
        }

        return size <= target;
    }

    private void Remove(LinkedListNode<CacheEntry> node)
    {
        foreach (var slot in node.Value.Part.Slots)
        {
            slots.Remove(slot);
        }

        byLastUse.Remove(node);
        size -= node.Value.Cost;
        node.Value.Free();
    }

    private void Touch(LinkedListNode<CacheEntry> node)
    {
        node.Value.UsedAt = context.Time.GetTimestamp();
        byLastUse.Remove(node);
        byLastUse.AddLast(node);
    }

    private async Task LoadAsync(LinkedListNode<CacheEntry> node)
    {
        var entry = node.Value;
        await requests.WaitAsync().ConfigureAwait(false);
        var failure = await TryDownloadAsync(entry).ConfigureAwait(false);
        requests.Release();
        Partition? waiter;
        lock (gate)
        {
            (entry.Failure, waiter) = (failure, entry.Waiter);
            size -= entry.Cost;
            if (failure is not null)
            {
                entry.Free();
                entry.Cost = MinCost;
            }
            else if (entry.Manifest is { } manifest)
            {
                entry.Cost = Math.Max(MinCost, (long)ManifestItemBytes * (manifest.Chunks.Count + manifest.Aborted.Count));
            }

            size += entry.Cost;
            loading--;
            Touch(node);
            entry.Loaded.SetResult();
        }

        waiter?.Readable.WakeAll();
    }

    private async Task<Exception?> TryDownloadAsync(CacheEntry entry)
    {
        var (key, manifest, first, count) = entry.Part;
        try
        {
            stopping.Token.ThrowIfCancellationRequested();
            if (manifest is null)
            {
                entry.Manifest = await context.Archive.ReadManifestAsync(key, stopping.Token).ConfigureAwait(false);
            }
            else
            {
                entry.Allocate();
                await context.Archive.ReadChunksAsync(key, manifest, first, count, entry.Bytes, stopping.Token).ConfigureAwait(false);
            }

            return null;
        }
        catch (Exception error)
        {
            // The archive reports outages, and corrupt or missing objects.
            if (error is not (ObjectStoreException or OperationCanceledException))
            {
                context.Health.OnDamaged(manifest is null ? key.Manifest : key.Log, manifest?.Chunks[first].Position ?? 0, error.Message);
            }

            return error;
        }
    }

    private async Task WakeRejectedAsync()
    {
        await Task.Delay(FullBackoff, context.Time).ConfigureAwait(false);
        List<Partition> partitions;
        lock (gate)
        {
            (partitions, retry) = ([.. rejected], null);
            rejected.Clear();
        }

        partitions.ForEach(static partition => partition.Readable.WakeAll());
    }
}
