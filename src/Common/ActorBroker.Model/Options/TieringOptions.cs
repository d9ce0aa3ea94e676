using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>The node's settings for tiered storage. The <c>tiering</c> section of hocon/reference.conf describes each.</summary>
internal sealed record TieringOptions
{
    /// <summary>Gets the <c>s3://</c> URL or the full path of the store, or null.</summary>
    public string? Store { get; init; }

    /// <summary>Gets the bucket's settings; null unless the store is a bucket.</summary>
    public S3StoreOptions? S3 { get; init; }

    public bool IsEnabled => Store is not null;

    public int TaskIntervalMs { get; init; } = 30_000;

    public int MaxConcurrentCopies { get; init; } = 4;

    public int DeleteGraceMs { get; init; } = 900_000;

    public int MaxSegments { get; init; } = 1_000_000;

    public int RequestTimeoutMs { get; init; } = 30_000;

    public int ChunkBytes { get; init; } = 1 << 20;

    public long CacheBytes { get; init; } = 256 << 20;

    public int ReadAheadBytes { get; init; } = 16 << 20;

    public int MaxConcurrentReads { get; init; } = 16;

    public int FetchMaxWaitMs { get; init; } = 500;

    public long MaxCopyBytesPerSecond { get; init; } = long.MaxValue;

    public long MaxFetchBytesPerSecond { get; init; } = long.MaxValue;
}

/// <param name="Prefix">Empty, or ends with '/'.</param>
internal sealed record S3StoreOptions(string Bucket, string Prefix, string Region)
{
    public Uri? Endpoint { get; init; }

    public bool PathStyle { get; init; } = true;

    public Secret? AccessKey { get; init; }

    public Secret? SecretKey { get; init; }
}
