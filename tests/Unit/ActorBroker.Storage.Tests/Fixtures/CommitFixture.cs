using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Tests.Fixtures;

/// <summary>The logs of one directory with its commit log, on a disk in memory.</summary>
internal sealed class CommitFixture : IDisposable
{
    public const string Root = "/data";

    private static readonly TopicId Id = TopicId.NewRandom();

    private readonly int commitLogBytes;
    private readonly LogConfig config;

    public CommitFixture(int seed = 0, int commitLogBytes = 1 << 20, LogConfig? config = null)
    {
        (Disk, this.commitLogBytes, this.config) = (new MemoryFileSystem(seed), commitLogBytes, config ?? LogConfig.Default);
        Logs = Open();
    }

    public MemoryFileSystem Disk { get; }

    public LogManager Logs { get; private set; }

    public bool HasCommitFiles => Disk.Paths.Any(static path => path.Contains(LogFileNames.CommitLog, StringComparison.Ordinal));

    public PartitionLog this[int partition] => Logs.GetOrCreate(new TopicPartition("orders", partition), Id, config);

    /// <summary>Appends a batch of so many bytes of values.</summary>
    /// <returns>The batch as the log has it.</returns>
    public byte[] Append(int partition, int bytes = 100, int epoch = 1)
    {
        var batch = Batches.Plain(1, bytes);
        Assert.Equal(AppendStatus.Appended, this[partition].Append(batch, new LeaderEpoch(epoch), 0).Status);
        return batch;
    }

    /// <summary>Asks for commits, and returns what waits for them: null, or the first error.</summary>
    public Func<Exception?> Request(params int[] partitions)
    {
        var listener = new Listener();
        Array.ForEach(partitions, partition => Logs.RequestCommit(this[partition], listener));
        return () => partitions.Select(_ => listener.Take()).ToList().Find(static error => error is not null);
    }

    public void Commit(params int[] partitions) => Assert.Null(Request(partitions)());

    /// <summary>Gives logs a first record that is synced in their own files, so that the next ones are for the commit log.</summary>
    public byte[][] Begin(int count)
    {
        byte[][] first = [.. Enumerable.Range(0, count).Select(partition => Append(partition))];
        Commit([.. Enumerable.Range(0, count)]);
        return first;
    }

    /// <summary>All bytes of a log.</summary>
    public byte[] Content(int partition) => [.. Disk.Paths
        .Where(path => Path.GetDirectoryName(path) == this[partition].DirectoryPath && path.EndsWith(".log", StringComparison.Ordinal)).Order(StringComparer.Ordinal).SelectMany(Disk.Content)];

    /// <summary>From this moment on nothing reaches the disk; then the node starts again.</summary>
    public void LosePower() => Restart(Disk.LosePower);

    public void Restart(Action meanwhile)
    {
        Disk.Fault = static (_, _) => new IOException("the power is gone");
        Logs.Dispose();
        Disk.Fault = null;
        meanwhile();
        Logs = Open();
    }

    public void Dispose() => Logs.Dispose();

    private LogManager Open() =>
        LogManager.Open(new LogManagerOptions { Directories = [Root], NodeId = new NodeId(1), FileSystem = Disk, CommitLogBytes = commitLogBytes, FlushThreads = 2, ConfigOf = _ => config });

    private sealed class Listener : IFlushListener
    {
        private readonly BlockingCollection<Exception?> heard = [];

        public Exception? Take() => heard.TryTake(out var error, TimeSpan.FromSeconds(30)) ? error : throw new TimeoutException("nobody told of the commit");

        public void OnFlushed(IFlushable log) => heard.Add(null);

        public void OnFlushFailed(IFlushable log, Exception error) => heard.Add(error);
    }
}
