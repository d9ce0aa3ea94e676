using ActorBroker.Amqp.Tests;
using ActorBroker.Azure.Tests.Administration;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.ServiceBus;

/// <summary>Subscriptions and forwarding targets that are full, disabled or unavailable.</summary>
[Collection(nameof(AzureClusters))]
public sealed class BusDestinationTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_topic_has_the_size_of_its_subscriptions_and_rejects_sends_until_they_free_space(int nodes)
    {
        var cluster = clusters.Of(nodes);
        var topic = await cluster.CreateAsync(static entity => entity with { MaxSizeMegabytes = 1 }, BusKind.Topic);
        var (first, second) = (await cluster.SubscribeAsync(topic, "first"), await cluster.SubscribeAsync(topic, "second"));
        await using var client = cluster.CreateClient();
        await client.SendAsync(topic, Large(), Large());
        await (nodes == 1 ? cluster.ReloadAsync(topic) : cluster.Amqp.MoveQueueAsync(topic, 1));

        await BusCalls.FailsAsync(ServiceBusFailureReason.QuotaExceeded, () => client.SendAsync(topic, Large()));

        Assert.InRange((await cluster.Administer().GetTopicRuntimePropertiesAsync(topic)).Value.SizeInBytes, 960_000, 970_000);
        var receiver = client.CreateReceiver(first);
        await receiver.CompleteMessageAsync(await receiver.NextAsync());
        await client.SendAsync(topic, Large());
        Assert.Equal((2, 3), ((await cluster.CountAsync(first)).Active, (await cluster.CountAsync(second)).Active));
    }

    [Fact]
    public async Task An_unread_subscription_makes_its_topic_reject_sends_and_holds_up_no_sibling()
    {
        await using var cluster = await AzureCluster.StartAsync(1, static options => options.Config("azure.max-messages", "5"));
        var topic = await cluster.CreateAsync(kind: BusKind.Topic);
        var (unread, read) = (await cluster.SubscribeAsync(topic, "unread"), await cluster.SubscribeAsync(topic, "read"));
        await cluster.SubscribeAsync(topic, "off", static entity => entity with { Status = BusStatus.Disabled });
        await using var client = cluster.CreateClient();
        await cluster.FillAsync(topic, 3000);
        Assert.Equal(3000, await (await cluster.OpenAsync(read)).DeleteMessagesAsync(Subqueue.Main, int.MaxValue, long.MaxValue));

        var error = await Assert.ThrowsAsync<ServiceBusException>(() => client.SendAsync(topic, "rejected"));

        Assert.Equal(ServiceBusFailureReason.QuotaExceeded, error.Reason);
        Assert.Contains($"'{unread}' has 3000 messages", error.Message);
        await cluster.EntitiesOf().DeleteAsync(unread);
        await client.SendAsync(topic, "accepted");
        Assert.Equal(["accepted"], await client.PeekAsync(read));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_does_not_fit_into_a_forwarding_target_is_a_dead_letter_of_the_source(bool targetIsTopic)
    {
        var cluster = clusters.Single;
        var target = await cluster.CreateAsync(
            static entity => entity with { MaxSizeMegabytes = 1 }, targetIsTopic ? BusKind.Topic : BusKind.Queue);
        var end = targetIsTopic ? await cluster.SubscribeAsync(target, "all") : target;
        var source = await cluster.CreateAsync(entity => entity with { ForwardTo = target });
        await using var client = cluster.CreateClient();
        await client.SendAsync(target, Large(), Large(), Large(), Large());

        await client.SendAsync(source, new ServiceBusMessage("fits"), Large(), Large());

        var letters = await client.CreateReceiver(source, new ServiceBusReceiverOptions { SubQueue = SubQueue.DeadLetter }).NextAsync(2);
        Assert.All(letters, static letter => Assert.Contains("MaxSizeInMegabytes", letter.DeadLetterErrorDescription));
        Assert.Equal(["fits"], (await client.PeekAsync(end))[4..]);
    }

    [Fact]
    public async Task A_full_destination_of_a_transaction_affects_no_other()
    {
        var cluster = clusters.Single;
        var anchor = await cluster.CreateAsync(static entity => entity with { MaxSizeMegabytes = 1 });
        var full = await cluster.CreateAsync(static entity => entity with { MaxSizeMegabytes = 1 });
        await using var client = cluster.CreateClient();
        await client.SendAsync(full, Large(), Large(), Large(), Large());
        var transaction = new Queues.Entities.EntityTransaction(long.MaxValue);
        transaction.Send(await cluster.OpenAsync(anchor), [new("", "", new(), new byte[600_000])]);
        transaction.Send(await cluster.OpenAsync(full), [new("", "", new(), new byte[200_000])]);

        await transaction.CommitAsync();

        await Eventually.Holds(async () => await cluster.CountAsync(anchor) is { Active: 1, Transfers: 0, TransferDeadLetters: 1 });
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_subscription_without_a_leader_holds_up_no_sibling_and_then_gets_everything_once()
    {
        const int Count = 5000;
        await using var cluster = await AzureCluster.StartAsync(3);
        var topic = await cluster.CreateAsync(kind: BusKind.Topic);
        var (absent, present) = (await cluster.SubscribeAsync(topic, "absent"), await cluster.SubscribeAsync(topic, "present"));
        var partition = new TopicPartition((await cluster.OpenAsync(absent)).Queue.Topic!, 0);
        await cluster.Amqp.MoveQueueAsync(topic, 0);
        await cluster.Kafka.Admin.Partitions.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [partition] = [3] });
        await Eventually.Holds(() => cluster.Kafka.Nodes[0].Image!.FindTopic(partition.Topic)!.Partitions[0].Replicas.Length == 1);
        await cluster.Kafka.Nodes[2].KillAsync();

        await cluster.FillAsync(topic, Count);
        await Eventually.Holds(async () => (await cluster.CountAsync(present)).Active == Count);
        await cluster.ReloadAsync(topic);
        Assert.Equal(Count, (await cluster.CountAsync(topic)).Active);
        await cluster.Kafka.Nodes[2].StartAsync();

        await Eventually.Holds(async () => (await cluster.CountAsync(topic)).Active == 0);
        Assert.Equal((Count, Count), ((await cluster.CountAsync(absent)).Active, (await cluster.CountAsync(present)).Active));
        Assert.DoesNotContain(await (await cluster.OpenAsync(absent)).PeekAsync(Subqueue.Main, 0, Count), static one => one.IsRedelivered);
    }

    [Fact]
    public async Task A_message_expires_in_its_subscriptions_and_not_in_the_topic()
    {
        var cluster = clusters.Single;
        var topic = await cluster.CreateAsync(static entity => entity with { TtlMs = 1 }, BusKind.Topic);
        var subscription = await cluster.SubscribeAsync(topic, "all", static entity => entity with { DeadLettersOnExpiry = true });

        await cluster.FillAsync(topic, 3000);

        await Eventually.Holds(async () => (await cluster.CountAsync(subscription)).DeadLetters == 3000);
    }

    private static ServiceBusMessage Large() => new(new byte[240_000]);
}
