using System.Text;
using ActorBroker.Model;
using ActorBroker.Storage.Commits;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>A power failure has taken the second batch of a segment. A version without the commit log may have run since.</summary>
public sealed class StaleCommitLogTests : IDisposable
{
    private const string Segment = "orders-0/00000000000000000000.log";
    private const string Commits = LogFileNames.CommitLog + "0";
    private const long CrashMs = 1_700_000_000_123;

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("stale-commits");
    private readonly byte[] first;
    private readonly byte[] lost;

    public StaleCommitLogTests()
    {
        using var node = new CommitFixture();
        (first, lost) = (node.Begin(1)[0], node.Append(0));
        node.Commit(0);
        foreach (var path in node.Disk.Paths)
        {
            Write(Path.GetRelativePath(CommitFixture.Root, path), node.Disk.Content(path));
        }

        Write(Segment, first);
    }

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public void A_copy_of_the_directory_is_replayed() => Assert.Equal([.. first, .. lost], Replay());

    [Fact]
    public void Nothing_is_replayed_after_an_older_version_has_removed_deleted_partitions()
    {
        foreach (var directory in root.GetDirectories().Where(static one => LogFileNames.IsDeletedDirectory(one.Name)))
        {
            directory.Delete(recursive: true);
        }

        Assert.Equal(first, Replay());
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(0, 60)]
    [InlineData(30, 20)]
    public void Unguarded_files_repair_a_torn_batch(int from, int count)
    {
        RemoveGuard();
        byte[] torn = [.. lost];
        Array.Clear(torn, from, count);
        Write(Segment, [.. first, .. torn]);

        Assert.Equal([.. first, .. lost], Replay());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Unguarded_files_do_not_overwrite_other_batches(bool isAligned)
    {
        RemoveGuard();
        byte[] written = [.. isAligned ? first : [], .. Batches.Plain(1, 700)];
        Write(Segment, written);

        Assert.Equal(written, Replay());
    }

    [Theory]
    [InlineData("leader-epoch-checkpoint", "0\n2\n1 0\n2 1\n")]
    [InlineData("00000000000000000001.log", "")]
    public void Unguarded_files_do_not_extend_an_epoch_or_a_segment_that_has_ended(string name, string text)
    {
        RemoveGuard();
        Write($"orders-0/{name}", Encoding.ASCII.GetBytes(text));

        Assert.Equal(first, Replay());
    }

    [Theory]
    [InlineData(5_000, 5_000, false)] // a later start
    [InlineData(-5_000, 5_000, true)] // a copy without the file times
    [InlineData(5_000, 0, true)] // an archive with one fixed time
    public void Unguarded_files_are_stale_after_a_later_registration(long registeredAfterMs, long fileAfterMs, bool isReplayed)
    {
        RemoveGuard();
        Write("__cluster_metadata-0/00000000000000000000.log", Batches.Keyed(CrashMs + registeredAfterMs, ("key", "value")));
        Write(LogFileNames.BrokerEpoch, [(byte)'1'], CrashMs + fileAfterMs);

        Assert.Equal([.. first, .. isReplayed ? lost : []], Replay());
    }

    /// <summary>Rewrites the commit log as the versions before the guard wrote it.</summary>
    private void RemoveGuard()
    {
        var block = new CommitBlock();
        lost.CopyTo(block.Add("orders-0", Offset.Zero, first.Length, lost.Length));
        Write(Commits, block.Seal(new CommitGeneration(0, 7)).ToArray());
        Directory.Delete(Path.Combine(root.FullName, CommitGuard.Name), recursive: true);
    }

    private void Write(string name, byte[] content, long atMs = CrashMs)
    {
        var path = Path.Combine(root.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddMilliseconds(atMs));
    }

    private byte[] Replay()
    {
        var state = new DirectoryState(root.FullName, new FileHandleCache(RealFileSystem.Instance, 10), static () => 0);
        List<string> warnings = [];
        var restored = CommitReplay.Run(state, wasCleanShutdown: false, warnings.Add);
        Assert.Equal(restored == 0 ? 1 : 0, warnings.Count);
        Assert.False(File.Exists(Path.Combine(root.FullName, Commits)));
        return File.ReadAllBytes(Path.Combine(root.FullName, Segment));
    }
}
