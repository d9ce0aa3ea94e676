using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>Holds the committed data of stores. The package ActorBroker.Streams.RocksDb has an engine that uses disks.</summary>
public abstract class StoreEngine
{
    private protected StoreEngine()
    {
    }

    /// <summary>Gets the engine that holds all data in memory, and restores it from the changelogs at each start.</summary>
    public static StoreEngine InMemory { get; } = new MemoryStoreEngine();

    /// <summary>Opens one task's data. An engine without files does not create the directory.</summary>
    internal abstract ITaskStorage Open(string directory);
}

/// <summary>An engine with files. A host that cannot reference its native library loads it by name and uses this interface.</summary>
internal interface IDiskStoreEngine
{
    /// <summary>Sets the memory that all stores of the process share, raised to the engine's minimum.</summary>
    void LimitMemory(long bytes);

    /// <summary>Creates an engine that reports the change in a task's size, in bytes, after each commit and when it closes.</summary>
    StoreEngine Observe(Action<long> resized);
}

internal readonly record struct TableRow(byte[] Key, byte[] Value);

/// <summary>A task's committed data: ordered tables of bytes, and named numbers. Only reads may run concurrently.</summary>
internal interface ITaskStorage : IDisposable
{
    bool IsPersistent { get; }

    long? GetNumber(string name);

    /// <summary>Returns a table's id, and creates the table if it is missing.</summary>
    int OpenTable(string name);

    /// <summary>Returns a value, which is valid until the next write.</summary>
    OptionalBytes Get(int table, ReadOnlySpan<byte> key);

    /// <summary>Adds the first rows of a range. No iterator outlives the call, so an abandoned scan leaks nothing.</summary>
    void Read(int table, StoreKeyRange range, int limit, Queue<TableRow> rows);

    void SetNumber(string name, long value);

    /// <summary>Writes a value, or deletes the key if there is none.</summary>
    void Write(int table, ReadOnlySpan<byte> key, OptionalBytes value);

    /// <summary>Deletes all keys below <paramref name="to"/>, given that there are none below <paramref name="from"/>.</summary>
    void Truncate(int table, byte[] from, byte[] to);

    /// <summary>Stores the preceding writes atomically. No read may come between them and this call.</summary>
    void Commit();
}
