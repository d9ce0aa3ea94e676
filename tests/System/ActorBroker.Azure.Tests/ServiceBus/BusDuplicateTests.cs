using ActorBroker.Azure.Tests.Administration;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Azure.Tests.ServiceBus;

[Collection(nameof(AzureClusters))]
public sealed class BusDuplicateTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(true, false, "a b c")]
    [InlineData(true, true, "a b c")]
    [InlineData(false, false, "a")]
    public async Task The_partition_key_is_part_of_the_identity_only_with_partitioning(bool isPartitioned, bool usesSessions, string kept)
    {
        var cluster = clusters.Single;
        var queue = AzureCluster.UniqueName();
        await cluster.Administer().CreateQueueAsync(
            new CreateQueueOptions(queue) { RequiresDuplicateDetection = true, EnablePartitioning = isPartitioned });
        await using var client = cluster.CreateClient();

        await client.SendAsync(queue, Keyed("a"));
        await client.SendAsync(queue, Keyed("b"), Keyed("b"));
        await cluster.ReloadAsync(queue);
        await client.SendAsync(queue, Keyed("a"));
        await client.SendAsync(queue, Keyed("c"));

        Assert.Equal(kept.Split(' '), await client.PeekAsync(queue));

        ServiceBusMessage Keyed(string key) =>
            usesSessions ? new(key) { MessageId = "same", SessionId = key } : new(key) { MessageId = "same", PartitionKey = key };
    }

    [Fact]
    public async Task Neither_an_activation_nor_a_replay_restarts_the_window()
    {
        await using var cluster = await AzureCluster.StartAsync();
        var queue = await cluster.CreateAsync(static entity => entity with { DetectsDuplicates = true, DuplicateWindowMs = 120_000 });
        await using var client = cluster.CreateClient();
        await client.CreateSender(queue).ScheduleMessageAsync(new("run") { MessageId = "job" }, DateTimeOffset.UtcNow.AddMinutes(3));
        await client.SendAsync(queue, new ServiceBusMessage("too early") { MessageId = "job" });
        cluster.Kafka.Advance(TimeSpan.FromMinutes(4));
        var receiver = client.CreateReceiver(queue);
        await receiver.DeadLetterMessageAsync(await receiver.NextAsync());
        await (await cluster.OpenAsync(queue)).ReplayAsync(1);
        await cluster.ReloadAsync(queue);

        await client.SendAsync(queue, new ServiceBusMessage("next run") { MessageId = "job" });

        Assert.Equal(["run", "next run"], await client.PeekAsync(queue));
    }
}
