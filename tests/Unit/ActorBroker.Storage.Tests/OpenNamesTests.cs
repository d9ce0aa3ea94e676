using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>A disk that renames no directory while a file in it is open, as Windows' disks do.</summary>
public sealed class OpenNamesTests
{
    private static readonly TopicPartition Partition = new("orders", 0);
    private static readonly TopicId Id = TopicId.NewRandom();

    private readonly MemoryFileSystem disk = new() { HoldsOpenNames = true };

    [Fact]
    public void A_log_is_deleted_while_somebody_reads_it()
    {
        using var manager = Open();
        var log = LogOf(manager);
        var slice = log.View.Read(default, 1000, log.View.LogEndOffset, atLeastOneBatch: true).Slice;

        manager.Delete(log);

        Assert.False(disk.DirectoryExists("/a/orders-0"));
        Assert.Equal((3L, 2L), (log.View.LogEndOffset.Value, LogFixture.LastOffset(slice.ToArray())));
        slice.Release();
        manager.Tick((long)TimeSpan.FromDays(1).TotalMilliseconds);
        Assert.DoesNotContain(disk.Paths, static path => path.Contains("orders", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void What_a_crash_left_of_a_move_is_finished(int moves)
    {
        using (var manager = Open())
        {
            LogOf(manager);
        }

        disk.KillProcess();
        disk.Fault = (operation, path) => operation == "rename" && !path.EndsWith(AtomicFile.TemporarySuffix, StringComparison.Ordinal) && moves-- == 0 ? new IOException("killed") : null;
        Assert.Throws<IOException>(() => DirectoryRename.Run(disk, "/a/orders-0", "/a/orders-1"));
        disk.Fault = null;
        using var again = Open();

        Assert.Null(again.Find(Partition));
        Assert.Equal(3, again.Find(new TopicPartition("orders", 1))!.View.LogEndOffset.Value);
    }

    private static PartitionLog LogOf(LogManager manager)
    {
        var log = manager.GetOrCreate(Partition, Id, LogConfig.Default);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Plain(3), new LeaderEpoch(1), 0).Status);
        log.SetHighWatermark(log.View.LogEndOffset);
        return log;
    }

    private LogManager Open() => LogManager.Open(
        new LogManagerOptions { Directories = ["/a"], NodeId = new NodeId(1), FileSystem = disk, ClockMs = static () => 0, ClusterId = "test-cluster" });
}
