using ActorBroker.Metadata;
using ActorBroker.ObjectStorage;
using ActorBroker.Tiering.Format;
using ActorBroker.Tiering.Stores;

namespace ActorBroker.Tiering.Tests.Copying;

public sealed class OrphanSweeperTests
{
    [Fact]
    public async Task Retention_deletes_unknown_objects_below_the_log_start_only()
    {
        await using var cluster = await TieredCluster.StartAsync();
        await cluster.StoreTopicAsync("orders", 3);
        var (expired, retained) = (await PlantAsync(cluster, 0, Guid.NewGuid()), await PlantAsync(cluster, 2, Guid.NewGuid()));

        await cluster.ExpireAsync("orders", 1);
        await Eventually.Holds(() => !File.Exists(expired));
        await cluster.ExpireAsync("orders", 2);

        Assert.True(File.Exists(retained));
        Assert.Equal(TieredCluster.ValueOf(2), Assert.Single(await cluster.Kafka.RecordsAsync("orders")).ValueText);
    }

    [Fact]
    public async Task A_copy_that_starts_during_the_listing_is_not_an_orphan()
    {
        await using var cluster = await TieredCluster.StartAsync();
        await cluster.StoreTopicAsync("orders", 3);
        var listing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var resume = new TaskCompletionSource();
        cluster.Store.Before = (access, key, token) =>
            access == StoreAccess.List && key.EndsWith('/') && listing.TrySetResult() ? resume.Task.WaitAsync(token) : Task.CompletedTask;
        await cluster.Kafka.Admin.DeleteRecordsAsync(new Dictionary<Model.TopicPartition, long> { [new("orders", 0)] = 1 });
        await listing.Task.WaitAsync(Eventually.Deadline);

        var catalog = cluster.CatalogOf("orders");
        var copy = catalog.Finished.Max! with { Id = Guid.NewGuid(), BaseOffset = new(0), EndOffset = new(4) };
        var fence = new RemoteLogFence(new(cluster.Image.FindTopic("orders")!.Id, 0), copy.LeaderEpoch, catalog.Revision);
        var started = await cluster.Kafka.Nodes[0].Parts!.Broker.AskController<VerdictReply>(new StartRemoteCopy(fence, copy, new(1)));
        Assert.Equal(Verdict.Ok, started.Reply?.Verdict);
        var path = await PlantAsync(cluster, 0, copy.Id);
        resume.SetResult();

        // The copier records the next log start only after the sweep has ended.
        await cluster.ExpireAsync("orders", 2);
        Assert.True(File.Exists(path));
    }

    private static async Task<string> PlantAsync(TieredCluster cluster, long baseOffset, Guid id)
    {
        var key = new SegmentKey(new("orders", cluster.Image.FindTopic("orders")!.Id), 0, new(baseOffset), id);
        await cluster.Store.PutAsync(key.Log, ObjectContent.Of([1]), default);
        return Path.Join(cluster.Store.Root, key.Log);
    }
}
