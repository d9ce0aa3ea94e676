using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>Several log directories on a disk in memory: moving replicas, failing and full disks.</summary>
public sealed partial class DirectoriesTests
{
    private static readonly TopicPartition Partition = new("orders", 0);
    private static readonly TopicId Id = TopicId.NewRandom();

    private readonly MemoryFileSystem disk = new();
    private readonly List<string> events = [];
    private long nowMs = 1000;

    /// <summary>The start after the next one cannot tell that the power had failed, and would claim to have all records of that registration.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_last_registration_is_forgotten_only_after_a_power_failure(bool losesPower)
    {
        const string file = $"/a/{LogFileNames.BrokerEpoch}";
        using (Open())
        {
            AtomicFile.WriteText(disk, file, "7", sync: true);
        }

        (losesPower ? (Action)disk.LosePower : disk.KillProcess)();
        using var again = Open();

        Assert.Equal(losesPower ? null : "7", AtomicFile.TryReadText(disk, file));
    }

    [Fact]
    public void A_log_that_may_be_in_a_failed_directory_is_not_begun_anew()
    {
        using (var manager = Open())
        {
            Append(manager.GetOrCreate(Partition, Id, LogConfig.Default), 3);
        }

        disk.KillProcess();
        disk.Fault = (operation, path) => path.StartsWith("/a", StringComparison.Ordinal) && operation == "list" ? new IOException("broken") : null;
        using (var manager = Open())
        {
            var error = Assert.Throws<DirectoryOfflineException>(() => manager.GetOrCreate(Partition, Id, LogConfig.Default, isNew: false));
            Assert.Equal("/a", error.Path);
            Assert.Equal("/b", manager.GetOrCreate(new TopicPartition("new", 0), Id, LogConfig.Default).Directory.Path);
        }
        disk.Fault = null;
        disk.KillProcess();
        using var again = Open();

        Assert.Equal(3, again.GetOrCreate(Partition, Id, LogConfig.Default, isNew: false).View.LogEndOffset.Value);
    }

    [Fact]
    public void A_directory_that_is_not_ours_is_refused()
    {
        using var manager = Open();
        var log = manager.GetOrCreate(Partition, Id, LogConfig.Default);

        Assert.Throws<LogDirectoryException>(() => manager.BeginMove(log, "/elsewhere"));
        Assert.Null(manager.BeginMove(log, log.Directory.Path));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_full_disk_frees_an_obsolete_active_segment_unless_the_log_uses_the_reserve(bool usesReserve, int deleted)
    {
        using var manager = Open(minFree: 1000);
        var log = manager.GetOrCreate(Partition, Id, LogConfig.Default with { RetentionMs = -1, UsesReserve = usesReserve });
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Plain(timestamp: nowMs), new LeaderEpoch(1), nowMs).Status);
        log.SetHighWatermark(log.View.LogEndOffset);
        log.SetLogStartOffset(log.View.LogEndOffset);
        disk.FreeBytes = 999;
        manager.Tick(nowMs);

        Assert.Equal(deleted, log.ApplyRetention(nowMs).Segments);
    }

    [Fact]
    public void A_full_disk_is_a_state_that_ends_by_itself()
    {
        using var manager = Open(minFree: 1000);
        var log = manager.GetOrCreate(Partition, Id, LogConfig.Default with { RetentionBytes = 0 });
        var metadata = manager.GetOrCreate(new TopicPartition("meta", 0), Id, LogConfig.Default with { UsesReserve = true });
        Append(log, 3);
        log.Roll();
        disk.FreeBytes = 999;
        manager.Tick(nowMs);

        Assert.Equal(AppendStatus.DiskFull, log.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
        Assert.Equal(AppendStatus.Appended, metadata.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
        Assert.NotEmpty(ReadAll(log));
        log.SetHighWatermark(log.View.LogEndOffset);
        Assert.Equal(1, log.ApplyRetention(nowMs).Segments);

        disk.FreeBytes = 1050;
        manager.Tick(nowMs);
        Assert.Equal(AppendStatus.DiskFull, log.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
        disk.FreeBytes = 1_000_000;
        manager.Tick(nowMs);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
        Assert.Equal(["/a full", "/b full", "/a not full", "/b not full"], events);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_starts_on_a_full_disk(bool clean)
    {
        using (var manager = Open())
        {
            Append(manager.GetOrCreate(Partition, Id, LogConfig.Default), 3);
            if (clean)
            {
                manager.Close();
            }
        }
        disk.KillProcess();
        disk.FreeBytes = 0;
        using var again = Open(minFree: 1);

        var log = again.Find(Partition)!;
        Assert.Equal(3, log.View.LogEndOffset.Value);
        Assert.NotEmpty(ReadAll(log));
        Assert.Equal(AppendStatus.DiskFull, log.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
        Assert.DoesNotContain(events, text => text.StartsWith("offline", StringComparison.Ordinal));
        again.WriteCheckpoints();
        disk.FreeBytes = 1_000_000;
        again.Tick(nowMs);
        Assert.Equal(AppendStatus.Appended, log.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
    }

    [Fact]
    public void One_failed_directory_does_not_stop_the_node()
    {
        using var manager = Open();
        var first = manager.GetOrCreate(Partition, Id, LogConfig.Default);
        var second = manager.GetOrCreate(new TopicPartition("orders", 1), Id, LogConfig.Default);
        Assert.NotEqual(first.Directory, second.Directory);
        disk.Fault = (operation, path) => operation == "write" && path.StartsWith(first.Directory.Path + "/", StringComparison.Ordinal) ? new IOException("broken") : null;

        Assert.Equal(AppendStatus.StorageError, first.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
        Assert.Equal(AppendStatus.Appended, second.Append(Batches.Plain(), new LeaderEpoch(1), nowMs).Status);
        manager.Tick(nowMs);
        manager.WriteCheckpoints();
        manager.Close();

        Assert.Equal(["offline " + first.Directory.Path], events);
        Assert.Contains(second.Directory.Path + "/.kafka_cleanshutdown", disk.Paths);
        Assert.DoesNotContain(first.Directory.Path + "/.kafka_cleanshutdown", disk.Paths);
    }

    [Fact]
    public void A_directory_that_cannot_be_read_at_start_is_left_out()
    {
        disk.Fault = (operation, path) => path.StartsWith("/a", StringComparison.Ordinal) && operation is "mkdir" ? new IOException("broken") : null;

        using var manager = Open();

        Assert.Equal("/b", Assert.Single(manager.Directories).Path);
        Assert.Equal(["offline /a"], events);
    }

    [Fact]
    public void A_partition_with_corrupt_metadata_is_set_aside()
    {
        using (var manager = Open())
        {
            Append(manager.GetOrCreate(Partition, Id, LogConfig.Default), 3);
            manager.Close();
        }
        disk.KillProcess();
        disk.Overwrite(disk.Paths.Single(path => path.EndsWith("partition.metadata")), "nonsense"u8.ToArray());
        using var again = Open();

        Assert.Null(again.Find(Partition));
        Assert.Contains(disk.Paths, path => path.Contains("-stray/"));
        Assert.Equal(0, again.GetOrCreate(Partition, Id, LogConfig.Default).View.LogEndOffset.Value);
    }

    /// <summary>Of directories; where names of open files are held, their files go one by one.</summary>
    private void FailRenames(string ending) => disk.Fault = (operation, path) =>
        operation == "rename" && !path.EndsWith(AtomicFile.TemporarySuffix, StringComparison.Ordinal)
            && (disk.HoldsOpenNames ? Path.GetDirectoryName(path)! : path).EndsWith(ending, StringComparison.Ordinal) ? new IOException("crash") : null;

    private static string Other(LogManager manager, PartitionLog log) => manager.Directories.Single(directory => directory.State != log.Directory).Path;

    private List<byte[]> Append(PartitionLog log, int count)
    {
        var batches = new List<byte[]>();
        for (var i = 0; i < count; i++)
        {
            batches.Add(Batches.Of(9, 0, (int)log.View.LogEndOffset.Value));
            Assert.Equal(AppendStatus.Appended, log.Append(batches[^1], new LeaderEpoch(1), nowMs++).Status);
        }
        return batches;
    }

    private static byte[] ReadAll(PartitionLog log)
    {
        using var bytes = new MemoryStream();
        var next = log.View.LogStartOffset;
        while (next < log.View.LogEndOffset)
        {
            var slice = log.View.Read(next, 1 << 20, log.View.LogEndOffset, true).Slice;
            var range = slice.ToArray();
            slice.Release();
            bytes.Write(range);
            next = new Offset(LogFixture.LastOffset(range) + 1);
        }
        return bytes.ToArray();
    }

    private LogManager Open(long minFree = 0) => LogManager.Open(
        new LogManagerOptions
        {
            Directories = ["/a", "/b"], NodeId = new NodeId(1), FileSystem = disk, ClockMs = () => nowMs, MinFreeBytes = minFree, ClusterId = "test-cluster",
        },
        new Listener(events));

    private sealed class Listener(List<string> events) : IStorageListener
    {
        public void DirectoryLoading(string path, int logs, bool wasCleanShutdown)
        {
        }

        public void LogLoaded(string path, TopicPartition partition, int loaded, int total, RecoveryReport? report)
        {
        }

        public void DirectoryOffline(string path, Exception error) => events.Add("offline " + path);

        public void DiskFullChanged(string path, bool isFull, long availableBytes) => events.Add($"{path} {(isFull ? "full" : "not full")}");

        public void Warning(string message)
        {
        }
    }
}
