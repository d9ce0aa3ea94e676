namespace ActorBroker.Model.Options;

/// <summary>The node's limits for cluster links. The <c>mirroring</c> section of hocon/reference.conf describes each setting.</summary>
internal sealed record MirroringOptions
{
    public int ConnectionsPerBroker { get; init; } = 8;

    public int FetchMaxBytes { get; init; } = 16 << 20;

    public int FetchMaxWaitMs { get; init; } = 500;

    public long MaxMemoryBytes { get; init; } = 256 << 20;

    public int RequestTimeoutMs { get; init; } = 30_000;

    public int RetryBackoffMs { get; init; } = 100;

    public int RetryBackoffMaxMs { get; init; } = 2_000;

    public int SyncIntervalMs { get; init; } = 5_000;

    public int StatusTimeoutMs { get; init; } = 5_000;

    public int PromoteQuietMs { get; init; } = 1_500;

    public IReadOnlyList<string> AllowedLocations { get; init; } = [];
}
