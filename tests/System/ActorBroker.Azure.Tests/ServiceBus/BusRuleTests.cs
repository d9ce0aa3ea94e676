using ActorBroker.Queues.Topology;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Azure.Tests.ServiceBus;

[Collection(nameof(AzureClusters))]
public sealed class BusRuleTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task The_rule_manager_changes_what_a_subscription_receives(int nodes)
    {
        var cluster = clusters.Of(nodes);
        var topic = await cluster.CreateAsync(kind: BusKind.Topic);
        await cluster.EntitiesOf().CreateAsync(new(BusKind.Subscription, $"{topic}/Subscriptions/Audit") { Rules = [BusRule.Default] });
        await using var client = cluster.CreateClient(nodes - 1);
        var rules = client.CreateRuleManager(topic, "audit");
        var match = new CorrelationRuleFilter { Subject = "red", ApplicationProperties = { ["size"] = 2 } };
        var sql = new CreateRuleOptions("large", new SqlRuleFilter("size > 10")) { Action = new SqlRuleAction("SET large = TRUE") };
        Assert.IsType<TrueRuleFilter>(Assert.Single(await rules.GetRulesAsync().ToListAsync()).Filter);

        await rules.DeleteRuleAsync("$Default");
        await rules.CreateRuleAsync("red", match);
        await rules.CreateRuleAsync(sql);
        await client.SendAsync(topic, Message("blue", 2), Message("red", 2), Message("green", 11));

        var listed = await rules.GetRulesAsync().ToListAsync();
        Assert.Equal([("red", match, null), ("large", sql.Filter, sql.Action)], listed.Select(
            static rule => (rule.Name, rule.Filter, (RuleAction?)rule.Action)));
        var got = await client.CreateReceiver(topic, "AUDIT").NextAsync(2);
        Assert.Equal(["red", "green"], got.Bodies());
        Assert.Equal(true, got[1].ApplicationProperties["large"]);
        await BusCalls.FailsAsync(ServiceBusFailureReason.MessagingEntityAlreadyExists, () => rules.CreateRuleAsync("RED", match));
        await BusCalls.FailsAsync(ServiceBusFailureReason.MessagingEntityNotFound, () => rules.DeleteRuleAsync("missing"));
        await Assert.ThrowsAsync<ArgumentException>(() => rules.CreateRuleAsync("invalid", new SqlRuleFilter("size >")));

        static ServiceBusMessage Message(string colour, int size) =>
            new(colour) { Subject = colour, ApplicationProperties = { ["size"] = size } };
    }
}
