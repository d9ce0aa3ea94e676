using System.Text;

namespace ActorBroker.Tiering.Tests.Copying;

public sealed class UndeletedTieredTopicTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Remote_records_return_under_a_new_name_and_a_purge_removes_all_objects()
    {
        await using var cluster = await TieredCluster.StartAsync(
            1, static options => options.Config("topics.deleted-retention", "1h").Config("tiering.delete-grace", "100ms"));
        var admin = cluster.Kafka.Admin;
        await cluster.CreateTopicAsync("orders", 1, ("local.retention.bytes", "1"));
        await cluster.ProduceAsync("orders", 21);
        await WhenOnlyRemoteAsync("orders", 20);

        (await admin.DeleteTopicsAsync(["orders"]))[0].ThrowIfFailed();
        await admin.Deletions.UndeleteAsync("orders", "old");
        await cluster.ProduceAsync("old", 20, first: 21);
        await WhenOnlyRemoteAsync("old", 30);

        Assert.Equal(
            Enumerable.Range(0, 41).Select(TieredCluster.ValueOf),
            (await cluster.Kafka.RecordsAsync("old")).Select(static record => Encoding.UTF8.GetString(record.Value!.Value.Span)));
        (await admin.DeleteTopicsAsync(["old"]))[0].ThrowIfFailed();
        await admin.Deletions.PurgeAsync("old");
        await Eventually.Holds(() => cluster.Image.RemoteTopics.IsEmpty);
        Assert.Empty(cluster.Store.Keys);

        Task WhenOnlyRemoteAsync(string topic, long below) => Eventually.Holds(() =>
        {
            cluster.Kafka.Advance(TimeSpan.FromSeconds(1));
            return cluster.Kafka.Nodes[0].Logs!.Find(new(topic, 0))?.View.LocalStartOffset.Value >= below;
        });
    }
}
