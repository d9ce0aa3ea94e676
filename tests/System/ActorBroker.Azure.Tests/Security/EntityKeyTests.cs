using ActorBroker.Azure.Tests.Administration;
using ActorBroker.Azure.Tests.ServiceBus;
using ActorBroker.Client;
using Azure.Messaging.EventHubs.Producer;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Azure.Tests.Security;

[Collection(nameof(AzureClusters))]
public sealed class EntityKeyTests(AzureClusters clusters)
{
    private static readonly EventHubProducerClientOptions HubOptions = new() { RetryOptions = { MaximumRetries = 0 } };

    private readonly string name = AzureCluster.UniqueName();

    [Fact]
    public async Task A_key_has_only_its_rights_and_only_on_its_entity()
    {
        var (cluster, rule) = (clusters.Single, new SharedAccessAuthorizationRule("partner", [AccessRights.Send]));
        await cluster.Administer().CreateQueueAsync(new CreateQueueOptions(name) { AuthorizationRules = { rule } });
        await cluster.Administer().CreateQueueAsync($"{name}/other");
        await cluster.Kafka.Admin.CreateTopicsAsync([new(name)]);
        await using var partner = cluster.CreateClient(0, "partner", rule.SecondaryKey);
        await using var hub = new EventHubProducerClient(cluster.ConnectionString(0, "partner", rule.PrimaryKey), name, HubOptions);
        await using var owner = cluster.CreateClient();
        using var generic = await Links.RawLinkClient.DialAsync(cluster.PortOf(), usesSasl: true);

        await partner.SendAsync(name, "order");
        await IsDeniedAsync(partner.PeekAsync(name));
        await IsDeniedAsync(partner.CreateReceiver(name).NextAsync());
        await IsDeniedAsync(partner.SendAsync($"{name}/other", "order"));
        await IsDeniedAsync(hub.SendAsync([new("event")]));
        await IsDeniedAsync(cluster.Administer(0, "partner", rule.PrimaryKey).GetQueueAsync(name));

        Assert.Equal(["order"], await owner.PeekAsync(name));
        Assert.Equal(rule, Assert.Single((await cluster.Administer().GetQueueAsync(name)).Value.AuthorizationRules));
        Assert.Equal(global::Amqp.Sasl.SaslCode.Ok, await generic.LoginAsync("PLAIN", $"\0partner\0{rule.PrimaryKey}"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_rotation_ends_only_the_links_of_the_dropped_value_on_any_node()
    {
        var (cluster, rule) = (clusters.Three, new SharedAccessAuthorizationRule("partner", [AccessRights.Send]));
        QueueProperties queue = await cluster.Administer().CreateQueueAsync(new CreateQueueOptions(name) { AuthorizationRules = { rule } });
        await using var kept = cluster.CreateClient(1, "partner", rule.PrimaryKey);
        await using var dropped = cluster.CreateClient(2, "partner", rule.SecondaryKey);
        ServiceBusSender[] senders = [kept.CreateSender(name), dropped.CreateSender(name)];
        await Task.WhenAll(senders.Select(sender => sender.SendMessageAsync(new())));

        queue.AuthorizationRules[0] = new SharedAccessAuthorizationRule("partner", [AccessRights.Send]) { SecondaryKey = rule.PrimaryKey };
        await cluster.Administer().UpdateQueueAsync(queue);

        await Eventually.Holds(async () =>
            await Record.ExceptionAsync(() => senders[1].SendMessageAsync(new())) is UnauthorizedAccessException);
        await senders[0].SendMessageAsync(new());
    }

    [Fact]
    public async Task A_topics_key_covers_its_subscriptions_and_is_hidden_from_a_user_with_fewer_permissions()
    {
        var (cluster, rule) = (clusters.Secured, new SharedAccessAuthorizationRule("reader", [AccessRights.Listen]));
        await cluster.Administer().CreateTopicAsync(new CreateTopicOptions(name) { AuthorizationRules = { rule } });
        await cluster.Administer().CreateSubscriptionAsync(name, "audit");
        await cluster.Amqp.AllowAsync(AzureCluster.Alice, $"queue.{name}", AclOperation.Alter);
        var alice = cluster.Administer(keyName: AzureCluster.Alice);
        await using var reader = cluster.CreateClient(0, "reader", rule.PrimaryKey);
        await using var owner = cluster.CreateClient();

        TopicProperties seen = await alice.GetTopicAsync(name);
        await alice.UpdateTopicAsync(seen);
        await reader.CreateRuleManager(name, "audit").CreateRuleAsync("none", new FalseRuleFilter());
        await owner.SendAsync(name, "event");

        Assert.Empty(seen.AuthorizationRules);
        Assert.Equal("event", $"{(await reader.CreateReceiver(name, "audit").NextAsync()).Body}");
        await IsDeniedAsync(reader.SendAsync(name, "forged"));
    }

    private static Task<UnauthorizedAccessException> IsDeniedAsync(Task call) =>
        Assert.ThrowsAsync<UnauthorizedAccessException>(() => call);
}
