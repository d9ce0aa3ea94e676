namespace ActorBroker.Model.Options;

/// <summary>The settings of the REST service.</summary>
internal sealed record RestOptions
{
    /// <summary>Gets whether the service is available. The default is true.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>Gets the address of the service's dedicated port, or null if it uses only the console's port.</summary>
    public HostPort? Listener { get; init; }

    /// <summary>Gets the maximum number of records in a request or a response.</summary>
    public int MaxRecords { get; init; } = 100_000;

    /// <summary>Gets the maximum size of the records in a response, in bytes. The first record may exceed it.</summary>
    public int MaxResponseBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Gets the maximum number of consumer instances, queue readers, tails and fetches on a node.</summary>
    public int MaxConsumers { get; init; } = 1000;

    /// <summary>Gets the time after which an unused consumer instance or queue reader is closed, in milliseconds.</summary>
    public int ConsumerIdleTimeoutMs { get; init; } = 300_000;

    /// <summary>Gets how long an operation is retried while the cluster is unavailable, in milliseconds.</summary>
    public int RequestTimeoutMs { get; init; } = 30_000;
}
