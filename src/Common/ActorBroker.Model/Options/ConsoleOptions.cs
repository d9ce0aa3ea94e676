namespace ActorBroker.Model.Options;

/// <summary>The web console.</summary>
public sealed record ConsoleOptions
{
    public bool Enabled { get; init; } = true;

    /// <summary>Where browsers reach it; port 0 for any that is free.</summary>
    public HostPort Listener { get; init; } = new("127.0.0.1", 8080);

    /// <summary>Gets whether a console without a login may listen beyond loopback. The default is false.</summary>
    public bool AllowRemoteAnonymous { get; init; }

    /// <summary>The name of the listener through which the console works with the cluster; null lets the node choose.</summary>
    public string? ClientListener { get; init; }

    /// <summary>Its certificates; null for plain text.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>Names under which browsers may reach it, beside addresses, <c>localhost</c> and the machine's name.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>Whether it only shows.</summary>
    public bool ReadOnly { get; init; }

    /// <summary>Users that may be logged in at the same time.</summary>
    public int MaxSessions { get; init; } = 100;

    /// <summary>When a session ends, whatever its user does, in milliseconds.</summary>
    public long SessionMaxMs { get; init; } = 12 * 60 * 60 * 1000;

    /// <summary>When a session ends that is not used, in milliseconds.</summary>
    public long SessionIdleMs { get; init; } = 60 * 60 * 1000;

    /// <summary>Most metrics of topics, groups and the node whose history is kept, a hundred kilobytes of disk each; 0 for no history.</summary>
    public int HistoryMaxSeries { get; init; } = 2_000;

    /// <summary>Whether clients are asked for their metrics (KIP-714) to be shown.</summary>
    public bool ClientMetrics { get; init; }

    /// <summary>What it shows to nobody.</summary>
    public IReadOnlyList<MaskingRule> Masking { get; init; } = [];

    /// <summary>Where schemas are found that values name by their id; null for nowhere.</summary>
    public Uri? SchemaRegistry { get; init; }
}
