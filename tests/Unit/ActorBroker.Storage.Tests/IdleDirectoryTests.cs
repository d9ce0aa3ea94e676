using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>Each test starts with three unflushed records, in a directory whose periodic scans have stopped.</summary>
public sealed class IdleDirectoryTests : IDisposable
{
    private readonly MemoryFileSystem disk = new(0);
    private readonly LogManager logs;
    private readonly PartitionLog log;

    public IdleDirectoryTests()
    {
        logs = LogManager.Open(new LogManagerOptions { Directories = ["/data"], NodeId = new NodeId(1), FileSystem = disk });
        log = logs.GetOrCreate(LogFixture.Partition, LogFixture.Id, LogConfig.Default);
        log.Append(Batches.Plain(3), LogFixture.Epoch, 0);
        log.SetHighWatermark(new Offset(2));
        logs.WriteCheckpoints();
        logs.WriteCheckpoints();
        logs.Tick(0);
    }

    public void Dispose() => logs.Dispose();

    [Fact]
    public void No_scan_is_pending() => Assert.False(log.Directory.Scans.TryBegin(DirectoryScans.All));

    [Fact]
    public void A_flush_reaches_the_checkpoint()
    {
        log.Flush();

        Assert.Equal([3L], Checkpoint(LogFileNames.RecoveryPointCheckpoint));
    }

    [Fact]
    public void A_new_log_start_reaches_the_checkpoint()
    {
        log.SetLogStartOffset(new Offset(1));

        Assert.Equal([1L], Checkpoint(LogFileNames.LogStartOffsetCheckpoint));
    }

    [Fact]
    public void A_deleted_log_leaves_the_checkpoint()
    {
        logs.Delete(log);

        Assert.Empty(Checkpoint(LogFileNames.HighWatermarkCheckpoint));
    }

    [Fact]
    public void A_checkpoint_that_did_not_fit_is_retried_without_another_change()
    {
        log.SetHighWatermark(new Offset(3));
        disk.Fault = (operation, path) => operation == "write" ? new DiskFullException(path) : null;
        Assert.Equal([2L], Checkpoint(LogFileNames.HighWatermarkCheckpoint));

        disk.Fault = null;

        Assert.Equal([3L], Checkpoint(LogFileNames.HighWatermarkCheckpoint));
    }

    [Fact]
    public void A_new_flush_interval_applies_to_earlier_and_later_records()
    {
        log.UpdateConfig(log.Config with { FlushMs = 100 });
        logs.Tick(99);
        AwaitFlush(100);
        logs.Tick(101);

        log.Append(Batches.Plain(1), LogFixture.Epoch, 200);

        AwaitFlush(300);
    }

    private void AwaitFlush(long nowMs)
    {
        logs.Tick(nowMs);
        Assert.True(SpinWait.SpinUntil(() => log.RecoveryPoint == log.View.LogEndOffset, TimeSpan.FromMinutes(1)));
    }

    private List<long> Checkpoint(string name)
    {
        logs.WriteCheckpoints();
        return [.. OffsetCheckpointFile.Read(disk, Path.Combine(log.Directory.Path, name)).Values.Select(offset => offset.Value)];
    }
}
