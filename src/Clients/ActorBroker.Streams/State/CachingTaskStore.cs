using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>A store that can merge a key's updates. Reads bypass the cache, since every update enters the write buffer.</summary>
internal abstract class CachingTaskStore<TKey, TEntryKey, TValue>(
    StoreDefinition<TKey, TValue> definition, ITaskStorage storage, long cacheBytes)
    : TaskStore<TKey, TValue>(definition, storage), ICachingStore<TEntryKey, TValue>
{
    private readonly UpdateCache cache = new();
    private CacheFlushListener<TEntryKey, TValue>? flushListener;
    private bool sendsOldValues;
    private bool isEvicting;

    public override long UncommittedBytes =>
        base.UncommittedBytes + cache.InputBytes + (cacheBytes > 0 ? (long)Rows.Writes.SlotCount * ByteMap.EntryOverheadBytes : 0);

    protected bool IsSession => Definition.Kind == StateStoreKind.Session;

    public bool TrySetFlushListener(CacheFlushListener<TEntryKey, TValue> listener, bool sendOldValues)
    {
        (flushListener, sendsOldValues) = (listener, sendOldValues);
        return cacheBytes > 0;
    }

    public sealed override bool FlushCache()
    {
        var hasUpdates = cache.Bytes > 0;
        EvictTo(0);
        return hasUpdates;
    }

    public sealed override void DetachInputs() => cache.DetachInputs();

    public sealed override void PrepareCommit()
    {
        if (cache.Bytes > 0)
        {
            throw new InvalidOperationException($"Store '{Definition.Name}' cannot commit updates that are not in its changelog.");
        }
    }

    public override void Reset()
    {
        base.Reset();
        cache.Clear();
        (flushListener, sendsOldValues) = (null, false);
    }

    protected abstract TEntryKey DecodeKey(ReadOnlySpan<byte> rowKey);

    protected virtual ReadOnlySpan<byte> ChangelogKeyOf(ReadOnlySpan<byte> rowKey) => rowKey;

    protected StoreEntry<TEntryKey, TValue> Decode(TableRow row) => EntryOf(DecodeKey(row.Key), row.Value);

    /// <summary>Writes or deletes a row. An eviction runs downstream processors, which may use this store's buffers.</summary>
    protected void Write(ReadOnlySpan<byte> key, OptionalBytes row, long timestampMs)
    {
        var (task, writes) = (Host, Rows.Writes);
        if (cacheBytes == 0)
        {
            Log(ChangelogKeyOf(key), PayloadOf(row), row.HasValue && !IsSession ? timestampMs : task.TimestampMs);
            writes.Set(key, row);
            return;
        }

        var firstNewSlot = writes.SlotCount;
        var slot = writes.FindOrAdd(key, row.Bytes.Length);
        var oldRow = cache.Contains(slot) ? cache.Remove(slot).OldRow
            : slot < firstNewSlot && (sendsOldValues || IsSession) ? writes.ValueAt(slot).Bytes.ToArray()
            : null;
        writes.SetAt(slot, row);
        var size = key.Length + row.Bytes.Length + (oldRow?.Length ?? 0) + ByteMap.EntryOverheadBytes;
        var input = flushListener is null ? null : task.CurrentRecord;
        cache.Add(slot, new CachedUpdate(input, task.UpdateHeaders, timestampMs, oldRow, size, input?.PayloadBytes() ?? 0));
        EvictTo(cacheBytes);
    }

    private void EvictTo(long maxBytes)
    {
        if (cache.Bytes <= maxBytes || isEvicting)
        {
            return;
        }

        var task = Host;
        var outer = (task.CurrentRecord, task.TimestampMs);
        isEvicting = true;
        try
        {
            while (cache.Bytes > maxBytes)
            {
                var update = cache.RemoveOldest(out var slot);
                (task.CurrentRecord, task.TimestampMs) = (update.Input, update.TimestampMs);
                Emit(Rows.Writes.KeyAt(slot), Rows.Writes.ValueAt(slot), update);
            }
        }
        catch (Exception error) when (error is not (StreamsException or OperationCanceledException or OutOfMemoryException))
        {
            // An error handler must not skip this: the store would commit a row that its changelog lacks.
            throw new StreamsException($"Store '{Definition.Name}' could not flush a cached update: {error.Message}", error);
        }
        finally
        {
            (task.CurrentRecord, task.TimestampMs) = outer;
            isEvicting = false;
        }
    }

    private void Emit(ReadOnlySpan<byte> key, OptionalBytes row, in CachedUpdate update)
    {
        // Almost every record replaces a session. One that never left the cache needs no tombstone.
        var endsSession = IsSession && !row.HasValue;
        var oldRow = update.OldRow is null && (sendsOldValues || endsSession) ? Rows.GetCommitted(key) : update.OldRow;
        if (endsSession && oldRow.Bytes.IsEmpty)
        {
            return;
        }

        Log(ChangelogKeyOf(key), PayloadOf(row), update.TimestampMs);
        flushListener?.Invoke(DecodeKey(key), ValueOf(row), sendsOldValues ? ValueOf(oldRow) : default, update.TimestampMs, update.Headers);
    }

    private Maybe<TValue> ValueOf(OptionalBytes row) => TryDecode(row, out var value, out _) ? new(value) : default;
}
