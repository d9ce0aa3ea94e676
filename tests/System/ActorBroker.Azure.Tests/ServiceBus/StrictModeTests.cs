using System.Transactions;
using ActorBroker.Azure.Tests.Administration;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;
using static Azure.Messaging.ServiceBus.ServiceBusFailureReason;

namespace ActorBroker.Azure.Tests.ServiceBus;

[Trait("Category", "Slow")]
public sealed class StrictModeTests
{
    [Theory]
    [InlineData("basic", 256)]
    [InlineData("standard", 256)]
    [InlineData("premium", 1024)]
    public async Task A_tier_limits_messages_and_settings(string tier, int kilobytes)
    {
        await using var cluster = await AzureCluster.StartAsync(1, options => options.Config("azure.strict", tier));
        await using var client = cluster.CreateClient();
        var admin = cluster.Administer();
        QueueProperties queue = await admin.UpdateQueueAsync(await admin.CreateQueueAsync("q"));

        await client.SendAsync("q", [.. Enumerable.Repeat("small", 300)]);
        await client.SendAsync("q", new string('x', (kilobytes - 1) << 10));
        await client.SendAsync("q", new string('x', kilobytes << 10)).FailsAsync(MessageSizeExceeded);
        await client.CreateSender("q").ScheduleMessageAsync(new(new string('x', (kilobytes + 1) << 10)), DateTimeOffset.UtcNow)
            .FailsAsync(MessageSizeExceeded);
        await client.SendAsync("q", new ServiceBusMessage { ApplicationProperties = { ["trace"] = new string('x', 33_000) } })
            .FailsAsync(MessageSizeExceeded);
        var (sender, receiver) = (client.CreateSender("q"), client.CreateReceiver("q"));
        using var batch = await sender.CreateMessageBatchAsync();
        var flags = new ServiceBusMessage();
        Enumerable.Range(0, 200).ToList().ForEach(number => flags.ApplicationProperties[$"{number}"] = true);
        Assert.InRange(Enumerable.Repeat(flags, 4000).TakeWhile(batch.TryAddMessage).Count(), 100, 3999);
        await sender.SendMessagesAsync(batch);
        var trace = new Dictionary<string, object> { ["trace"] = new string('x', 33_000) };
        await receiver.DeadLetterMessageAsync(await receiver.NextAsync(), trace).FailsAsync(MessageSizeExceeded);
        await admin.CreateQueueAsync("two words").IsRejectedAsync("azure.strict");
        await admin.CreateQueueAsync(new CreateQueueOptions("small") { MaxSizeInMegabytes = 10 }).IsRejectedAsync("MaxSizeInMegabytes");
        var large = admin.CreateQueueAsync(new CreateQueueOptions("large") { MaxMessageSizeInKilobytes = 2048 });
        await (tier == "premium" ? large : large.IsRejectedAsync("only in Premium"));
        await (tier == "basic" ? admin.CreateTopicAsync("t").IsRejectedAsync("not available") : admin.CreateTopicAsync("t"));

        Assert.Equal(kilobytes, queue.MaxMessageSizeInKilobytes);
        Assert.Equal(250, (await client.CreateReceiver("q").PeekMessagesAsync(300)).Count);
        Assert.Equal(tier, $"{(await admin.GetNamespacePropertiesAsync()).Value.MessagingSku}", ignoreCase: true);
    }

    [Fact]
    public async Task A_transaction_has_100_messages_and_spans_entities_only_on_request()
    {
        await using var cluster = await AzureCluster.StartAsync(1, options => options.Config("azure.strict", "standard"));
        await using var plain = cluster.CreateClient();
        await using var spanning = cluster.CreateClient(configure: options => options.EnableCrossEntityTransactions = true);
        var (first, second) = (await cluster.CreateAsync(), await cluster.CreateAsync());

        await CommitAsync(plain, 50, first, first);
        await CommitAsync(plain, 51, first, first).FailsAsync(QuotaExceeded);
        await Assert.ThrowsAsync<InvalidOperationException>(() => CommitAsync(plain, 1, first, second));
        await CommitAsync(spanning, 1, first, second);

        await Eventually.Holds(async () => (await plain.PeekAsync(first)).Length == 101 && await plain.PeekAsync(second) is [_]);
    }

    private static async Task CommitAsync(ServiceBusClient client, int count, params string[] queues)
    {
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
        foreach (var queue in queues)
        {
            await client.CreateSender(queue).SendMessagesAsync(Enumerable.Range(0, count).Select(_ => new ServiceBusMessage()));
        }

        scope.Complete();
    }
}
