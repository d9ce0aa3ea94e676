using ActorBroker.Client;
using ActorBroker.Mirroring.Following;
using ActorBroker.Protocol;

namespace ActorBroker.Mirroring.Tests.Following;

public sealed class TopicFollowingTests
{
    [Fact]
    public async Task A_link_follows_new_topics_partitions_and_settings()
    {
        await using var clusters = await LinkedClusters.StartAsync(
            source => source.Config("log.retention.ms", "123456789").Topic("orders", 1, 1, ("segment.ms", "99000")).Topic("old-orders"));
        await clusters.LinkAsync("orders.*");
        await clusters.HasMirrorAsync("orders");
        Assert.Equal(("123456789", "99000"), (Setting("retention.ms"), Setting("segment.ms")));

        await clusters.Source.AddTopicAsync("orders-eu");
        await clusters.Source.Admin.CreatePartitionsAsync([new("orders", 3)]);
        await clusters.Source.Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Topic("orders")] = [new("segment.ms", ConfigOperation.Delete), new("retention.ms", ConfigOperation.Set, "-1")],
        });
        await clusters.ProduceAsync("orders", 5, partition: 2);

        await clusters.CaughtUpAsync("orders");
        await clusters.HasMirrorAsync("orders-eu");
        await Eventually.Holds(() => Setting("retention.ms") == "-1" && Setting("segment.ms") is null);
        Assert.Null(clusters.Image.FindTopic("old-orders"));

        string? Setting(string name) => clusters.Image.ConfigOf(Metadata.ConfigResource.Topic("orders")).GetValueOrDefault(name);
    }

    [Fact]
    public async Task A_name_conflict_is_reported_until_the_local_topic_is_deleted()
    {
        await using var clusters = await LinkedClusters.StartAsync(source => source.Topic("orders"), target => target.Topic("orders"));
        await clusters.LinkAsync();

        await clusters.WarnsAsync("already has a topic orders");
        Assert.Null(clusters.Image.FindMirror("orders"));

        await clusters.Target.Admin.DeleteTopicsAsync(["orders"]);
        await clusters.HasMirrorAsync("orders");
    }

    [Fact]
    public async Task Links_in_both_directions_do_not_mirror_each_others_mirrors()
    {
        await using var clusters = await LinkedClusters.StartAsync(source => source.Topic("orders"), target => target.Topic("orders"));
        await using var back = new LinkedClusters(clusters.Target, clusters.Source);
        await clusters.LinkAsync(configure: settings => settings with { Prefix = "east." });
        await back.LinkAsync(configure: settings => settings with { Prefix = "west." });
        await Task.WhenAll(clusters.HasMirrorAsync("east.orders"), back.HasMirrorAsync("west.orders"));

        await Task.WhenAll(clusters.Source.AddTopicAsync("x"), clusters.Target.AddTopicAsync("y"));
        await Task.WhenAll(clusters.HasMirrorAsync("east.x"), back.HasMirrorAsync("west.y"));

        Assert.Equal(["east.orders", "east.x", "orders", "y"], clusters.Image.Topics.Keys.Order());
        Assert.Equal(["orders", "west.orders", "west.y", "x"], back.Image.Topics.Keys.Order());
    }

    [Fact]
    public async Task A_mirror_that_another_tool_copied_back_is_recognized_by_its_name()
    {
        await using var clusters = await LinkedClusters.StartAsync(source => source.Topic("orders"));
        await clusters.LinkAsync(configure: settings => settings with { Prefix = "east." });
        await clusters.HasMirrorAsync("east.orders");

        await clusters.Source.AddTopicAsync("west.east.orders");
        await clusters.Source.AddTopicAsync("yeast.orders");

        await clusters.HasMirrorAsync("east.yeast.orders");
        await clusters.WarnsAsync("would form a loop");
        Assert.Null(clusters.Image.FindTopic("east.west.east.orders"));
    }

    [Fact]
    public async Task Nothing_is_followed_from_a_cluster_with_another_id()
    {
        await using var clusters = await LinkedClusters.StartAsync(source => source.Topic("orders"));
        await clusters.CommandAsync(new Metadata.CreateClusterLink(
            new(Guid.NewGuid(), LinkedClusters.Link, new(clusters.Source.BootstrapServers, ".*"), "pinned")));

        await clusters.WarnsAsync("not pinned");
        Assert.Empty(clusters.Image.Mirrors);
    }

    [Fact]
    public async Task Another_node_follows_when_the_elected_node_dies()
    {
        await using var clusters = await LinkedClusters.StartAsync(target: target => target.Brokers = 3);
        var link = await clusters.LinkAsync();

        await clusters.Target.Nodes[LinkFollowing.NodeOf(clusters.Image, link).Value - 1].KillAsync();
        await clusters.Source.AddTopicAsync("orders");

        await clusters.HasMirrorAsync("orders");
    }

    [Fact]
    public async Task A_compacted_mirror_warns_when_its_lag_nears_the_tombstone_retention()
    {
        await using var clusters = await LinkedClusters.StartAsync(
            source => source.Topic("users", 1, 1, ("cleanup.policy", "compact"), ("delete.retention.ms", "100")));
        await clusters.ProduceAsync("users", 1);
        clusters.Source.Faults.CloseConnection(ApiKey.Fetch, int.MaxValue);
        await clusters.LinkAsync();

        await clusters.WarnsAsync("users exceeds half of delete.retention.ms");
    }

    [Fact]
    public async Task A_mirror_of_a_third_cluster_with_the_same_id_is_not_an_echo()
    {
        await using var clusters = await Switching.LinkOperator.MirrorOrdersAsync();
        var link = clusters.Image.FindClusterLink(LinkedClusters.Link)!;
        var origin = clusters.Image.FindMirror("orders")!.SourceId.Value;
        await using var client = new ClusterClient(new() { BootstrapServers = clusters.Target.BootstrapServers }, autoCreateTopics: false);
        var catalog = new SourceCatalog(client, clusters.Target.Nodes[0].State!.ClusterId);

        Assert.Equal(["orders"], await catalog.LoadMirrorsOfAsync(link.SourceClusterId, id => id == origin, default));
        Assert.Empty(await catalog.LoadMirrorsOfAsync(link.SourceClusterId, id => id != origin, default));
    }

    [Fact]
    public async Task A_topic_of_a_second_source_with_the_same_cluster_id_is_a_name_conflict()
    {
        await using var clusters = await Switching.LinkOperator.MirrorOrdersAsync();
        var second = clusters.Image.FindClusterLink(LinkedClusters.Link)! with { Id = Guid.NewGuid() };
        var same = (await clusters.Source.Admin.DescribeTopicsAsync(["orders"]))[0];
        var other = same with { TopicId = Guid.NewGuid() };

        var missing = Assert.Single(MirrorTopicPlanner.Missing(clusters.Image, second, new(second.Settings, new()), [same, other]));

        Assert.Same(other, missing.Source);
        Assert.NotNull(MirrorTopicPlanner.ConflictOf(clusters.Image, second, missing));
    }
}
