namespace ActorBroker.Model.Options;

/// <summary>The data directories and their maintenance.</summary>
public sealed record StorageOptions
{
    private const string AllDirs = "*";

    /// <summary>
    /// The data directories. Relative paths start at the working directory. A new partition is placed in the directory with the fewest
    /// partitions.
    /// </summary>
    /// <remarks>The property holds absolute paths.</remarks>
    [NodeSetting("data-dirs", Kafka = "log.dirs, log.dir", Note = "default /tmp/kafka-logs", Default = """["data"]""")]
    public IReadOnlyList<string> DataDirs { get; init; } = [Path.GetFullPath("data")];

    /// <summary>
    /// Data directories that receive no new replicas while another directory is available. With *, the controller places no new replicas on
    /// this node. Existing replicas remain and can be moved. Can be changed at run time.
    /// </summary>
    [NodeSetting("cordoned-dirs", Kafka = "cordoned.log.dirs")]
    public IReadOnlyList<string> CordonedDirs { get; init; } = [];

    /// <summary>The number of partitions per directory that are recovered concurrently after a crash.</summary>
    [NodeSetting("recovery-threads-per-data-dir", Min = 1, Max = 1_024, Kafka = "num.recovery.threads.per.data.dir",
        Note = "default 1 before 4.0")]
    public int RecoveryThreadsPerDataDir { get; init; } = 2;

    /// <summary>How often the node checks for segments that exceed their retention.</summary>
    [NodeSetting("retention-check-interval", Min = 1, Kafka = "log.retention.check.interval.ms")]
    public long RetentionCheckIntervalMs { get; init; } = 300_000;

    /// <summary>How often each log's last fsynced offset is checkpointed. Recovery starts at that offset.</summary>
    [NodeSetting("recovery-point-checkpoint-interval", Min = 1, Kafka = "log.flush.offset.checkpoint.interval.ms")]
    public int RecoveryPointCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary>How often log start offsets are checkpointed.</summary>
    [NodeSetting("start-offset-checkpoint-interval", Min = 1, Kafka = "log.flush.start.offset.checkpoint.interval.ms")]
    public int StartOffsetCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary>How often high watermarks are checkpointed.</summary>
    [NodeSetting("high-watermark-checkpoint-interval", Min = 1, Kafka = "replica.high.watermark.checkpoint.interval.ms")]
    public long HighWatermarkCheckpointIntervalMs { get; init; } = 5_000;

    /// <summary>
    /// Minimum free space on each data directory's file system. Below it, produce requests fail with KAFKA_STORAGE_ERROR, while fetches,
    /// deletions, retention, compaction and metadata updates continue. Writes resume at 10% above the minimum. The node holds half of this
    /// space, up to 8 MiB, in a reserve file so that other programs cannot use it (docs/operations/resource-limits.md). With 0, there is no
    /// reserve and writes fail only when the disk is full.
    /// </summary>
    [NodeSetting("min-free-bytes", Note = "Kafka takes a full directory offline")]
    public long MinFreeBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Maximum size of each directory's commit log. With flush.mode = group-commit, new records of all partitions are copied to it so that
    /// one fsync covers them all. While it is full, or with 0, each partition syncs its own files, which is equally safe but slower.
    /// </summary>
    [NodeSetting("commit-log-bytes", Max = 1024 * 1024 * 1024)]
    public int CommitLogBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Maximum idle log files kept open; other files are reopened on demand. Capped at half of the process's file descriptor limit (ulimit
    /// -n), to leave descriptors for connections.
    /// </summary>
    [NodeSetting("max-open-files", Min = 16, Max = 1_000_000, Note = "Kafka keeps all files open")]
    public int MaxOpenFiles { get; init; } = 100_000;

    [NodeSection("cleaner")]
    public CleanerOptions Cleaner { get; init; } = new();

    [NodeSection("scrub")]
    public ScrubOptions Scrub { get; init; } = new();

    [NodeSection("mover")]
    public MoverOptions Mover { get; init; } = new();

    /// <param name="directory">One of <see cref="DataDirs"/>.</param>
    public bool IsCordoned(string directory) => CordonedDirs.Contains(AllDirs) || CordonedDirs.Any(cordoned => IsSame(cordoned, directory));

    /// <summary>Null when these directories may be cordoned, else what is in the way.</summary>
    public string? CordonProblem(IReadOnlyList<string> directories) =>
        directories.Contains(AllDirs) ? directories.Count > 1 ? $"When cordoned.log.dirs is set to {AllDirs}, it must not contain other values" : null
        : directories.Where(cordoned => !DataDirs.Any(directory => IsSame(cordoned, directory))).ToList() is { Count: > 0 } missing
            ? $"All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : {string.Join(", ", missing)}"
        : null;

    private static bool IsSame(string written, string directory) => written.Length > 0 && Path.GetFullPath(written) == directory;
}

/// <summary>Moves replicas between the data directories (AlterReplicaLogDirs).</summary>
public sealed record MoverOptions
{
    /// <summary>Maximum concurrent replica moves between data directories; 0 uses the number of directories.</summary>
    [NodeSetting("threads", Max = 1_024, Kafka = "num.replica.alter.log.dirs.threads")]
    public int Threads { get; init; }

    /// <summary>Maximum bytes per second copied by all moves together; 0 for no limit.</summary>
    [NodeSetting("max-bytes-per-second", Kafka = "replica.alter.log.dirs.io.max.bytes.per.second", Note = "dynamic only")]
    public long MaxBytesPerSecond { get; init; }
}

/// <summary>
/// The scrubber periodically verifies the batch checksums of all logs. Corrupt data is logged, counted, withheld from clients and repaired
/// from another replica.
/// </summary>
public sealed record ScrubOptions
{
    /// <summary>Whether the scrubber periodically verifies the checksums of all logs.</summary>
    [NodeSetting("enabled")]
    public bool Enabled { get; init; } = true;

    /// <summary>Maximum bytes per second that the scrubber reads; 0 for no limit.</summary>
    [NodeSetting("bytes-per-second")]
    public long BytesPerSecond { get; init; } = 10 * 1024 * 1024;

    /// <summary>
    /// The delay between scrub passes. The first pass starts ten minutes after startup, or after this interval if it is shorter.
    /// </summary>
    [NodeSetting("interval", Min = 1)]
    public int IntervalMs { get; init; } = 24 * 60 * 60 * 1000;
}

/// <summary>Compacts topics with cleanup.policy=compact, including __consumer_offsets, one log at a time and the dirtiest first.</summary>
public sealed record CleanerOptions
{
    /// <summary>Whether compaction runs. Without it, compacted topics grow indefinitely.</summary>
    [NodeSetting("enabled", Kafka = "log.cleaner.enable")]
    public bool Enabled { get; init; } = true;

    /// <summary>
    /// Maximum memory for the keys of the log being compacted, at 24 bytes per key. A log with more keys needs several passes.
    /// </summary>
    [NodeSetting("offset-map-bytes", Min = 1_024, Kafka = "log.cleaner.dedupe.buffer.size")]
    public long OffsetMapBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>Maximum bytes per second that compaction reads and writes; 0 for no limit.</summary>
    [NodeSetting("max-bytes-per-second", Kafka = "log.cleaner.io.max.bytes.per.second",
        Note = "a floating-point number, unlimited by default")]
    public long MaxBytesPerSecond { get; init; }

    /// <summary>How long to wait when no log needs compaction.</summary>
    [NodeSetting("backoff", Min = 1, Kafka = "log.cleaner.backoff.ms")]
    public int BackoffMs { get; init; } = 15_000;
}
