namespace ActorBroker.Streams;

/// <summary>The last change of each suppressed key, ordered by time in memory and written to its store at each commit.</summary>
internal sealed class SuppressBuffer
{
    internal static readonly EqualityComparer<byte[]> SameBytes = EqualityComparer<byte[]>.Create(
        static (x, y) => x.AsSpan().SequenceEqual(y),
        static bytes =>
        {
            var hash = default(HashCode);
            hash.AddBytes(bytes);
            return hash.ToHashCode();
        });

    private static readonly Comparer<(long TimeMs, byte[] Key)> ByTimeAndKey = Comparer<(long TimeMs, byte[] Key)>.Create(
        static (x, y) => x.TimeMs != y.TimeMs ? x.TimeMs.CompareTo(y.TimeMs) : x.Key.AsSpan().SequenceCompareTo(y.Key));

    private readonly Dictionary<byte[], DeferredRecord> entries = new(SameBytes);
    private readonly HashSet<byte[]> dirty = new(SameBytes);
    private readonly PriorityQueue<byte[], (long TimeMs, byte[] Key)> order = new(ByTimeAndKey);
    private readonly IKeyValueStore<byte[], DeferredRecord> store;

    private SuppressBuffer(IKeyValueStore<byte[], DeferredRecord> store)
    {
        this.store = store;
        foreach (var (key, entry, _) in store.All())
        {
            Put(key, entry);
        }

        dirty.Clear();
    }

    public int Count => entries.Count;

    public long SizeBytes { get; private set; }

    public long? OldestTimeMs => order.TryPeek(out _, out var oldest) ? oldest.TimeMs : null;

    public static SuppressBuffer Of(ProcessorContext context, string storeName) =>
        context.Host.Share(storeName, () => new SuppressBuffer(context.GetKeyValueStore<byte[], DeferredRecord>(storeName)));

    public DeferredRecord? Find(byte[] key) => entries.GetValueOrDefault(key);

    /// <summary>Adds or replaces an entry. A replacement must have the same buffer time.</summary>
    public void Put(byte[] key, DeferredRecord entry)
    {
        if (entries.TryGetValue(key, out var previous))
        {
            SizeBytes -= SizeOf(key, previous);
        }
        else
        {
            order.Enqueue(key, (entry.BufferTimeMs, key));
        }

        entries[key] = entry;
        SizeBytes += SizeOf(key, entry);
        dirty.Add(key);
    }

    public (byte[] Key, DeferredRecord Entry) RemoveOldest()
    {
        var key = order.Dequeue();
        entries.Remove(key, out var entry);
        SizeBytes -= SizeOf(key, entry!);
        dirty.Add(key);
        return (key, entry!);
    }

    public void Save()
    {
        foreach (var key in dirty)
        {
            store.Put(key, Find(key));
        }

        dirty.Clear();
    }

    private static long SizeOf(byte[] key, DeferredRecord entry) =>
        key.LongLength + (entry.Prior?.Length ?? 0) + (entry.Old?.Length ?? 0) + (entry.New?.Length ?? 0)
        + entry.Headers.Sum(static header => header.Key.Length + (header.Value?.Length ?? 0));
}
