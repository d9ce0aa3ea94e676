using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Tests.Fixtures;

namespace ActorBroker.Storage.Tests;

/// <summary>A lack of space or of file descriptors is not a failed disk.</summary>
public sealed class ShortageTests : IDisposable
{
    private readonly CommitFixture node = new();

    public void Dispose() => node.Dispose();

    [Theory]
    [InlineData(23)]
    [InlineData(24)]
    public void An_operation_waits_for_a_free_descriptor(int errno)
    {
        var attempts = 0;

        Assert.Equal(3, FileErrors.Run("file", _ => ++attempts < 3 ? throw new IOException("Too many open files", errno) : attempts));
    }

    [Fact]
    public void A_log_whose_directory_cannot_be_renamed_is_deleted_in_place()
    {
        node.Begin(1);
        var log = node[0];
        RejectWithFullDisk("rename");

        node.Logs.Delete(log);

        Assert.DoesNotContain(node.Disk.Paths, path => path.Contains("orders-0", StringComparison.Ordinal));
        Assert.False(log.Directory.IsOffline);
    }

    [Fact]
    public void A_new_topic_never_gets_the_records_of_a_stray_that_could_not_be_renamed()
    {
        node.Begin(1);
        var (partition, id) = (node[0].Partition, TopicId.NewRandom());
        RejectWithFullDisk("rename");
        Assert.Throws<DiskFullException>(() => node.Logs.GetOrCreate(partition, id, LogConfig.Default));

        node.Disk.Fault = null;

        Assert.Equal(Offset.Zero, node.Logs.GetOrCreate(partition, id, LogConfig.Default).View.LogEndOffset);
    }

    [Fact]
    public void A_log_syncs_its_own_files_when_the_commit_log_cannot_be_overwritten()
    {
        node.Begin(1);
        node.Append(0);
        node.Commit(0);
        node.Append(0);
        RejectWithFullDisk("write");

        node.Commit(0);

        Assert.Equal(3, node[0].RecoveryPoint.Value);
    }

    [Fact]
    public void A_shutdown_on_a_full_disk_flushes_the_logs()
    {
        node.Append(0);
        var log = node[0];
        node.Disk.FreeBytes = 0;

        node.Logs.Close();

        Assert.Equal((1, false), (log.RecoveryPoint.Value, log.Directory.IsOffline));
    }

    private void RejectWithFullDisk(string rejected) =>
        node.Disk.Fault = (operation, path) => operation == rejected ? new DiskFullException(path) : null;
}
