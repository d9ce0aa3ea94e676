using ActorBroker.Client;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;
using static ActorBroker.Azure.Tests.AzureCluster;
using static Azure.Messaging.ServiceBus.ServiceBusFailureReason;

namespace ActorBroker.Azure.Tests.Administration;

[Collection(nameof(AzureClusters))]
public sealed class AdministrationTests(AzureClusters clusters)
{
    private readonly string name = UniqueName("Shop/Orders.");

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_queue_keeps_its_settings_on_every_node_until_it_is_deleted(int nodes)
    {
        var (first, last) = (clusters.Of(nodes).Administer(), clusters.Of(nodes).Administer(nodes - 1));
        var wanted = new CreateQueueOptions(name)
        {
            LockDuration = TimeSpan.FromSeconds(45), MaxDeliveryCount = 3, MaxSizeInMegabytes = 2048, MaxMessageSizeInKilobytes = 256,
            RequiresSession = true, RequiresDuplicateDetection = true, DuplicateDetectionHistoryTimeWindow = TimeSpan.FromMinutes(2),
            DefaultMessageTimeToLive = TimeSpan.FromDays(2), AutoDeleteOnIdle = TimeSpan.FromDays(400), EnablePartitioning = true,
            DeadLetteringOnMessageExpiration = true, EnableBatchedOperations = false, UserMetadata = "<a> & b",
        };
        Assert.False(await last.QueueExistsAsync(name));

        Assert.Equal(wanted, new CreateQueueOptions(await first.CreateQueueAsync(wanted)));
        await last.CreateQueueAsync(name.ToUpperInvariant()).FailsAsync(MessagingEntityAlreadyExists);
        QueueProperties found = await last.GetQueueAsync(name.ToUpperInvariant());
        Assert.Equal((name, wanted), (found.Name, new CreateQueueOptions(found)));
        Assert.False(await last.TopicExistsAsync(name));

        (found.DefaultMessageTimeToLive, found.Status, found.MaxDeliveryCount) = (TimeSpan.MaxValue, EntityStatus.SendDisabled, 7);
        Assert.Equal(found, await last.UpdateQueueAsync(found));
        Assert.Equal(found, await first.GetQueueAsync(name));

        await last.DeleteQueueAsync(name);
        await first.GetQueueAsync(name).FailsAsync(MessagingEntityNotFound);
        await first.UpdateQueueAsync(found).FailsAsync(MessagingEntityNotFound);
        await first.DeleteQueueAsync(name).FailsAsync(MessagingEntityNotFound);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_topic_has_subscriptions_that_forward_and_end_with_it(int nodes)
    {
        var (admin, target) = (clusters.Of(nodes).Administer(nodes - 1), UniqueName("Target/"));
        var options = new CreateSubscriptionOptions(name, "Audit") { ForwardTo = target, ForwardDeadLetteredMessagesTo = target };
        await admin.CreateQueueAsync(target);
        await admin.CreateSubscriptionAsync(name, "Audit").FailsAsync(MessagingEntityNotFound);
        TopicProperties topic = await admin.CreateTopicAsync(name);
        Assert.Equal(topic, await admin.UpdateTopicAsync(topic));

        await admin.CreateSubscriptionAsync(options, new CreateRuleOptions("red", new SqlRuleFilter("color = 'red'")));
        SubscriptionProperties found = await admin.GetSubscriptionAsync(name, "AUDIT");
        Assert.Equal(("Audit", $"/{target}", $"/{target}"),
            (found.SubscriptionName, new Uri(found.ForwardTo).AbsolutePath, new Uri(found.ForwardDeadLetteredMessagesTo).AbsolutePath));
        (found.ForwardTo, found.EnableDeadLetteringOnFilterEvaluationExceptions) = (null, false);
        await admin.UpdateSubscriptionAsync(found);

        Assert.Equal(found, Assert.Single(await admin.GetSubscriptionsAsync(name).ToListAsync()));
        Assert.Equal("red", Assert.Single(await admin.GetRulesAsync(name, "audit").ToListAsync()).Name);
        Assert.Equal(1, (await admin.GetTopicRuntimePropertiesAsync(name)).Value.SubscriptionCount);
        Assert.Contains(await admin.GetTopicsAsync().ToListAsync(), one => one.Name == name);
        await admin.DeleteTopicAsync(name);
        Assert.False(await admin.SubscriptionExistsAsync(name, "Audit"));
    }

    [Fact]
    public async Task Rules_are_read_back_as_they_were_written()
    {
        var admin = clusters.Single.Administer();
        var sql = new SqlRuleFilter("a = @s AND b IN (@i, @l, @d) AND c = @b AND e - @t < @span")
        {
            Parameters =
            {
                ["@s"] = "x", ["@i"] = 1, ["@l"] = 2L, ["@d"] = 2.5, ["@b"] = true, ["@span"] = TimeSpan.FromHours(1),
                ["@t"] = new DateTime(2026, 1, 2, 3, 4, 5, 6, DateTimeKind.Utc),
            },
        };
        var correlation = new CorrelationRuleFilter("c")
        {
            MessageId = "m", To = "t", ReplyTo = "r", Subject = "s", SessionId = "i", ReplyToSessionId = "j", ContentType = "text/plain",
            ApplicationProperties = { ["n"] = 1, ["text"] = "1" },
        };
        CreateRuleOptions[] rules =
        [
            new("sql", sql) { Action = new SqlRuleAction("SET x = @x") { Parameters = { ["@x"] = 1 } } }, new("correlation", correlation),
            new("none", new FalseRuleFilter()), new("all", new SqlRuleFilter("1=1")),
        ];
        await admin.CreateTopicAsync(name);
        await admin.CreateSubscriptionAsync(name, "s");
        foreach (var rule in rules)
        {
            await admin.CreateRuleAsync(name, "s", rule);
        }

        var found = await admin.GetRulesAsync(name, "s").ToListAsync();
        Assert.Equal([new(), .. rules], found.Select(static rule => new CreateRuleOptions(rule)));
        Assert.Equal([typeof(TrueRuleFilter), typeof(SqlRuleFilter)], [found[0].Filter.GetType(), found[^1].Filter.GetType()]);

        found[1].Action = null;
        await admin.UpdateRuleAsync(name, "s", found[1]);
        Assert.Equal(found[1], await admin.GetRuleAsync(name, "s", "SQL"));
        await admin.CreateRuleAsync(name, "s", new("NONE")).FailsAsync(MessagingEntityAlreadyExists);
        await admin.DeleteRuleAsync(name, "s", RuleProperties.DefaultRuleName);
        await admin.DeleteRuleAsync(name, "s", RuleProperties.DefaultRuleName).FailsAsync(MessagingEntityNotFound);
        await admin.UpdateRuleAsync(name, "s", found[0]).FailsAsync(MessagingEntityNotFound);
    }

    [Fact]
    public async Task What_is_invalid_or_unsupported_is_rejected_and_creates_nothing()
    {
        var admin = clusters.Single.Administer();
        await admin.CreateQueueAsync(new CreateQueueOptions(name) { LockDuration = TimeSpan.FromMinutes(6) })
            .IsRejectedAsync("five minutes");
        await admin.CreateQueueAsync(new CreateQueueOptions(name) { MaxMessageSizeInKilobytes = 102_400 })
            .IsRejectedAsync("queues.max-message-size");
        await admin.CreateQueueAsync("$reserved").IsRejectedAsync("start with $");
        await admin.CreateQueueAsync(new CreateQueueOptions(name) { ForwardTo = "missing" }).FailsAsync(MessagingEntityNotFound);

        await admin.CreateTopicAsync(name);
        await admin.CreateSubscriptionAsync(new(name, "s"), new CreateRuleOptions("r", new SqlRuleFilter("a BETWEEN 1 AND 2")))
            .IsRejectedAsync("position 3");
        Assert.False(await admin.SubscriptionExistsAsync(name, "s"));

        SubscriptionProperties created = await admin.CreateSubscriptionAsync(name, "s");
        created.RequiresSession = true;
        await admin.UpdateSubscriptionAsync(created).IsRejectedAsync("cannot be changed");
    }

    [Fact]
    public async Task Runtime_properties_count_each_state()
    {
        var admin = clusters.Three.Administer(1);
        await admin.CreateQueueAsync(name);
        await using var client = clusters.Three.CreateClient();
        await using var sender = client.CreateSender(name);
        await using var receiver = client.CreateReceiver(name);
        await sender.SendMessagesAsync([new("dead"), new("deferred"), new("active")]);
        await sender.ScheduleMessageAsync(new("later"), clusters.Three.Kafka.Now.AddYears(5));
        await receiver.DeadLetterMessageAsync(await receiver.ReceiveMessageAsync());
        await receiver.DeferMessageAsync(await receiver.ReceiveMessageAsync());

        QueueRuntimeProperties found = await admin.GetQueueRuntimePropertiesAsync(name);

        Assert.Equal(
            (4, 2, 1, 1), (found.TotalMessageCount, found.ActiveMessageCount, found.ScheduledMessageCount, found.DeadLetterMessageCount));
        Assert.True(found.SizeInBytes > 0 && found.AccessedAt >= found.CreatedAt);
        Assert.Contains(await admin.GetQueuesRuntimePropertiesAsync().ToListAsync(), one => (one.Name, one.TotalMessageCount) == (name, 4));
        Assert.Equal(MessagingSku.Standard, (await admin.GetNamespacePropertiesAsync()).Value.MessagingSku);
    }

    [Fact]
    public async Task A_failed_rule_dead_letters_its_own_copy()
    {
        var admin = clusters.Single.Administer();
        await admin.CreateTopicAsync(name);
        await admin.CreateSubscriptionAsync(new(name, "s"), new CreateRuleOptions("broken", new SqlRuleFilter("color > 1")));
        await admin.CreateRuleAsync(
            name, "s", new("tag", new SqlRuleFilter("color = 'red'")) { Action = new SqlRuleAction("SET sys.Label = color") });
        await using var client = clusters.Single.CreateClient();

        await client.CreateSender(name).SendMessageAsync(new("a") { ApplicationProperties = { ["Color"] = "red" } });

        var copy = await client.CreateReceiver(name, "s").ReceiveMessageAsync();
        var letter = await client.CreateReceiver(name, "s", new() { SubQueue = SubQueue.DeadLetter }).ReceiveMessageAsync();
        Assert.Equal(("red", "tag", "FilterException"), (copy.Subject, copy.ApplicationProperties["RuleName"], letter.DeadLetterReason));
    }

    [Fact]
    public async Task Over_TLS_a_key_has_the_permissions_of_its_principal()
    {
        var (cluster, queue) = (clusters.Secured, UniqueName());
        var alice = cluster.Administer(keyName: Alice);
        await cluster.Administer().CreateQueueAsync(name);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => cluster.Administer(key: "wrong").GetQueueAsync(name));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => alice.CreateQueueAsync(queue));

        await cluster.Amqp.AllowAsync(Alice, $"queue.{queue}", AclOperation.Create, AclOperation.Read);

        await Assert.ThrowsAsync<UnauthorizedAccessException>(
            () => alice.CreateQueueAsync(new CreateQueueOptions(queue) { ForwardTo = name }));
        await alice.CreateQueueAsync(queue);
        var visible = await alice.GetQueuesAsync().Select(static one => one.Name).ToListAsync();
        Assert.Equal((true, false), (visible.Contains(queue), visible.Contains(name)));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => alice.DeleteQueueAsync(queue));
    }

    [Fact]
    public async Task A_second_port_serves_the_API_over_TLS()
    {
        var port = FreePorts.One();
        await using var cluster = await StartAsync(1, options =>
        {
            var catalog = options.Catalog;
            options.User(Admin, AzureClusters.Password).Tls = true;
            options.Catalog = node => catalog(node with { Azure = node.Azure with { AdministrationListener = new("127.0.0.1", port) } });
        });

        await cluster.Administer(port: port).CreateQueueAsync(name);

        Assert.True(await cluster.Administer().QueueExistsAsync(name));
    }

    [Fact]
    public async Task The_queue_with_which_NServiceBus_checks_its_rights_is_missing() =>
        Assert.False(await clusters.Single.Administer().QueueExistsAsync("$nservicebus-verification-queue"));
}
