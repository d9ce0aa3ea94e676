using ActorBroker.Client;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>
/// A task's stores. Each has a writer, which the task uses without locking, and a reader of the committed data, which
/// other threads use under the lock that commits take.
/// </summary>
internal sealed class TaskStores : ITaskState
{
    /// <summary>The number of rows after which a query lets a waiting commit through.</summary>
    private const int RowsPerLock = 1024;

    private readonly Lock gate = new();
    private readonly ITaskStorage storage;
    private readonly Dictionary<string, (StoreDefinition Definition, TaskStore Writer, TaskStore Reader)> stores = [];
    private readonly TaskStore[] writers;
    private bool isDisposed;

    private TaskStores(IReadOnlyList<StoreDefinition> definitions, ITaskStorage storage, long cacheBytes)
    {
        this.storage = storage;
        var share = cacheBytes == 0 ? 0 : Math.Max(1, cacheBytes / Math.Max(1, definitions.Count(IsCached)));
        foreach (var definition in definitions)
        {
            RequireUnchanged(definition, "kind", (long)definition.Kind);
            RequireUnchanged(definition, "retention", definition.RetentionMs);
            RequireUnchanged(definition, "duplicates", definition.RetainDuplicates ? 1 : 0);
            var writer = definition.Accept(new StoreFactory(storage, IsCached(definition) ? share : 0));
            stores[definition.Name] = (definition, writer, definition.Accept(new StoreFactory(storage, 0)));
        }

        writers = [.. definitions.Select(definition => stores[definition.Name].Writer)];
        storage.Commit();
    }

    public long UncommittedBytes => writers.Sum(static store => store.UncommittedBytes);

    /// <param name="stores">The stores in topological order.</param>
    /// <param name="cacheBytes">The size of the task's cache, which its caching stores share equally.</param>
    public static ITaskState Open(IReadOnlyList<StoreDefinition> stores, StoreEngine engine, string directory, long cacheBytes)
    {
        var storage = (stores.Count == 0 ? StoreEngine.InMemory : engine).Open(directory);
        try
        {
            return new TaskStores(stores, storage, cacheBytes);
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    public object GetStore(string store) => stores[store].Writer;

    public object CreateReader(string store) => stores[store].Definition.Accept(new GlobalReaderFactory(stores[store].Reader, gate));

    public List<QueriedRow> Query(string store, RowQuery query, CancellationToken cancellation)
    {
        var (reader, matches) = (stores[store].Reader, new List<QueriedRow>());
        using var rows = reader.CandidatesOf(query).GetEnumerator();
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            lock (gate)
            {
                ObjectDisposedException.ThrowIf(isDisposed, this);
                for (var visited = 0; visited < RowsPerLock; visited++)
                {
                    if (matches.Count == query.Limit || !rows.MoveNext())
                    {
                        return matches;
                    }

                    if (reader.Match(rows.Current, query) is { } match)
                    {
                        matches.Add(match);
                    }
                }
            }
        }
    }

    public long? OffsetOf(string name)
    {
        lock (gate)
        {
            return storage.GetNumber($"offset:{name}");
        }
    }

    public void Restore(string store, ReadOnlySpan<ConsumeResult> records)
    {
        var (definition, writer, _) = stores[store];
        foreach (var record in records)
        {
            if (record.Key is { } key && !writer.TryRestore(key.Span, OptionalBytes.From(record.Value), record.TimestampMs, record.Headers))
            {
                throw new StreamsException(
                    $"The record at offset {record.Offset} of {record.Partition} was not written by a {definition.Kind} store. "
                    + $"Rename the store '{store}' or reset the application.");
            }
        }
    }

    public void Activate(IStateHost host)
    {
        lock (gate)
        {
            foreach (var (_, writer, reader) in stores.Values)
            {
                writer.Activate(host);
                reader.Bind(host.ApplicationId);
            }
        }
    }

    public void FlushCaches()
    {
        // A downstream processor can write to a store that is already flushed.
        bool hasFlushed;
        do
        {
            hasFlushed = false;
            foreach (var store in writers)
            {
                hasFlushed |= store.FlushCache();
            }
        }
        while (hasFlushed);
    }

    public void DetachInputs() => Array.ForEach(writers, static store => store.DetachInputs());

    public void Commit(IReadOnlyDictionary<string, long> offsets)
    {
        Array.ForEach(writers, static store => store.PrepareCommit());
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            Array.ForEach(writers, static store => store.Commit());
            foreach (var (name, offset) in offsets)
            {
                storage.SetNumber($"offset:{name}", offset);
            }

            storage.Commit();
            foreach (var (_, _, reader) in stores.Values)
            {
                reader.Reset();
            }
        }
    }

    public void Deactivate() => Array.ForEach(writers, static store => store.Reset());

    public void Dispose()
    {
        lock (gate)
        {
            if (!isDisposed)
            {
                isDisposed = true;
                Deactivate();
                storage.Dispose();
            }
        }
    }

    private static bool IsCached(StoreDefinition store) =>
        store is { Caching: true, RetainDuplicates: false, Kind: not StateStoreKind.Versioned };

    private void RequireUnchanged(StoreDefinition store, string setting, long value)
    {
        var name = $"{setting}:{store.Name}";
        if (storage.GetNumber(name) is { } stored && stored != value)
        {
            throw new CorruptStateException($"The setting '{setting}' of store '{store.Name}' has changed since its files were written.");
        }

        storage.SetNumber(name, value);
    }

    private sealed class StoreFactory(ITaskStorage storage, long cacheBytes) : IStoreDefinitionVisitor<TaskStore>
    {
        public TaskStore Visit<TKey, TValue>(StoreDefinition<TKey, TValue> definition)
        {
            TaskStore store = definition.Kind switch
            {
                StateStoreKind.KeyValue => new KeyValueTaskStore<TKey, TValue>(definition, storage, cacheBytes),
                StateStoreKind.Window => new WindowTaskStore<TKey, TValue>(definition, storage, cacheBytes),
                StateStoreKind.Session => new SessionTaskStore<TKey, TValue>(definition, storage, cacheBytes),
                _ => new VersionedTaskStore<TKey, TValue>(definition, storage),
            };
            store.Reset();
            return store;
        }
    }

    private sealed class GlobalReaderFactory(TaskStore reader, Lock gate) : IStoreDefinitionVisitor<object>
    {
        public object Visit<TKey, TValue>(StoreDefinition<TKey, TValue> definition) =>
            new GlobalStoreReader<TKey, TValue>(definition.Name, (IKeyValueStore<TKey, TValue>)reader, gate);
    }
}
