using ActorBroker.Protocol;
using RabbitMQ.Client;

namespace ActorBroker.Guarantees.Tests.Teams;

/// <summary>Who may undelete and purge, and what the protection against deletion stops.</summary>
public sealed class DeletionAccessTests : TeamTest
{
    private const string Protected = "protected against deletion";

    [Fact]
    public async Task Listing_and_undeleting_need_Alter_on_the_cluster_and_a_purge_needs_Delete_on_the_topic()
    {
        await RunAsync("topics", "create", "red.orders");
        var red = AdminOf("red").Deletions;

        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, (await Assert.ThrowsAsync<KafkaException>(() => red.ListAsync())).Error);
        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, (await Assert.ThrowsAsync<KafkaException>(() => red.UndeleteAsync("red.x")))
            .Error);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAsync<KafkaException>(() => red.PurgeAsync("blue.orders")))
            .Error);
        Assert.Equal(1, await red.PurgeAsync("red.orders"));
    }

    [Fact]
    public async Task A_protected_topic_survives_every_API_until_the_protection_is_lifted()
    {
        await RunAsync("topics", "create", "red.orders");
        await RunAsync("topics", "protect", "red.orders");

        Assert.Equal(ErrorCode.PolicyViolation, (await Site.Admin.DeleteTopicsAsync(["red.orders"]))[0].Error);
        await FailsAsync(Protected, () => Site.Admin.Deletions.PurgeAsync("red.orders"));
        await FailsAsync(Protected, () => HttpAsync("admin", "DELETE", "/api/v1/topics/red.orders"));
        Assert.True(await Site.Admin.Deletions.IsProtectedAsync("red.orders"));

        await RunAsync("topics", "unprotect", "red.orders");
        (await Site.Admin.DeleteTopicsAsync(["red.orders"]))[0].ThrowIfFailed();
    }

    [Fact]
    public async Task A_protected_queue_survives_every_API_until_the_protection_is_lifted()
    {
        await DeclareAsync(Red, "red.jobs");
        await SendAsync(Red, "", "red.jobs", "kept");
        await RunAsync("queues", "protect", "red.jobs", "--management-url", $"{Site.Entry.HttpAddress}rabbitmq");

        await FailsAsync(Protected, async () => await (await ChannelAsync("red")).QueueDeleteAsync("red.jobs"));
        await FailsAsync(Protected, () => HttpAsync("admin", "DELETE", "/rabbitmq/api/queues/%2F/red.jobs"));
        await ExpectAsync(Red, "red.jobs", "kept");

        await RunAsync("queues", "unprotect", "red.jobs", "--management-url", $"{Site.Entry.HttpAddress}rabbitmq");
        await Red.QueueDeleteAsync("red.jobs");
        await FailsAsync("NOT_FOUND", () => Red.QueueDeclarePassiveAsync("red.jobs"));
    }

    [Fact]
    public async Task A_protected_queue_is_not_deleted_with_its_virtual_host_or_its_topic()
    {
        await HttpAsync("admin", "PUT", "/rabbitmq/api/vhosts/east", new { });
        await HttpAsync("admin", "PUT", "/rabbitmq/api/queues/east/jobs", new { durable = true });
        await EntitiesOf("red").CreateTopicAsync("red.events");
        var before = await QueueTopicsAsync();
        await EntitiesOf("red").CreateSubscriptionAsync("red.events", "audit");
        await RunAsync("queues", "protect", "jobs", "--vhost", "east", "--management-url", $"{Site.Entry.HttpAddress}rabbitmq");
        await RunAsync("topics", "protect", (await QueueTopicsAsync()).Except(before).Single());

        await FailsAsync(Protected, () => HttpAsync("admin", "DELETE", "/rabbitmq/api/vhosts/east"));
        await FailsAsync(Protected, () => EntitiesOf("red").DeleteTopicAsync("red.events"));
        await FailsAsync(Protected, () => EntitiesOf("red").DeleteSubscriptionAsync("red.events", "audit"));

        Assert.Equal(before.Count + 1, (await QueueTopicsAsync()).Count);
    }

    [Fact]
    public async Task A_protected_queue_neither_expires_nor_deletes_itself_until_the_protection_is_lifted()
    {
        await Red.QueueDeclareAsync("red.brief", durable: true, exclusive: false, autoDelete: true, Table(("x-expires", 20_000)));
        await RunAsync("topics", "protect", "queue.red.brief");

        await Red.BasicCancelAsync(await Red.BasicConsumeAsync("red.brief", true, new AsyncDefaultBasicConsumer(Red)));
        Site.Kafka.Advance(TimeSpan.FromSeconds(30));
        await Site.Kafka.SettleAsync();
        await SendAsync(Red, "", "red.brief", "kept");
        await ExpectAsync(Red, "red.brief", "kept");

        await RunAsync("topics", "unprotect", "queue.red.brief");
        Site.Kafka.Advance(TimeSpan.FromSeconds(30));
        await Eventually.Holds(async () => await QueueTopicsAsync() is []);
    }

    private async Task<List<string>> QueueTopicsAsync() =>
        [.. (await Site.Admin.ListTopicsAsync()).Select(static one => one.Name)
            .Where(static one => one.StartsWith("queue.", StringComparison.Ordinal))];
}
