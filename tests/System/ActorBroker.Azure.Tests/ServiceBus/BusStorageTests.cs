using ActorBroker.Amqp.Tests;
using ActorBroker.Client;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Messages;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.ServiceBus;

/// <summary>What an entity's leader stores, frees and limits, and what its successor finds.</summary>
[Collection(nameof(AzureClusters))]
public sealed class BusStorageTests(AzureClusters clusters)
{
    [Fact]
    public async Task A_new_leader_honors_a_lock_and_knows_the_message_ids()
    {
        var cluster = clusters.Single;
        var queue = await cluster.CreateAsync(static entity => entity with { DetectsDuplicates = true });
        await using var client = cluster.CreateClient();
        await client.SendAsync(queue, new ServiceBusMessage("a") { MessageId = "1" });
        var receiver = client.CreateReceiver(queue);
        var message = await receiver.NextAsync();

        await cluster.ReloadAsync(queue);
        await receiver.CompleteMessageAsync(message);
        await cluster.ReloadAsync(queue);
        await client.SendAsync(queue, new ServiceBusMessage("again") { MessageId = "1" }, new ServiceBusMessage("b") { MessageId = "2" });

        Assert.Equal(["b"], await client.PeekAsync(queue));
    }

    [Fact]
    public async Task Completions_between_the_messages_of_another_session_survive_the_leader()
    {
        const int Count = 5000;
        var cluster = clusters.Single;
        var queue = await cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        await cluster.FillAsync(queue, 2 * Count, static index => new() { GroupId = index % 2 == 0 ? "kept" : "done" });
        await using var client = cluster.CreateClient();
        var options = new ServiceBusSessionReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete };
        var session = await client.AcceptSessionAsync(queue, "done", options);

        await session.NextAsync(Count);
        await cluster.ReloadAsync(queue);

        var counts = await cluster.EntitiesOf().CountAsync((await cluster.OpenAsync(queue)).Queue);
        Assert.Equal((Count, 2), (counts.Active, counts.Sessions));
        await session.RenewSessionLockAsync();
    }

    [Fact]
    public async Task A_deferred_message_does_not_keep_finished_ones_on_disk()
    {
        await using var cluster = await AzureCluster.StartAsync();
        var queue = await cluster.CreateAsync();
        await using var client = cluster.CreateClient();
        await client.SendAsync(queue, "old");
        var receiver = client.CreateReceiver(queue);
        await receiver.DeferMessageAsync(await receiver.NextAsync());
        var entity = await cluster.OpenAsync(queue);
        await cluster.FillAsync(queue, 12_000, static _ => MessageProperties.None);

        Assert.Equal(12_000, await entity.DeleteMessagesAsync(Subqueue.Main, int.MaxValue, long.MaxValue));

        using var log = ((IQueueGateway)cluster.Amqp.QueuesOf().Context.Node.Gateway!).OpenLog(entity.Queue.Topic!)!;
        await Eventually.Holds(() =>
        {
            cluster.Kafka.Advance(TimeSpan.FromMinutes(6));
            return log.StartOffset > 12_000;
        });
        await cluster.ReloadAsync(queue);
        Assert.Equal("old", (await receiver.ReceiveDeferredMessageAsync(1)).Body.ToString());
    }

    [Fact]
    public async Task A_full_entity_rejects_sends_and_still_delivers_what_Kafka_has_written()
    {
        await using var cluster = await AzureCluster.StartAsync(1, static options => options.Config("azure.max-messages", "2"));
        var queue = await cluster.CreateAsync();
        await using var client = cluster.CreateClient();
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Kafka.BootstrapServers });
        await client.SendAsync(queue, "a", "b");

        await BusCalls.FailsAsync(ServiceBusFailureReason.QuotaExceeded, () => client.SendAsync(queue, "rejected"));
        await producer.ProduceAsync(new ProducerRecord($"queue.{queue}", "", "c"));

        var receiver = client.CreateReceiver(queue, new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete });
        Assert.Equal(["a", "b", "c"], (await receiver.NextAsync(3)).Bodies());
    }

    [Fact]
    public async Task A_Kafka_producer_cannot_forge_a_transfer_and_its_key_is_the_session()
    {
        var cluster = clusters.Single;
        var (queue, other) =
            (await cluster.CreateAsync(static entity => entity with { RequiresSession = true }), await cluster.CreateAsync());
        await using var client = cluster.CreateClient();
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Kafka.BootstrapServers });
        var forged = new BusNote(BusState.Outgoing) { Target = other }.ToJson();

        await producer.ProduceAsync(new ProducerRecord($"queue.{queue}", "s", "keyed") { Headers = [new("amqp.note", forged)] });
        await producer.ProduceAsync(new ProducerRecord($"queue.{queue}", "", "stray"));

        Assert.True(await (await client.AcceptNextSessionAsync(queue)).NextAsync() is { SessionId: "s", SequenceNumber: 1 });
        var letter = await client.CreateReceiver(queue, new ServiceBusReceiverOptions { SubQueue = SubQueue.DeadLetter }).NextAsync();
        Assert.Equal(("stray", "Session id is null."), (letter.Body.ToString(), letter.DeadLetterReason));
        Assert.Empty(await client.PeekAsync(other));
    }

    [Fact]
    public async Task A_cycle_of_forwarding_ends_in_a_dead_letter_after_four_hops()
    {
        var cluster = clusters.Three;
        var first = await cluster.CreateAsync();
        var second = await cluster.CreateAsync(entity => entity with { ForwardTo = first });
        await cluster.EntitiesOf().UpdateAsync(first, entity => entity with { ForwardTo = second });
        await using var client = cluster.CreateClient();

        await client.SendAsync(first, "a");

        var letter = await client.CreateReceiver(first, new ServiceBusReceiverOptions { SubQueue = SubQueue.DeadLetter }).NextAsync();
        Assert.Equal(("a", "MaxTransferHopCountExceeded"), (letter.Body.ToString(), letter.DeadLetterReason));
    }

    [Fact]
    public async Task An_idle_entity_is_deleted_unless_it_has_a_scheduled_message()
    {
        await using var cluster = await AzureCluster.StartAsync();
        var idle = await cluster.CreateAsync(static entity => entity with { IdleTimeoutMs = 300_000 });
        var waiting = await cluster.CreateAsync(static entity => entity with { IdleTimeoutMs = 300_000 });
        await using var client = cluster.CreateClient();
        await client.CreateSender(waiting).ScheduleMessageAsync(new("later"), DateTimeOffset.UtcNow.AddDays(30));

        cluster.Kafka.Advance(TimeSpan.FromMinutes(6));

        await Eventually.Holds(async () => await cluster.EntitiesOf().FindAsync(idle) is null);
        Assert.Equal(["later"], await client.PeekAsync(waiting));
    }
}
