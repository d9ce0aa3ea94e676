using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Guarantees.Tests.Teams;

[Trait("Category", "Slow")]
public sealed class EntityCreatorTests : TeamTest
{
    [Theory]
    [InlineData(AclOperation.Read, "queue.blue.news")]
    [InlineData(AclOperation.Write, "queue.red.inbox")]
    public async Task A_forwarding_subscription_keeps_its_messages_until_the_permission_returns(AclOperation operation, string topic)
    {
        var sender = await SubscribeAsync();
        await sender.SendMessageAsync(new("first"));
        await ExpectAsync(Red, "red.inbox", "first");

        var restore = await WithdrawAsync(operation, topic);
        await sender.SendMessageAsync(new("kept"));
        await RestartAsync();
        await UntilReportedAsync($"has stopped: User:red needs {operation} on topic {topic}");
        await ExpectAsync(Red, "red.inbox");

        await restore();
        await ExpectAsync(Red, "red.inbox", "kept");
    }

    [Theory]
    [InlineData(AclOperation.Read, "queue.blue.news")]
    [InlineData(AclOperation.Write, "queue.red.inbox")]
    public async Task A_stopped_subscription_does_not_fill_another_teams_topic(AclOperation operation, string topic)
    {
        var sender = await SubscribeAsync();
        await WithdrawAsync(operation, topic);

        for (var count = 0; count < 40; count++)
        {
            await sender.SendMessageAsync(new(new byte[50_000]));
        }

        await UntilReportedAsync("it is nearly full");
    }

    [Fact]
    public async Task Forwarded_dead_letters_wait_until_a_permitted_user_updates_the_entity()
    {
        await AddAclAsync(AclPermission.Allow, AclOperation.All, new(AclResourceType.Topic, "queue.blue.", AclPatternType.Prefixed));
        await EntitiesOf("blue").CreateQueueAsync("blue.failed");
        await EntitiesOf("red").CreateQueueAsync(new CreateQueueOptions("blue.jobs") { ForwardDeadLetteredMessagesTo = "blue.failed" });
        await WithdrawAsync(AclOperation.All, null);

        await SendAsync(Blue, "", "blue.jobs", "job");
        await Blue.BasicRejectAsync((await Blue.BasicGetAsync("blue.jobs", autoAck: false))!.DeliveryTag, requeue: false);
        await UntilReportedAsync("the dead-lettering of queue 'blue.jobs' has stopped");
        await Eventually.Holds(async () =>
            (await EntitiesOf("blue").GetQueueRuntimePropertiesAsync("blue.jobs")).Value.DeadLetterMessageCount == 1);
        await ExpectAsync(Blue, "blue.failed");

        await EntitiesOf("blue").UpdateQueueAsync(await EntitiesOf("blue").GetQueueAsync("blue.jobs"));
        await ExpectAsync(Blue, "blue.failed", "job");
    }

    private async Task<ServiceBusSender> SubscribeAsync()
    {
        await EntitiesOf("blue").CreateTopicAsync(new CreateTopicOptions("blue.news") { MaxSizeInMegabytes = 1 });
        await AddAclAsync(AclPermission.Allow, AclOperation.All, new(AclResourceType.Topic, "queue.blue.news", AclPatternType.Prefixed));
        await EntitiesOf("red").CreateQueueAsync("red.inbox");
        await EntitiesOf("red").CreateSubscriptionAsync(new CreateSubscriptionOptions("blue.news", "red") { ForwardTo = "red.inbox" });
        return BusOf("blue").CreateSender("blue.news");
    }
}
