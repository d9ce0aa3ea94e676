namespace ActorBroker.Model.Options;

/// <summary>Tiered storage, which moves the old segments of topics with remote.storage.enable=true to an object store.</summary>
internal sealed record TieringOptions
{
    /// <summary>
    /// The store: "s3://BUCKET/PREFIX", "azure://CONTAINER/PREFIX", or the absolute path of an existing directory that all brokers share.
    /// Set the same store on every node. With null, tiered storage is off.
    /// </summary>
    [NodeSetting("store")]
    public string? Store { get; init; }

    [NodeSection("s3")]
    public S3Options S3 { get; init; } = new();

    [NodeSection("azure")]
    public AzureBlobOptions Azure { get; init; } = new();

    public bool IsEnabled => Store is not null;

    /// <summary>How often a broker checks the store and looks for segments to copy or delete. Also the longest retry backoff.</summary>
    [NodeSetting("task-interval", Min = 10, Max = 3_600_000)]
    public int TaskIntervalMs { get; init; } = 30_000;

    /// <summary>The maximum number of segments that a broker copies concurrently.</summary>
    [NodeSetting("max-concurrent-copies", Min = 1, Max = 256)]
    public int MaxConcurrentCopies { get; init; } = 4;

    /// <summary>
    /// The objects of an abandoned upload are deleted immediately, and again after this time, in case a write arrives late.
    /// </summary>
    [NodeSetting("delete-grace")]
    public int DeleteGraceMs { get; init; } = 900_000;

    /// <summary>The maximum number of remote segments in the cluster. At the limit, further segments stay on local disks.</summary>
    [NodeSetting("max-segments", Min = 1)]
    public int MaxSegments { get; init; } = 1_000_000;

    /// <summary>How long a request to the store may take. An upload fails only after this long without progress.</summary>
    [NodeSetting("request-timeout", Min = 100, Max = 3_600_000)]
    public int RequestTimeoutMs { get; init; } = 30_000;

    /// <summary>The unit in which newly uploaded segments are checksummed, read and cached. A larger batch forms one chunk.</summary>
    [NodeSetting("chunk-size", Min = 4096, Max = 16 << 20)]
    public int ChunkBytes { get; init; } = 1 << 20;

    /// <summary>
    /// The memory for remote reads, including read-ahead and unsent responses. It is allocated on demand. Remote reads wait while it is
    /// exhausted.
    /// </summary>
    [NodeSetting("cache-size", Min = 1 << 20, Max = 16L << 30)]
    public long CacheBytes { get; init; } = 256 << 20;

    /// <summary>How far the broker reads ahead of a consumer in each partition, within half of the cache. 0 disables read-ahead.</summary>
    [NodeSetting("read-ahead", Max = 1 << 30)]
    public int ReadAheadBytes { get; init; } = 16 << 20;

    /// <summary>The maximum number of concurrent read requests from a broker to the store.</summary>
    [NodeSetting("max-concurrent-reads", Min = 1, Max = 1024)]
    public int MaxConcurrentReads { get; init; } = 16;

    /// <summary>
    /// How long a fetch without records waits for the store, if the client's fetch.max.wait.ms is shorter. The read continues afterwards
    /// and serves the next fetch.
    /// </summary>
    [NodeSetting("fetch-max-wait", Kafka = "remote.fetch.max.wait.ms")]
    public int FetchMaxWaitMs { get; init; } = 500;

    /// <summary>The average rate at which a broker uploads; 0 for no limit. The broker waits between segments, not within one.</summary>
    /// <remarks>The property holds <see cref="long.MaxValue"/> for no limit.</remarks>
    [NodeSetting("max-copy-bytes-per-second", Kafka = "remote.log.manager.copy.max.bytes.per.second", Default = "0")]
    public long MaxCopyBytesPerSecond { get; init; } = long.MaxValue;

    /// <summary>The average rate at which a broker reads records from the store, including read-ahead; 0 for no limit.</summary>
    /// <remarks>The property holds <see cref="long.MaxValue"/> for no limit.</remarks>
    [NodeSetting("max-fetch-bytes-per-second", Kafka = "remote.log.manager.fetch.max.bytes.per.second", Default = "0")]
    public long MaxFetchBytesPerSecond { get; init; } = long.MaxValue;
}
