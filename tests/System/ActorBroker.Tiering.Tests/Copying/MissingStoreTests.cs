namespace ActorBroker.Tiering.Tests.Copying;

public sealed class MissingStoreTests : IDisposable
{
    private readonly DirectoryInfo directory = Scratch.Create("missing-store-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_leader_without_a_store_is_reported_and_applies_retention_to_both_tiers()
    {
        using var store = new FaultyStore(directory.CreateSubdirectory("store").FullName);
        await using (var tiered = await StartAsync(store, isSet: true))
        {
            await tiered.StoreTopicAsync("orders", 3);
        }

        var keys = store.Keys;
        await using (var unset = await StartAsync(store, isSet: false))
        {
            Assert.Contains("tiering.store is not set", await unset.RunAsync("doctor", exitCode: 1));
            await unset.ProduceAsync("orders", 2);
            unset.Kafka.Advance(TimeSpan.FromDays(8));
            var replica = unset.Kafka.Nodes[0].Parts!.Broker.Partitions.All.Single(static one => one.Id.Topic == "orders");
            await Eventually.Holds(() => unset.CatalogOf("orders").Finished.IsEmpty && replica.Log!.View.SizeInBytes == 0);
            Assert.Equal(keys, store.Keys);
        }

        await using var corrected = await StartAsync(store, isSet: true);
        await Eventually.Holds(() => corrected.CatalogOf("orders").Segments.IsEmpty);
        Assert.DoesNotContain(store.Keys, static key => Path.GetExtension(key) is ".log" or ".manifest");
    }

    private Task<TieredCluster> StartAsync(FaultyStore store, bool isSet) => TieredCluster.StartAsync(
        1, options => options.Config("tiering.store", isSet ? store.Root : "").DataDirectory = directory.FullName, store);
}
