using RocksDbSharp;

namespace ActorBroker.Streams;

/// <summary>
/// Holds stores in RocksDB, one database for each task, under <see cref="StreamsOptions.StateDirectory"/>. State can
/// exceed memory, and a restart restores only the end of each changelog.
/// </summary>
public sealed class RocksDbStoreEngine : StoreEngine, IDiskStoreEngine
{
    private const long MinBudgetBytes = 8 << 20;
    private const long DefaultBudgetBytes = 128 << 20;

    // These native objects live as long as the process.
    private static readonly Lock Gate = new();
    private static readonly Cache Blocks = Cache.CreateLru(DefaultBudgetBytes);

    // Without a size, the manager only charges memtables to the cache, and never flushes them.
    private static readonly nint WriteBuffers = Native.Instance.rocksdb_write_buffer_manager_create_with_cache(0, Blocks.Handle, 0);
    private static readonly MemtableBudget Memtables = new(DefaultBudgetBytes / 2);
    private static readonly DbOptions Options = CreateOptions();

    /// <summary>
    /// Gets or sets the memory that all databases of the process share for blocks, indexes, filters and memtables. The
    /// default is 128 MiB and the minimum is 8 MiB. A change also applies to open databases.
    /// </summary>
    public static long MemoryBudgetBytes
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, MinBudgetBytes, nameof(MemoryBudgetBytes));
            lock (Gate)
            {
                Blocks.SetCapacity((ulong)value);
                Memtables.SetLimit(value / 2);
                field = value;
            }
        }
    } = DefaultBudgetBytes;

    /// <summary>Gets the memory that counts against <see cref="MemoryBudgetBytes"/>.</summary>
    public static long MemoryUsedBytes => (long)Blocks.GetUsage();

    private Action<long>? Resized { get; init; }

    void IDiskStoreEngine.LimitMemory(long bytes) => MemoryBudgetBytes = Math.Max(bytes, MinBudgetBytes);

    StoreEngine IDiskStoreEngine.Observe(Action<long> resized) => new RocksDbStoreEngine { Resized = resized };

    internal override ITaskStorage Open(string directory) => new RocksDbTaskStorage(Options, Memtables, directory) { Resized = Resized };

    private static DbOptions CreateOptions()
    {
        // Partitioned indexes and filters are cached in small blocks, so they cannot outgrow the budget or evict each other.
        var table = new BlockBasedTableOptions()
            .SetBlockCache(Blocks)
            .SetCacheIndexAndFilterBlocks(true)
            .SetIndexType(BlockBasedTableIndexType.TwoLevelIndex)
            .SetFilterPolicy(BloomFilterPolicy.Create(10, false));
        Native.Instance.rocksdb_block_based_options_set_partition_filters(table.Handle, 1);

        // A damaged write-ahead log is replayed up to the last intact commit, and the changelog supplies the rest.
        var options = new DbOptions()
            .SetCreateIfMissing()
            .SetBlockBasedTableFactory(table)
            .SetWalRecoveryMode(Recovery.PointInTime)
            .SetWriteBufferSize(32 << 20)
            .SetArenaBlockSize(128 << 10)
            .SetMaxOpenFiles(256)
            .SetInfoLogLevel(InfoLogLevel.Warn)
            .SetMaxLogFileSize(1 << 20)
            .SetKeepLogFileNum(2);
        Native.Instance.rocksdb_options_set_write_buffer_manager(options.Handle, WriteBuffers);

        // Preallocation would take a memtable's size on disk for each task, however small its state.
        Native.Instance.rocksdb_options_set_allow_fallocate(options.Handle, 0);
        return options;
    }
}
