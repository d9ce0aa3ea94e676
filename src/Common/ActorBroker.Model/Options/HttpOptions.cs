namespace ActorBroker.Model.Options;

/// <summary>The limits of the HTTP host. The <c>http</c> section of hocon/reference.conf describes them.</summary>
internal sealed record HttpOptions
{
    public int MaxBodyBytes { get; init; } = 32 * 1024 * 1024;

    public long MaxBufferedBytes { get; init; } = 512 * 1024 * 1024;

    public int MaxJsonDepth { get; init; } = 64;

    public int MaxHeaderBytes { get; init; } = 32 * 1024;

    public int MaxConnections { get; init; } = 4096;

    public int MaxCallers { get; init; } = 1000;

    /// <summary>Gets the maximum requests per second from one address; 0 for no limit.</summary>
    public int MaxRequestRate { get; init; } = 200_000;

    /// <summary>Gets the maximum failed logins per minute from one address.</summary>
    public int MaxFailedLogins { get; init; } = 10;

    /// <summary>Gets the minimum bytes per second of a body; 0 for no limit.</summary>
    public int MinDataRate { get; init; } = 240;

    public int HeaderTimeoutMs { get; init; } = 30_000;

    public int IdleTimeoutMs { get; init; } = 130_000;
}
