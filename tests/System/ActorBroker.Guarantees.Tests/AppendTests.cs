using ActorBroker.Amqp.Tests.Bridge;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Guarantees.Tests;

public sealed class AppendTests
{
    [Fact]
    public async Task Only_the_invalid_messages_of_a_burst_are_rejected()
    {
        await using var site = await Site.StartAsync(1);
        await using var user = await QueueUser.ConnectAsync(site.Kafka);
        await user.DeclareAsync("jobs");
        await site.CallAsync("POST", "/registry/subjects/queue.jobs-value/versions", new { schema = "\"string\"" }, default);
        Assert.True(await site.TrySetAsync(ConfigResource.Topic("queue.jobs"), "confluent.value.schema.validation", "true"));
        await site.Kafka.SettleAsync();
        var bodies = Enumerable.Range(100, 300).Select(index => index % 3 == 0 ? "plain" : $"\0\0\0\0\u0001\u0006{index}").ToList();

        var errors = await Task.WhenAll(bodies.Select(body => Record.ExceptionAsync(() => user.PublishAsync("jobs", body))));

        Assert.Equal(bodies.Select(body => body == "plain"), errors.Select(error => error is PublishException));
        Assert.Equal(200, await user.CountAsync("jobs"));
        Assert.Equal(bodies.Where(body => body != "plain"), (await user.TakeAsync("jobs", 200)).Select(QueueUser.TextOf));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_confirmed_delayed_message_waits_until_its_queue_accepts_it()
    {
        await using var site = await Site.StartAsync(1);
        await using var user = await QueueUser.ConnectAsync(site.Kafka);
        await user.Channel.ExchangeDeclareAsync(
            "later", "x-delayed-message", durable: true, false, new Dictionary<string, object?> { ["x-delayed-type"] = "fanout" });
        foreach (var queue in (string[])["strict", "lenient"])
        {
            await user.DeclareAsync(queue);
            await user.Channel.QueueBindAsync(queue, "later", "");
        }

        await site.TrySetAsync(ConfigResource.Topic("queue.strict"), "confluent.value.schema.validation", "true");
        await site.Kafka.SettleAsync();
        await user.SendAsync("later", "", "plain", new() { Headers = new Dictionary<string, object?> { ["x-delay"] = 1 } });
        await Eventually.Holds(() => site.Problems.Contains("schema validation of topic queue.strict", StringComparison.Ordinal));
        await site.TrySetAsync(ConfigResource.Topic("queue.strict"), "confluent.value.schema.validation", "false");

        Assert.Equal("plain", await user.TakeTextAsync("strict"));
        Assert.Equal(1, await user.CountAsync("lenient"));
    }

    [Theory]
    [InlineData(null, "group-commit")]
    [InlineData("os", "os")]
    public async Task A_queue_syncs_unless_the_operator_has_chosen_otherwise(string? chosen, string expected)
    {
        await using var site = await Site.StartAsync(
            1, chosen is null ? null : options => options.Config("topics.defaults.flush.mode", chosen));
        await using var user = await QueueUser.ConnectAsync(site.Kafka);
        await user.DeclareAsync("jobs");
        await user.PublishAsync("jobs", "confirmed");
        var described = await site.Admin.DescribeConfigsAsync([ConfigResource.Topic("queue.jobs")], ["flush.mode"]);

        await site.Entry.KillAsync(losesPower: true);
        await site.Entry.StartAsync();

        Assert.Equal(expected, described[0].Entries[0].Value);
        Assert.Equal(chosen is null ? "confirmed" : "", await site.ReadAllAsync("queue.jobs"));
    }
}
