using System.Transactions;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.ServiceBus;

[Collection(nameof(AzureClusters))]
public sealed class BusTransactionTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_transaction_settles_and_sends_to_other_entities_or_does_nothing(int nodes)
    {
        var cluster = clusters.Of(nodes);
        var (input, output) = (await cluster.CreateAsync(), await cluster.CreateAsync());
        await using var client = cluster.CreateClient(nodes - 1, configure: static options => options.EnableCrossEntityTransactions = true);
        var (receiver, sender) = (client.CreateReceiver(input), client.CreateSender(output));
        await client.SendAsync(input, "in");
        var message = await receiver.NextAsync();

        foreach (var commits in (bool[])[false, true])
        {
            Assert.Equal(["in"], await client.PeekAsync(input));
            using var scope = Begin();
            await receiver.CompleteMessageAsync(message);
            await sender.SendMessagesAsync([new($"{commits} 1"), new($"{commits} 2")]);
            if (commits)
            {
                scope.Complete();
            }
        }

        Assert.Equal(["True 1", "True 2"], (await client.CreateReceiver(output).NextAsync(2)).Bodies());
        Assert.Empty(await client.PeekAsync(input));
    }

    [Fact]
    public async Task A_transaction_covers_schedules_and_session_state_and_a_rollback_keeps_the_lock()
    {
        var cluster = clusters.Single;
        var queue = await cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        await using var client = cluster.CreateClient();
        var (sender, later) = (client.CreateSender(queue), cluster.Kafka.Now.AddHours(1));
        await sender.SendMessageAsync(new("in") { SessionId = "a" });
        var canceled = await sender.ScheduleMessageAsync(new("canceled") { SessionId = "a" }, later);
        var receiver = await client.AcceptSessionAsync(queue, "a");
        var message = await receiver.NextAsync();
        using (Begin())
        {
            await receiver.SetSessionStateAsync(new("rolled back"));
            await receiver.DeadLetterMessageAsync(message);
        }

        Assert.Null(await receiver.GetSessionStateAsync());
        await receiver.CompleteMessageAsync(message);
        long scheduled;
        using (var scope = Begin())
        {
            await receiver.SetSessionStateAsync(new("committed"));
            await sender.CancelScheduledMessageAsync(canceled);
            scheduled = await sender.ScheduleMessageAsync(new("scheduled") { SessionId = "a" }, later);
            scope.Complete();
        }

        Assert.Equal("committed", (await receiver.GetSessionStateAsync()).ToString());
        await Eventually.Holds(async () => await client.PeekAsync(queue) is ["scheduled"]);
        await sender.CancelScheduledMessageAsync(scheduled);
    }

    [Fact]
    public async Task A_commit_fails_as_a_whole_if_a_lock_has_expired()
    {
        var cluster = clusters.Single;
        var queue = await cluster.CreateAsync();
        await using var client = cluster.CreateClient();
        var (sender, receiver) = (client.CreateSender(queue), client.CreateReceiver(queue));
        await sender.SendMessageAsync(new("in"));
        var message = await receiver.NextAsync();

        await Assert.ThrowsAnyAsync<TransactionException>(async () =>
        {
            using var scope = Begin();
            await receiver.CompleteMessageAsync(message);
            await sender.SendMessageAsync(new("out"));
            cluster.Kafka.Advance(TimeSpan.FromMinutes(6));
            scope.Complete();
        });

        Assert.Equal(["in"], await client.PeekAsync(queue));
    }

    private static TransactionScope Begin() =>
        new(TransactionScopeOption.Required, TimeSpan.FromMinutes(5), TransactionScopeAsyncFlowOption.Enabled);
}
