using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.ServiceBus;

[Collection(nameof(AzureClusters))]
public sealed class BusSettlementTests(AzureClusters clusters)
{
    private static readonly ServiceBusReceiverOptions DeadLetters = new() { SubQueue = SubQueue.DeadLetter };

    [Fact]
    public async Task A_paused_queue_settles_its_locks_and_delivers_after_the_resume()
    {
        var queue = await clusters.Single.CreateAsync();
        var admin = clusters.Single.Kafka.Admin;
        await using var client = clusters.Single.CreateClient();
        await client.SendAsync(queue, "first");
        var receiver = client.CreateReceiver(queue);
        var first = await receiver.NextAsync();
        var topic = (await admin.ListTopicsAsync(includeInternal: true)).Single(one => one.Name.Contains(queue)).Name;

        await admin.Steering.PauseAsync(topic);
        await client.SendAsync(queue, "second");
        await receiver.CompleteMessageAsync(first);

        Assert.Null(await receiver.ReceiveMessageAsync(TimeSpan.FromMilliseconds(200)));
        Assert.Equal(["second"], await client.PeekAsync(queue));
        await admin.Steering.ResumeAsync(topic);
        Assert.Equal("second", (await receiver.NextAsync()).Body.ToString());
    }

    /// <param name="losesLink">Whether the messages are settled on another connection, which uses the management node.</param>
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public async Task Each_settlement_takes_effect(int nodes, bool losesLink)
    {
        var cluster = clusters.Of(nodes);
        var queue = await cluster.CreateAsync();
        await using var first = cluster.CreateClient();
        await using var client = cluster.CreateClient(nodes - 1);
        await client.SendAsync(queue, "complete", "abandon", "defer", "reject");
        var receiver = client.CreateReceiver(queue);
        var got = await (losesLink ? first.CreateReceiver(queue) : receiver).NextAsync(4);
        await first.DisposeAsync();
        var before = got[0].LockedUntil;

        await receiver.RenewMessageLockAsync(got[0]);
        await receiver.CompleteMessageAsync(got[0]);
        await receiver.AbandonMessageAsync(got[1], new Dictionary<string, object> { ["tries"] = 1 });
        await receiver.DeferMessageAsync(got[2], new Dictionary<string, object> { ["until"] = TimeSpan.FromHours(1) });
        await receiver.DeadLetterMessageAsync(got[3], new Dictionary<string, object> { ["by"] = "me" }, "why", "details");

        Assert.True(got[0].LockedUntil >= before);
        Assert.Equal(["abandon", "defer"], await client.PeekAsync(queue));
        var again = await receiver.NextAsync();
        Assert.Equal(("abandon", 2, 1), (again.Body.ToString(), again.DeliveryCount, again.ApplicationProperties["tries"]));
        var deferred = await receiver.ReceiveDeferredMessageAsync(got[2].SequenceNumber);
        Assert.Equal((ServiceBusMessageState.Deferred, TimeSpan.FromHours(1)), (deferred.State, deferred.ApplicationProperties["until"]));
        await receiver.CompleteMessageAsync(deferred);
        var deadLetters = client.CreateReceiver(queue, DeadLetters);
        var dead = await deadLetters.NextAsync();
        Assert.Equal(("why", "details", "me"), (dead.DeadLetterReason, dead.DeadLetterErrorDescription, dead.ApplicationProperties["by"]));
        await deadLetters.CompleteMessageAsync(dead);
        Assert.Empty(await client.PeekAsync(queue, SubQueue.DeadLetter));
        await BusCalls.FailsAsync(ServiceBusFailureReason.MessageLockLost, () => receiver.CompleteMessageAsync(got[0]));
        await BusCalls.FailsAsync(
            ServiceBusFailureReason.MessageNotFound, () => receiver.ReceiveDeferredMessageAsync(got[2].SequenceNumber));
    }

    [Fact]
    public async Task An_expired_lock_cannot_be_settled_or_renewed_and_counts_towards_dead_lettering()
    {
        var cluster = clusters.Single;
        var queue = await cluster.CreateAsync(static entity => entity with { MaxDeliveryCount = 2 });
        await using var client = cluster.CreateClient();
        await client.SendAsync(queue, "slow");
        var receiver = client.CreateReceiver(queue);
        var expired = await receiver.NextAsync();

        cluster.Kafka.Advance(TimeSpan.FromMinutes(6));
        var second = await receiver.NextAsync();

        Assert.Equal(2, second.DeliveryCount);
        await BusCalls.FailsAsync(ServiceBusFailureReason.MessageLockLost, () => receiver.RenewMessageLockAsync(expired));
        await BusCalls.FailsAsync(ServiceBusFailureReason.MessageLockLost, () => receiver.CompleteMessageAsync(expired));
        await receiver.AbandonMessageAsync(second);
        Assert.Equal("MaxDeliveryCountExceeded", (await client.CreateReceiver(queue, DeadLetters).NextAsync()).DeadLetterReason);
    }

    [Fact]
    public async Task A_deferred_message_can_be_received_and_deleted()
    {
        var queue = await clusters.Single.CreateAsync();
        await using var client = clusters.Single.CreateClient();
        await client.SendAsync(queue, "a", "b");
        var receiver = client.CreateReceiver(queue);
        var got = await receiver.NextAsync(2);
        await Task.WhenAll(got.Select(message => receiver.DeferMessageAsync(message)));

        var deleting = client.CreateReceiver(queue, new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete });

        Assert.Equal(["a", "b"], (await deleting.ReceiveDeferredMessagesAsync(got.Select(static one => one.SequenceNumber))).Bodies());
        Assert.Empty(await client.PeekAsync(queue));
    }

    [Fact]
    public async Task A_dead_letter_that_cannot_be_forwarded_is_in_the_transfer_dead_letter_queue()
    {
        var cluster = clusters.Single;
        var target = await cluster.CreateAsync();
        var queue = await cluster.CreateAsync(entity => entity with { ForwardDeadLettersTo = target });
        await using var client = cluster.CreateClient();
        await client.SendAsync(queue, "forwarded", "stranded");
        var rejecting = client.CreateReceiver(queue);
        await rejecting.DeadLetterMessageAsync(await rejecting.NextAsync());
        var forwarded = await client.CreateReceiver(target).NextAsync();
        Assert.Equal(("forwarded", queue), (forwarded.Body.ToString(), forwarded.DeadLetterSource));

        await cluster.EntitiesOf().DeleteAsync(target);
        await rejecting.DeadLetterMessageAsync(await rejecting.NextAsync());

        var receiver = client.CreateReceiver(queue, new ServiceBusReceiverOptions { SubQueue = SubQueue.TransferDeadLetter });
        Assert.Equal("stranded", (await receiver.NextAsync()).Body.ToString());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Competing_processors_complete_every_message(int nodes)
    {
        var cluster = clusters.Of(nodes);
        var queue = await cluster.CreateAsync();
        await using var one = cluster.CreateClient();
        await using var other = cluster.CreateClient(nodes - 1);
        var seen = new System.Collections.Concurrent.ConcurrentBag<string>();
        var options = new ServiceBusProcessorOptions { MaxConcurrentCalls = 16, PrefetchCount = 20 };
        ServiceBusProcessor[] processors = [one.CreateProcessor(queue, options), other.CreateProcessor(queue, options)];
        foreach (var processor in processors)
        {
            processor.ProcessMessageAsync += received => Task.Run(() => seen.Add(received.Message.Body.ToString()));
            processor.ProcessErrorAsync += failed => Task.Run(() => seen.Add(failed.Exception.ToString()));
            await processor.StartProcessingAsync();
        }

        var (sender, bodies) = (one.CreateSender(queue), Enumerable.Range(0, 300).Select(static number => $"{number:000}").ToList());
        await Task.WhenAll(bodies.Select(body => sender.SendMessageAsync(new(body))));

        await Eventually.Holds(async () => await one.PeekAsync(queue) is []);
        await Task.WhenAll(processors.Select(static processor => processor.CloseAsync()));
        Assert.Equal(bodies, seen.Order(StringComparer.Ordinal));
    }
}
