using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace ActorBroker.AspireHosting.Tests;

public sealed class SecondHostTests
{
    [Fact]
    public async Task Each_host_has_a_directory_until_it_ends()
    {
        var (first, second) = (AddCluster(), AddCluster());
        var ended = Directory.CreateDirectory(Resources.DataOf(await Resources.ArgumentsOf(first))).FullName;
        var running = Directory.CreateDirectory(Resources.DataOf(await Resources.ArgumentsOf(second))).FullName;
        using var storage = second.Storage;
        Assert.True(Directory.Exists(ended));

        first.Storage.Dispose();

        Assert.Equal((false, true), (Directory.Exists(ended), Directory.Exists(running)));
    }

    [Fact]
    public void A_volume_in_use_is_replaced_only_if_the_application_did_not_name_it()
    {
        using ActorBrokerStorage scratch = new(), first = new(), second = new(), named = new();
        var volume = Path.Combine(scratch.FullName, "volume");
        first.Persist(volume, isDefault: true);
        second.Persist(volume, isDefault: true);
        named.Persist(volume, isDefault: false);

        Assert.Equal((true, false), (first.Claim("bus"), second.Claim("bus")));
        Assert.Equal((volume, $"{volume}-2"), (first.FullName, second.FullName));
        Assert.Contains(volume, Assert.Throws<DistributedApplicationException>(() => named.Claim("bus")).Message);
    }

    [Fact]
    public async Task A_host_waits_for_a_node_of_the_previous_run()
    {
        using ActorBrokerStorage scratch = new(), storage = new();
        var volume = Path.Combine(scratch.FullName, "volume");
        var node = File.Create(Path.Combine(Directory.CreateDirectory(Path.Combine(volume, "node-2")).FullName, ".lock"));
        storage.Persist(volume, isDefault: false);
        Assert.True(storage.Claim("bus"));

        var waiting = storage.WaitUntilFreeAsync(default);

        Assert.False(waiting.IsCompleted);
        await node.DisposeAsync();
        await waiting;
    }

    [Fact]
    public async Task A_host_removes_its_directory_only_after_its_nodes_have_stopped()
    {
        var storage = new ActorBrokerStorage();
        var node = File.Create(Path.Combine(Directory.CreateDirectory(Path.Combine(storage.FullName, "node-1")).FullName, ".lock"));

        var removal = Task.Factory.StartNew(storage.Dispose, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        await Assert.ThrowsAsync<TimeoutException>(() => removal.WaitAsync(TimeSpan.FromMilliseconds(500)));
        Directory.CreateDirectory(Path.Combine(storage.FullName, "node-1", "orders-0"));
        await node.DisposeAsync();
        await removal;
        Assert.False(Directory.Exists(storage.FullName));
    }

    private ActorBrokerResource AddCluster() =>
        DistributedApplication.CreateBuilder().AddActorBroker("bus").WithProgram(GetType().Assembly.Location).Resource;
}
