namespace ActorBroker.Model.Options;

/// <summary>
/// Rate measurement for user, client id and IP quotas. Set the quotas themselves at run time, for example with kafka-configs --entity-type
/// users (docs/operations/quotas.md).
/// </summary>
public sealed record QuotaOptions
{
    /// <summary>
    /// The number of windows over which byte rates, thread time and connection rates are measured. A previously idle client can burst up to
    /// the quota of all but one window.
    /// </summary>
    [NodeSetting("window-num", Min = 1, Max = 10_000, Kafka = "quota.window.num")]
    public int WindowNum { get; init; } = 11;

    /// <summary>The length of a quota window. This is also the maximum throttle time for exceeding a request quota.</summary>
    [NodeSetting("window-size", Min = 1, Max = 3_600_000, Kafka = "quota.window.size.seconds")]
    public int WindowSizeMs { get; init; } = 1_000;

    /// <summary>The number of windows over which a client accumulates unused quota for creating and deleting partitions.</summary>
    [NodeSetting("controller-window-num", Min = 1, Max = 10_000, Kafka = "controller.quota.window.num")]
    public int ControllerWindowNum { get; init; } = 11;

    /// <summary>The length of a controller quota window.</summary>
    [NodeSetting("controller-window-size", Min = 1, Max = 3_600_000, Kafka = "controller.quota.window.size.seconds")]
    public int ControllerWindowSizeMs { get; init; } = 1_000;

    /// <summary>
    /// Maximum clients whose quota usage is tracked, at a few hundred bytes each. Above the limit, the usage of the least recently active
    /// clients is reset.
    /// </summary>
    [NodeSetting("max-counted", Min = 100, Note = "Kafka tracks a client for an hour")]
    public int MaxCounted { get; init; } = 100_000;
}
