using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

public sealed class PacingTests : IDisposable
{
    private const int MiB = 1 << 20;

    private readonly DirectoryInfo directory = Scratch.Create("pacing-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void A_closed_segment_is_written_back_in_steps_and_the_active_one_is_not()
    {
        var log = WithClosedSegment(5);
        log.Append(3, valueSize: MiB);
        List<string> calls = [];
        log.Disk.Fault = (operation, path) =>
        {
            calls.AddRange(path.EndsWith(".log", StringComparison.Ordinal) ? [$"{operation} {path[^5]}"] : []);
            return null;
        };

        log.Log.Flush();

        Assert.Equal(["fsync 5", .. Enumerable.Repeat("writeback 0", 5), "fsync 0"], calls);
    }

    [Fact]
    public void A_failed_step_counts_as_a_failed_sync()
    {
        var log = WithClosedSegment(2);
        log.Disk.Fault = static (operation, _) => operation == "writeback" ? new IOException("broken") : null;

        Assert.Throws<DirectoryOfflineException>(() => log.Log.Flush());

        Assert.Equal(Offset.Zero, log.Log.RecoveryPoint);
    }

    [Theory]
    [InlineData(20, 1L << 40, true)]
    [InlineData(20, 0, false)]
    [InlineData(2, 1L << 40, false)]
    public void A_large_segment_is_freed_gradually_unless_the_space_is_needed(int megabytes, long freeBytes, bool isGradual)
    {
        var log = WithClosedSegment(megabytes);
        log.Log.SetHighWatermark(log.View.LogEndOffset);
        Assert.Equal(1, log.Log.ApplyRetention(log.NowMs).Segments);
        log.Disk.FreeBytes = freeBytes;
        log.State.RefreshSpace(minFreeBytes: 1, out _);

        log.State.Deletions.RunDue(long.MaxValue);

        Assert.Equal(isGradual ? 1 : 0, log.Disk.GradualDeletions);
        Assert.DoesNotContain(log.Disk.List(log.Directory), static entry => entry.Name.EndsWith(".deleted", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("nothing", 0)]
    [InlineData("hard link", 9 * MiB)]
    [InlineData("reader", 9 * MiB)]
    public void Only_a_file_that_nothing_else_can_read_is_truncated(string other, long expectedLength)
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        var path = Path.Combine(directory.FullName, "0.log");
        using var file = RealFileSystem.Instance.Open(path, FileOpenMode.CreateEmpty);
        file.Write(new byte[9 * MiB], 0);
        file.WriteBack(0, MiB);
        using var reader = other == "reader" ? RealFileSystem.Instance.Open(path, FileOpenMode.Reading) : null;
        _ = other == "hard link" ? File.CreateHardLink($"{path}.copy", path) : null;
        File.Delete(path);

        GradualDeletion.Shrink(file.Handle!, file.Length);

        Assert.Equal(expectedLength, file.Length);
    }

    [Fact]
    public void Gradually_deleted_files_lose_their_names_immediately_and_their_descriptors_soon()
    {
        foreach (var path in Enumerable.Range(0, 100).Select(index => Path.Combine(directory.FullName, $"{index}.log")))
        {
            File.WriteAllBytes(path, [1]);
            RealFileSystem.Instance.DeleteFileGradually(path, 1);
        }

        Assert.Empty(directory.GetFiles());
        Assert.True(!OperatingSystem.IsLinux() || SpinWait.SpinUntil(() => !IsAnyOpen(), TimeSpan.FromSeconds(30)));

        bool IsAnyOpen() => Directory.EnumerateFileSystemEntries("/proc/self/fd")
            .Any(link => new FileInfo(link).LinkTarget?.StartsWith(directory.FullName, StringComparison.Ordinal) == true);
    }

    private static LogFixture WithClosedSegment(int megabytes)
    {
        var log = new LogFixture(new LogConfig { RetentionMs = -1, RetentionBytes = 0, FileDeleteDelayMs = 500 });
        log.Append(megabytes, valueSize: MiB);
        log.Log.Roll();
        return log;
    }
}
