using ActorBroker.Node;
using ActorBroker.Storage;
using ActorBroker.Tests.Backups;
using ActorBroker.Tests.Cli;

namespace ActorBroker.Tests.Hosting;

/// <summary>The first directory has the metadata, and the second has the topic.</summary>
public sealed class MissingVolumeTests : IAsyncLifetime
{
    private readonly RunningNode node = new() { SubDirectories = ["first", "second"] };

    public async Task InitializeAsync()
    {
        await node.InitializeAsync();
        await node.Run("", "topics", "--create", "--topic", "bills");
        await node.Run("paid\n", "produce", "--topic", "bills");
    }

    public Task DisposeAsync() => node.DisposeAsync();

    [Theory]
    [InlineData("first", "first second")]
    [InlineData("second", "first second")]
    [InlineData("second", "first")]
    public async Task A_node_does_not_start_until_its_volume_is_back(string lost, string configured)
    {
        await node.Restart(async () =>
        {
            Unmount(lost);
            var error = await Assert.ThrowsAsync<LogDirectoryException>(
                () => BrokerNode.StartAsync(new() { Storage = new() { DataDirs = [.. configured.Split(' ').Select(PathOf)] } }));
            Assert.Contains("storage accept-loss", error.Message);
            Assert.Empty(Directory.GetFileSystemEntries(PathOf(lost)));
            Mount(lost);
        });

        Assert.Single(await BackupClusters.ReadAll(node, "bills"));
    }

    [Fact]
    public async Task A_lost_partition_is_offline_until_its_loss_is_accepted()
    {
        await RestartWithoutAsync("second");

        var findings = (await node.Run("", "doctor", "--watch-ms", "0")).Out;
        Assert.Contains("has lost the only complete copy of bills-0", findings);
        Assert.Contains("elect --election-type unclean --lost --topic bills", findings);

        Assert.Equal(0, (await node.Run("", "elect", "--election-type", "unclean", "--lost", "--topic", "bills")).ExitCode);
        await node.Run("later\n", "produce", "--topic", "bills");
        Assert.Equal(0, Assert.Single(await BackupClusters.ReadAll(node, "bills")).Offset);
    }

    [Fact]
    public async Task A_lost_partition_returns_with_its_volume()
    {
        await RestartWithoutAsync("second");
        await node.Restart();
        Assert.Contains("only complete copy of bills-0", (await node.Run("", "doctor", "--watch-ms", "0")).Out);

        await node.Restart(() =>
        {
            Mount("second");
            return AcceptAsync();
        });

        Assert.Single(await BackupClusters.ReadAll(node, "bills"));
    }

    [Fact]
    public async Task A_deleted_partition_directory_is_a_loss_too()
    {
        await node.Restart(() => Task.Run(() => Directory.Delete(PathOf("second/bills-0"), recursive: true)));

        Assert.Contains("only complete copy of bills-0", (await node.Run("", "doctor", "--watch-ms", "0")).Out);
    }

    [Fact]
    public async Task The_partitions_outlive_the_volume_with_the_metadata()
    {
        await node.Restart(async () =>
        {
            Unmount("first");
            await AcceptAsync();
            Assert.Equal("", (await CommandRun.Of("storage", "recover-metadata", "--force", "--data-dir", PathOf("second"))).Error);
        });

        Assert.Single(await BackupClusters.ReadAll(node, "bills"));
    }

    [Fact]
    public async Task A_rebuilt_topic_gets_the_partitions_that_were_on_the_lost_volume()
    {
        await node.Restart(async () =>
        {
            Unmount("first");
            await AcceptAsync();
            await CommandRun.Of("storage", "recover-metadata", "--force", "--data-dir", PathOf("second"), "--partitions", "bills=2");
        });

        Assert.Contains("only complete copy of bills-1", (await node.Run("", "doctor", "--watch-ms", "0")).Out);
    }

    [Fact]
    public async Task An_emptied_directory_needs_no_consent()
    {
        await node.Run("", "topics", "--delete", "--purge", "--topic", "bills");
        await Eventually.Holds(() => !Directory.Exists(PathOf("second/bills-0")));

        await node.Restart(() => Task.Run(() => Unmount("second")));

        Assert.True(File.Exists(PathOf("second/meta.properties")));
    }

    private string PathOf(string name) => Path.Combine(node.DataDirectory, name);

    private Task RestartWithoutAsync(string name) => node.Restart(() =>
    {
        Unmount(name);
        return AcceptAsync();
    });

    private async Task AcceptAsync() => Assert.Equal(
        0, (await CommandRun.Of("storage", "accept-loss", "--data-dir", PathOf("first"), "--data-dir", PathOf("second"))).ExitCode);

    private void Unmount(string name)
    {
        Directory.Move(PathOf(name), PathOf("unmounted"));
        Directory.CreateDirectory(PathOf(name));
    }

    private void Mount(string name)
    {
        Directory.Delete(PathOf(name), recursive: true);
        Directory.Move(PathOf("unmounted"), PathOf(name));
    }
}
