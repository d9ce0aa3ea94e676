using ActorBroker.Amqp.Tests.Bridge;
using ActorBroker.Client;
using ActorBroker.Mirroring.Tests.Cli;
using ActorBroker.Model;
using ActorBroker.Testing;
using RabbitMQ.Client;

namespace ActorBroker.Mirroring.Tests.Standby;

public sealed class QueueRecoveryTests : IAsyncLifetime
{
    private const string Main = "_actorbroker-queues";
    private const string LinkClient = $"actorbroker-link-{LinkedClusters.Link}";
    private const string Jobs = "queue.jobs";

    private readonly DirectoryInfo files = Directory.CreateTempSubdirectory("queues-");
    private LinkedClusters clusters = null!;
    private QueueUser east = null!;

    private TestKafka East => clusters.Source;

    private TestKafka West => clusters.Target;

    /// <summary>Of the jobs "first held done ready", the first and the third are acknowledged. Another one is delayed.</summary>
    public async Task InitializeAsync()
    {
        clusters = await LinkedClusters.StartAsync(static options => Configure(options.Topic("orders").Topic("other")), Configure);
        east = await QueueUser.ConnectAsync(East);
        await east.DeclareAsync("jobs");
        await east.DeclareAsync("fed");
        await east.Channel.ExchangeDeclareAsync(
            "later", "x-delayed-message", durable: true, arguments: new Dictionary<string,
                object?> { ["x-delayed-type"] = ExchangeType.Fanout });
        await east.Channel.QueueBindAsync("jobs", "later", "");
        await East.SendAsync("orders", "unbound"u8.ToArray());
        await east.Channel.QueueBindAsync("fed", "amq.kafka.orders", "#");
        await East.SendAsync("orders", "old"u8.ToArray());
        await east.SendAsync("later", "", "delayed", new() { Headers = new Dictionary<string, object?> { ["x-delay"] = 1 << 22 } });
        await east.PublishAsync("jobs", "first", "held", "done", "ready");
        await east.TakeAsync("jobs");
        await east.Channel.BasicGetAsync("jobs", autoAck: false);
        await east.TakeAsync("jobs");
        await ExpectProgressAsync(East, start: 1, lag: 2);
        await ExpectFeedAsync(East);

        static void Configure(TestKafkaOptions options) => options.Config("mirroring.promote-quiet-period", "50ms").Amqp = true;
    }

    public async Task DisposeAsync()
    {
        await east.DisposeAsync();
        await clusters.DisposeAsync();
        files.Delete(recursive: true);
    }

    [Theory]
    [InlineData("--failover --yes")]
    [InlineData("--promote")]
    [Trait("Category", "Slow")]
    public async Task Queues_are_dormant_on_the_standby_and_continue_after_a_switch(string action)
    {
        await east.DeclareAsync("temporary");
        await LinkAsync($"--topics {Main}|orders --groups none");
        await Eventually.Holds(() => clusters.Image.FindTopic("queue.temporary") is not null);
        await east.Channel.QueueDeleteAsync("temporary");
        await Eventually.Holds(() => clusters.Image.FindTopic("queue.temporary") is null, "the mirror of a deleted queue is deleted");
        await ExpectProgressAsync(West, start: 1, lag: 2);
        await ExpectFeedAsync(West);
        foreach (var topic in (string[])[Main, Jobs, "queue.fed", $"{Main}-delay-22"])
        {
            await clusters.CaughtUpAsync(topic);
        }

        var rejection = await Assert.ThrowsAnyAsync<Exception>(() => QueueUser.ConnectAsync(West));
        Assert.Contains("dormant", rejection.ToString(), StringComparison.Ordinal);
        await (action == "--promote" ? Task.CompletedTask : East.Nodes[0].KillAsync());
        await new LinksShell(West).LinksAsync(action);

        Assert.Null(clusters.Image.FindTopic("other"));
        await ExpectContinuedAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_feed_repeats_the_records_whose_messages_were_not_mirrored()
    {
        await LinkAsync("--topics .*");
        await clusters.CaughtUpAsync("queue.fed");
        await ExpectFeedAsync(West);
        await new LinksShell(West).LinksAsync("--pause --topic queue.fed");
        await East.SendAsync("orders", "late"u8.ToArray());
        await ExpectFeedAsync(West, offset: 3);
        await East.Nodes[0].KillAsync();

        await new LinksShell(West).LinksAsync("--failover --yes");

        await using var west = await ConnectWhenAwakeAsync();
        Assert.Equal("old late", await west.TakeTextAsync("fed", 2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task A_failover_keeps_a_message_whose_dead_letter_was_not_mirrored(bool skipsLaterMessages)
    {
        await east.DeclareAsync("dead");
        await east.DeclareAsync("work", ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "dead"));
        await east.PublishAsync("dead", "earlier");
        await east.PublishAsync("work", "rejected");
        await LinkAsync("--topics .*");
        foreach (var topic in (string[])[Main, "queue.work", "queue.dead", $"{Main}-delay-22"])
        {
            await clusters.CaughtUpAsync(topic);
        }

        await new LinksShell(West).LinksAsync("--pause --topic queue.dead");

        // The command returns before the fetcher has seen the pause.
        await Eventually.Holds(() => !East.Requests.Last(static request => request is { Api: Protocol.ApiKey.Fetch, ClientId: LinkClient })
            .Partitions.Contains(new("queue.dead", 0)));
        await east.Channel.BasicRejectAsync((await east.Channel.BasicGetAsync("work", autoAck: false))!.DeliveryTag, requeue: false);
        if (skipsLaterMessages)
        {
            await new LinksShell(West).LinksAsync("--pause --topic queue.work");
        }

        await east.PublishAsync("work", "done");
        await east.TakeAsync("work");
        await ExpectStartAsync(East, "queue.work", 2);
        if (skipsLaterMessages)
        {
            await new LinksShell(West).LinksAsync("--resume --topic queue.work");
        }

        await east.PublishAsync("work", "last");
        await clusters.CaughtUpAsync("queue.work");
        await Eventually.Holds(async () => $"{await new LinksShell(West).RunAsync("links --link east --describe", exitCode: null)}"
            .Contains("wait for the mirror of queue.dead", StringComparison.Ordinal));
        await East.Nodes[0].KillAsync();

        var output = await new LinksShell(West).LinksAsync("--failover --yes");

        await using var west = await ConnectWhenAwakeAsync();
        Assert.Matches("^rejected (done )?last$", await west.TakeTextAsync("work", await west.CountAsync("work")));
        Assert.Contains("missing from the mirrors of queue.dead (at least 1)", output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_message_whose_delivery_the_link_has_not_copied_is_flagged()
    {
        await LinkAsync("--topics .*");
        await clusters.CaughtUpAsync(Main);
        await clusters.CaughtUpAsync("queue.fed");
        await ExpectFeedAsync(West);
        await new LinksShell(West).LinksAsync("--pause");
        Assert.Equal("old", await east.TakeTextAsync("fed"));
        await East.Nodes[0].KillAsync();

        await new LinksShell(West).LinksAsync("--failover --yes");

        await using var west = await ConnectWhenAwakeAsync();
        await west.PublishAsync("fed", "new");
        Assert.Equal(
            [("old", true), ("new", false)],
            (await west.TakeAsync("fed", 2)).Select(static message => (QueueUser.TextOf(message), message.Redelivered)));
    }

    [Fact]
    public async Task A_mirror_skips_the_messages_that_the_source_has_finished_meanwhile()
    {
        await LinkAsync("--topics .*");
        await clusters.CaughtUpAsync("queue.fed");
        await new LinksShell(West).LinksAsync("--pause");
        await ConsumeAndTrimAsync();
        await new LinksShell(West).LinksAsync("--resume");

        await clusters.CaughtUpAsync("queue.fed");
        await ExpectStartAsync(West, "queue.fed", 3);
        Assert.Equal(["kept"], (await West.RecordsAsync("queue.fed")).Select(static record => record.ValueText));
    }

    [Fact]
    public async Task A_lagging_topic_that_only_has_a_queues_name_holds_no_queue_back()
    {
        await East.Admin.CreateTopicsAsync([new NewTopic("queue.mine", 1, 1)]);
        await LinkAsync("--topics .*");
        await clusters.CaughtUpAsync("queue.mine");
        await new LinksShell(West).LinksAsync("--pause --topic queue.mine");
        await East.SendAsync("queue.mine", "behind"u8.ToArray());

        await east.TakeAsync("jobs");

        await ExpectProgressAsync(West, start: 1, lag: 1);
    }

    [Fact]
    public async Task A_link_with_a_prefix_leaves_the_local_queues_alone()
    {
        await using var west = await QueueUser.ConnectAsync(West);
        await west.DeclareAsync("jobs");
        await west.PublishAsync("jobs", "a", "b", "c");

        await LinkAsync("--topics .* --prefix east.");
        await Eventually.Holds(async () => (await West.Admin.ListShareGroupOffsetsAsync(Jobs)).Count == 2);

        Assert.Equal("a b c", await west.TakeTextAsync("jobs", 3));
        Assert.DoesNotContain(clusters.Image.Topics.Keys, static topic => topic.StartsWith($"east.{Main}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --exclude other")]
    public async Task A_restore_brings_back_queues_routing_delays_and_feeds(string options)
    {
        await new LinksShell(East).RunAsync($"backup --dir {files.FullName}");

        await new LinksShell(West).RunAsync($"restore --dir {files.FullName}{options}");

        await ExpectContinuedAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Trimmed_messages_are_not_reported_as_missing_from_a_backup()
    {
        await new LinksShell(East).RunAsync($"backup --dir {files.FullName}");
        await ConsumeAndTrimAsync();

        var (backup, restore) = (
            await new LinksShell(East).RunAsync($"backup --dir {files.FullName}"),
            await new LinksShell(West).RunAsync($"restore --dir {files.FullName}"));

        Assert.DoesNotContain("queue.fed", backup.Error + restore.Error, StringComparison.Ordinal);
        await using var west = await ConnectWhenAwakeAsync();
        Assert.Equal(1, await west.CountAsync("fed"));
        Assert.Equal("kept", await west.TakeTextAsync("fed"));
    }

    private static Task ExpectProgressAsync(TestKafka cluster, long start, long lag, string group = Jobs) =>
        Eventually.Holds(async () =>
            await cluster.Admin.ListShareGroupOffsetsAsync(group) is [var found] && (found.StartOffset, found.Lag) == (start, lag));

    private static Task ExpectFeedAsync(TestKafka cluster, long offset = 2) => Eventually.Holds(async () =>
        (await cluster.Admin.ListGroupsAsync())
            .FirstOrDefault(static group => group.GroupId.Contains("-feed-", StringComparison.Ordinal)) is { } feed
        && await cluster.CommittedAsync(feed.GroupId, "orders") == offset);

    private Task<string> LinkAsync(string options) =>
        new LinksShell(West).LinksAsync($"--create --source {East.BootstrapServers} {options}");

    private async Task ConsumeAndTrimAsync()
    {
        await east.PublishAsync("fed", "a");
        await east.PublishAsync("fed", "b");
        await east.PublishAsync("fed", "kept");
        await east.TakeAsync("fed", 3);
        await ExpectStartAsync(East, "queue.fed", 3);
    }

    private static Task ExpectStartAsync(TestKafka cluster, string topic, long start) => Eventually.Holds(async () =>
    {
        cluster.Advance(TimeSpan.FromMilliseconds(100));
        var first = new Dictionary<TopicPartition, OffsetSpec> { [new(topic, 0)] = OffsetSpec.Earliest };
        return (await cluster.Admin.ListOffsetsAsync(first))[0].Offset == start;
    });

    private async Task<QueueUser> ConnectWhenAwakeAsync()
    {
        Task<QueueUser> connecting = null!;
        await Eventually.Holds(
            async () => (await Task.WhenAny(connecting = QueueUser.ConnectAsync(West))).IsCompletedSuccessfully,
            details: () => $"{connecting.Exception}");
        return await connecting;
    }

    private async Task ExpectContinuedAsync()
    {
        await using (var west = await ConnectWhenAwakeAsync())
        {
            await west.PublishAsync("jobs", "new");
            Assert.Equal(3, await west.CountAsync("jobs"));
            Assert.Equal(
                [("held", true), ("ready", true), ("new", false)],
                (await west.TakeAsync("jobs", 3)).Select(static message => (QueueUser.TextOf(message), message.Redelivered)));
            await West.SendAsync("orders", "next"u8.ToArray());
            Assert.Equal("old next", await west.TakeTextAsync("fed", 2));
            West.Advance(TimeSpan.FromHours(2));
            Assert.Equal("delayed", await west.TakeTextAsync("jobs"));
        }
    }
}
