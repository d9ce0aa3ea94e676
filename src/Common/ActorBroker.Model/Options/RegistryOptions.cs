namespace ActorBroker.Model.Options;

/// <summary>The settings of the schema registry.</summary>
internal sealed record RegistryOptions
{
    /// <summary>Gets whether the service is available. The default is true.</summary>
    public bool Enabled { get; init; } = true;

    /// <summary>Gets the address of the service's dedicated port, or null if it uses only the console's port.</summary>
    public HostPort? Listener { get; init; }

    /// <summary>Gets the topic that stores the registry's state.</summary>
    public string Topic { get; init; } = "_schemas";

    /// <summary>Gets the maximum size of a schema's record, in bytes.</summary>
    public int MaxSchemaBytes { get; init; } = 1_000_000;

    /// <summary>Gets how long a request waits while the topic is unavailable, in milliseconds.</summary>
    public int RequestTimeoutMs { get; init; } = 20_000;
}
