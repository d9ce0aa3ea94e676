using MQTTnet;
using MQTTnet.Protocol;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Guarantees.Tests.Teams;

[Trait("Category", "Slow")]
public sealed class UserLimitTests : TeamTest
{
    private static readonly string Large = new('x', 60_000);

    [Fact]
    public async Task The_guides_file_separates_the_teams_and_can_be_exported_and_pruned()
    {
        await FailsAsync("ACCESS_REFUSED", () => DeclareAsync(Red, "blue.jobs"));
        Assert.Equal(3, await UsageAsync("max_partitions", "blue"));
        var exported = await RunAsync("export", "--only", "topics,quotas");
        Assert.Contains("creator: blue", exported);
        Assert.Contains("max_queues", exported);
        Assert.Contains("No changes", await ApplyAsync(exported));
        Assert.Contains("No changes", await ApplyAsync(Guide));
        await FailsAsync("Did you mean max_queues", () => ApplyAsync("quotas: [{user: red, config: {max_queue: 1}}]"));
        await FailsAsync("only for a user", () => ApplyAsync("quotas: [{clientId: app, config: {max_queues: 1}}]"));

        await ApplyAsync("quotas: [{user: <default>, config: {max_partitions: 3}}]\n# end", "--prune");

        Assert.Null(Assert.Single(await Site.Admin.Quotas.DescribeAsync([])).Subjects[0].Name);
        var findings = await RunAsync("doctor");
        Assert.True(findings.Contains("blue uses 3 of its max_partitions of 3", StringComparison.Ordinal), findings);
    }

    [Fact]
    public async Task The_connections_to_all_ports_count_together()
    {
        await HttpAsync("red", "GET", "/rabbitmq/api/queues");
        var device = await MqttAsync("red");
        Assert.Equal(3, await UsageAsync("max_connections"));
        await LimitRedAsync("max_connections=3");

        await FailsAsync("max_connections", () => ChannelAsync("red"));
        await FailsAsync("QuotaExceeded", () => MqttAsync("red"));
        await FailsAsync("max_connections", () => AdminOf("red").DescribeClusterAsync());
        await FailsAsync("max_connections", () => EntitiesOf("red").CreateQueueAsync("red.jobs"));
        await FailsAsync("max_connections", () => BusOf("red").CreateSender("red.events").SendMessageAsync(new("x")));
        await SendAsync(Red, "amq.kafka.red.events", "", "an open connection still works");
        await ChannelAsync("blue");

        await device.DisconnectAsync();
        await Eventually.Holds(async () => await Record.ExceptionAsync(() => ChannelAsync("red")) is null);
    }

    [Theory]
    [InlineData("max_queues", 2)]
    [InlineData("max_partitions", 3)]
    public async Task Queues_and_entities_count_until_they_are_deleted(string quota, int limit)
    {
        await LimitRedAsync($"{quota}={limit}");
        await DeclareAsync(Red, "red.a");
        await EntitiesOf("red").CreateTopicAsync("red.b");
        await RestartAsync();

        await FailsAsync(quota, async () => await DeclareAsync(await ChannelAsync("red"), "red.c", ("x-queue-type", "stream")));
        await FailsAsync("QuotaExceeded", () => EntitiesOf("red").CreateSubscriptionAsync("red.b", "all"));
        await DeclareAsync(Red, "red.a");
        await DeclareAsync(Blue, "blue.a");
        Assert.Equal(limit, await UsageAsync(quota));

        await Red.QueueDeleteAsync("red.a");
        await DeclareAsync(Red, "red.c");
    }

    [Fact]
    public async Task A_user_at_its_limit_can_replace_queues_at_once()
    {
        await LimitRedAsync("max_partitions=5");
        var channels = new[] { Red, await ChannelAsync("red"), await ChannelAsync("red"), await ChannelAsync("red") };

        for (var round = 0; round < 8; round++)
        {
            await Task.WhenAll(channels.Select((channel, index) => DeclareAsync(channel, $"red.{round}.{index}")));
            await Task.WhenAll(channels.Select((channel, index) => channel.QueueDeleteAsync($"red.{round}.{index}")));
        }

        await Eventually.Holds(async () => await UsageAsync("max_partitions") == 1);
    }

    [Fact]
    public async Task A_user_cannot_exceed_its_partitions_or_give_them_away()
    {
        await LimitRedAsync("max_partitions=4");
        await Site.CreateTopicAsync("red.shared");
        var red = AdminOf("red");
        var gift = new NewTopic("red.c", 1, 1) { Configs = new Dictionary<string, string?> { ["actorbroker.creator"] = "blue" } };
        var removal = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Topic("red.a")] = [new("actorbroker.creator", ConfigOperation.Delete, null)],
        };

        var created = await red.CreateTopicsAsync([new("red.a", 2, 1), new("red.b", 2, 1), gift]);

        Assert.Equal([true, false, false], created.Select(result => result.Succeeded));
        Assert.Contains("max_partitions", (await red.CreatePartitionsAsync([new("red.a", 4)]))[0].Message);
        Assert.Contains("max_partitions", (await red.CreatePartitionsAsync([new("red.shared", 9)]))[0].Message);
        Assert.Contains("AlterConfigs on the cluster", (await red.AlterConfigsAsync(removal))[0].Message);
        Assert.True((await red.CreatePartitionsAsync([new("red.a", 3)]))[0].Succeeded);
    }

    [Fact]
    public async Task Stored_bytes_stop_every_protocol_until_the_user_frees_some()
    {
        var device = await MqttAsync("admin");
        await device.PublishStringAsync("state", "on", MqttQualityOfServiceLevel.AtLeastOnce, retain: true);
        await ApplyAsync("topics: [{name: mqtt, creator: red}]\nquotas: [{user: red, config: {max_stored_bytes: 50000}}]");
        await DeclareAsync(Red, "red.jobs");
        await EntitiesOf("red").CreateQueueAsync("red.entity");
        await SendAsync(Red, "", "red.jobs", Large);
        await Eventually.Holds(async () => await UsageAsync("max_stored_bytes") > Large.Length);
        await RestartAsync();
        device = await MqttAsync("admin");

        await Assert.ThrowsAsync<PublishException>(() => SendAsync(Red, "", "red.jobs", "x"));
        await FailsAsync("max_stored_bytes", () => HttpAsync("red", "POST", "/rest/topics/red.events/records", "x"));
        await DeclareAsync(Red, "red.new");
        await Assert.ThrowsAsync<PublishException>(() => SendAsync(Red, "", "red.new", "x"));
        await FailsAsync("QuotaExceeded", () => BusOf("red").CreateSender("red.entity").SendMessageAsync(new("x")));
        var published = await device.PublishStringAsync("state", "off", MqttQualityOfServiceLevel.AtLeastOnce);
        Assert.Equal(MqttClientPublishReasonCode.QuotaExceeded, published.ReasonCode);
        Assert.True((await device.PublishStringAsync("state", "", MqttQualityOfServiceLevel.AtLeastOnce, retain: true)).IsSuccess);
        await SendAsync(Blue, "amq.kafka.blue.orders", "", Large);

        await ExpectAsync(Red, "red.jobs", Large);
        await Eventually.Holds(async () => await Record.ExceptionAsync(() => SendAsync(Red, "", "red.jobs", "x")) is null);
    }

    [Fact]
    public async Task A_dead_letter_waits_for_a_topic_at_its_limit()
    {
        await SendAsync(Red, "amq.kafka.red.events", "", Large);
        await LimitRedAsync("max_stored_bytes=50000");
        await Eventually.Holds(async () =>
            await Record.ExceptionAsync(() => SendAsync(Red, "amq.kafka.red.events", "", "x")) is PublishException);
        await Blue.ExchangeDeclareAsync("blue.news", "fanout");
        await Red.ExchangeBindAsync("amq.kafka.red.events", "blue.news", "");
        await DeclareAsync(Blue, "blue.jobs", ("x-dead-letter-exchange", "blue.news"), ("x-message-ttl", 0));

        await SendAsync(Blue, "", "blue.jobs", "kept");
        await UntilReportedAsync("max_stored_bytes");
        await ApplyAsync(Guide);

        await Site.Kafka.ExpectAsync("red.events", record => record.ValueText == "kept", Eventually.Deadline);
    }

    [Fact]
    public async Task Delayed_messages_count_until_their_exchange_is_deleted()
    {
        const int delayMs = 1 << 17;
        await DeclareDelayAsync(Red, "red.later");
        await DeclareDelayAsync(Blue, "blue.later");
        foreach (var text in (string[])["a", "b", "c"])
        {
            await SendAsync(Red, "red.later", "", Large, delayMs);
            await SendAsync(Blue, "blue.later", "", text, delayMs);
        }

        await LimitRedAsync("max_stored_bytes=150000");
        await Eventually.Holds(async () =>
            await Record.ExceptionAsync(() => SendAsync(Red, "red.later", "", "x", delayMs)) is PublishException);

        await Red.ExchangeDeleteAsync("red.later");
        await Eventually.Holds(async () => await UsageAsync("max_stored_bytes") == 0);
        await DeclareDelayAsync(Red, "red.later");
        await RestartAsync();
        await SendAsync(Red, "red.later", "", "new", delayMs);
        Site.Kafka.Advance(TimeSpan.FromMilliseconds(delayMs));

        await ExpectAsync(await ChannelAsync("blue"), "blue.later", "a", "b", "c");
        await ExpectAsync(await ChannelAsync("red"), "red.later", "new");
    }
}
