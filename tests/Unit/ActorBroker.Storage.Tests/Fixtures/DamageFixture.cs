using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Recovery;

namespace ActorBroker.Storage.Tests.Fixtures;

/// <summary>A log directory whose log has several segments, epochs and transactions, and a raised log start.</summary>
internal sealed class DamageFixture : IDisposable, IStorageListener
{
    public const string Root = "/data";
    public const long FirstTimestamp = 1_700_000_000_000;
    public const long RetentionMs = 3_600_000;
    public static readonly TopicPartition Partition = new("orders", 0);
    public static readonly Offset LogStart = new(10);

    private static readonly LogConfig Config = new() { IndexIntervalBytes = 300, RetentionMs = RetentionMs, FileDeleteDelayMs = 0 };

    public DamageFixture()
    {
        Logs = Open();
        var log = Logs.GetOrCreate(Partition, LogFixture.Id, Config);
        var sequence = 0;
        for (var step = 0; step < 80; step++)
        {
            var (timestamp, epoch) = (FirstTimestamp + (step * 10), new LeaderEpoch(1 + (step / 30 * 2)));
            var batch = (step % 5) switch
            {
                1 => Batches.Of(7, 0, sequence++, transactional: true, timestamp: timestamp),
                3 => Batches.Marker(7, 0, commit: step % 10 == 3, timestamp: timestamp),
                _ => Batches.Plain(1 + (step % 3), 40, timestamp),
            };
            Transactions.Admit(log, batch);
            Assert.Equal(AppendStatus.Appended, log.Append(batch, epoch, timestamp).Status);
            if (step is 21 or 41 or 56)
            {
                log.Roll();
            }
        }

        log.SetHighWatermark(log.View.LogEndOffset - 3);
        log.SetLogStartOffset(LogStart);
        log.Flush();
        Logs.WriteCheckpoints();
    }

    public MemoryFileSystem Disk { get; } = new(0);

    public LogManager Logs { get; private set; }

    public PartitionLog Log => Logs.Find(Partition)!;

    public LogView View => Log.View;

    public List<string> Warnings { get; } = [];

    /// <summary>Gets whether the node would tell the controller that the partition lost records.</summary>
    public bool ReportsLoss => new DurabilityLedger(Logs, Guid.NewGuid()).Report.TruncatedPartitions.Length > 0;

    public List<string> Files(string ending) =>
        [.. Disk.Paths.Where(path => path.EndsWith(ending, StringComparison.Ordinal) && Disk.FileExists(path))
            .Order(StringComparer.Ordinal)];

    public void Restart(bool isClean, Action meanwhile)
    {
        if (isClean)
        {
            Logs.Close();
        }

        Logs.Dispose();
        Disk.KillProcess();
        meanwhile();
        Logs = Open();
    }

    /// <summary>Returns what a consumer gets at an offset, or null for an error.</summary>
    public byte[]? Read(Offset from, int maxBytes = 1 << 20, ChecksumCheck checksums = ChecksumCheck.Always)
    {
        var read = View.ReadChecked(from, maxBytes, View.LogEndOffset, atLeastOneBatch: true, checksums);
        var bytes = read.Slice.ToArray();
        read.Slice.Release();
        Assert.NotEqual(ReadStatus.OffsetOutOfRange, read.Status);
        return read.Status == ReadStatus.Ok ? bytes : null;
    }

    public void Dispose() => Logs.Dispose();

    void IStorageListener.Warning(string message) => Warnings.Add(message);

    void IStorageListener.DirectoryOffline(string path, Exception error) => Warnings.Add(error.ToString());

    void IStorageListener.DirectoryLoading(string path, int logs, bool wasCleanShutdown)
    {
        // Progress is not part of these tests.
    }

    void IStorageListener.LogLoaded(string path, TopicPartition partition, int loaded, int total, RecoveryReport? report)
    {
        // Progress is not part of these tests.
    }

    private LogManager Open() => LogManager.Open(
        new LogManagerOptions
        {
            Directories = [Root], NodeId = new NodeId(1), ClusterId = "cluster", FileSystem = Disk, FlushThreads = 1,
            ConfigOf = _ => Config,
        },
        this);
}
