using ActorBroker.Protocol;

namespace ActorBroker.Guarantees.Tests.Deletions;

public sealed class DestroyedTopicTests : UndeleteTest
{
    [Fact]
    public async Task A_purge_destroys_the_existing_topic_and_the_deleted_ones_with_their_files_and_positions()
    {
        await StartAsync(configure: static options => options.Config("log.segment.delete.delay.ms", "0"));
        var deleted = await CreateAsync(Orders, "a");
        await CommitAsync("billing", Orders, 1);
        await DeleteAsync(Orders);
        var existing = await CreateAsync(Orders, "b");

        Assert.Equal(2, await Admin.Deletions.PurgeAsync(Orders));

        Assert.Equal(("", ""), (await DeletedAsync(), await PositionsAsync("billing")));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await ErrorOfAsync(() => UndeleteAsync(Orders)));
        await Eventually.Holds(() => DirectoriesOf(deleted) is [] && DirectoriesOf(existing) is []);
    }

    [Fact]
    public async Task A_purge_by_id_leaves_the_existing_topic()
    {
        await StartAsync();
        var deleted = await CreateAsync(Orders, "a");
        await DeleteAsync(Orders);
        await CreateAsync(Orders, "b");

        Assert.Equal(1, await Admin.Deletions.PurgeAsync(Orders, deleted));

        Assert.Equal(("", "0:b"), (await DeletedAsync(), await ReadAsync(Orders)));
    }

    [Fact]
    public async Task A_deleted_topic_is_destroyed_when_its_time_has_passed()
    {
        await StartAsync();
        await CreateAsync("first");
        await CreateAsync("second");
        await DeleteAsync("first");
        Kafka.Advance(TimeSpan.FromMinutes(40));
        await DeleteAsync("second");

        Kafka.Advance(TimeSpan.FromMinutes(21));

        await Eventually.Holds(async () => await DeletedAsync() == "second");
    }

    [Fact]
    public async Task The_clusters_default_is_a_day()
    {
        await StartAsync(configure: static options => options.Config("topics.deleted-retention", "-1"));
        await CreateAsync(Orders);

        await DeleteAsync(Orders);

        var topic = Assert.Single(await Admin.Deletions.ListAsync());
        Assert.Equal(TimeSpan.FromHours(24), topic.ExpiresAt - topic.DeletedAt);
    }

    [Fact]
    public async Task The_test_broker_retains_nothing_by_default()
    {
        await StartAsync();
        await using var plain = await TestKafka.StartAsync(static options => options.Topic(Orders));

        (await plain.Admin.DeleteTopicsAsync([Orders]))[0].ThrowIfFailed();

        Assert.Empty(await plain.Admin.Deletions.ListAsync());
    }

    [Fact]
    public async Task A_low_disk_frees_the_oldest_topic_before_a_write_fails()
    {
        await StartAsync(configure: static options =>
        {
            options.DataDirectory = null;
            options.MemoryBytes = 100 << 20;
            options.Config("storage.min-free-bytes", "1000000");
        });
        var disk = Kafka.Nodes[0].Logs!.Directories[0].State;
        var value = new string('x', 500_000);
        await CreateAsync("oldest", [.. Enumerable.Repeat(value, 60)]);
        await CreateAsync("newest", value);
        await CreateAsync(Orders);
        await FillAsync(freeBytes: 12 << 20);
        await DeleteAsync("oldest");
        await DeleteAsync("newest");
        Assert.Equal("oldest newest", await DeletedAsync());

        // A tenth of the disk is still far from the minimum, at which writes fail.
        await FillAsync(freeBytes: 10 << 20);

        await Eventually.Holds(() => disk.FileSystem.AvailableBytes(disk.Path) > 25 << 20);
        Assert.Equal("newest", await DeletedAsync());

        Task FillAsync(long freeBytes) =>
            ProduceAsync(
                Orders, [.. Enumerable.Repeat(value, (int)((disk.FileSystem.AvailableBytes(disk.Path) - freeBytes) / value.Length) + 1)]);
    }
}
