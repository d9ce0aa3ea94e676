namespace ActorBroker.Model.Options;

/// <summary>Scheduled backups of the whole cluster to an object store (docs/operations/bucket-backups.md).</summary>
internal sealed record BackupOptions
{
    /// <summary>
    /// The store: "s3://BUCKET/PREFIX", "azure://CONTAINER/PREFIX", or the absolute path of an existing directory that all brokers share.
    /// Use the same backup settings on every broker. With null, the cluster runs no backups.
    /// </summary>
    [NodeSetting("store")]
    public string? Store { get; init; }

    [NodeSection("s3")]
    public S3Options S3 { get; init; } = new();

    [NodeSection("azure")]
    public AzureBlobOptions Azure { get; init; } = new();

    /// <summary>The time from the start of one backup to the start of the next. A failed backup is retried within a minute.</summary>
    [NodeSetting("interval", Min = 100, Max = 31_536_000_000)]
    public long IntervalMs { get; init; } = 3_600_000;

    /// <summary>The age after which a restore point may be deleted; -1 to keep all points.</summary>
    [NodeSetting("retention", Min = -1, Max = 3_153_600_000_000)]
    public long RetentionMs { get; init; } = 604_800_000;

    /// <summary>The number of latest restore points that are kept whatever their age.</summary>
    [NodeSetting("min-points", Min = 1)]
    public int MinPoints { get; init; } = 3;

    /// <summary>The age of the last good backup at which doctor and the alert report it; 0 for two intervals plus an hour.</summary>
    [NodeSetting("max-age", Max = 3_153_600_000_000)]
    public long MaxAgeMs { get; init; }

    /// <summary>A regular expression for the whole names of topics to leave out; null for none.</summary>
    [NodeSetting("exclude")]
    public string? Exclude { get; init; }

    /// <summary>
    /// Whether backups refer to the segments in tiering.store instead of copying them. Those records are then lost with that store, and
    /// when their topic is deleted or its retention removes them.
    /// </summary>
    [NodeSetting("refer-to-tiered-segments")]
    public bool RefersToTieredSegments { get; init; }
}
