using ActorBroker.Amqp.Tests;
using ActorBroker.Client;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Azure.Tests.ServiceBus;

/// <summary>Backlogs that exceed the memory of the index, and what a new leader does before it has read them.</summary>
[Collection(nameof(AzureClusters))]
public sealed class BusBacklogTests
{
    private const int IndexBytes = 256 * 1024;
    private const int Count = 20_000;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Unread_subscriptions_share_the_memory_of_the_node_also_after_a_crash()
    {
        await using var cluster = await StartAsync();
        var topic = await cluster.CreateAsync(kind: BusKind.Topic);
        var subscriptions = await Task.WhenAll(Enumerable.Range(0, 12).Select(index => cluster.SubscribeAsync(topic, $"s{index}")));

        // The crash interrupts the transfers.
        _ = cluster.FillAsync(topic, 6000);
        await Eventually.Holds(async () => (await cluster.CountAsync(subscriptions[0])).Active > 0);
        await CrashAsync(cluster);

        await Eventually.Holds(async () => (await cluster.CountAsync(topic)).Active == 0);
        Assert.All(await Task.WhenAll(subscriptions.Select(cluster.CountAsync)), static counts => Assert.Equal(6000, counts.Active));
        var pages = cluster.Amqp.QueuesOf().Shared.Pages;
        await Eventually.Holds(() => pages is { MemoryBytes: <= IndexBytes, TotalBytes: > 20 * IndexBytes });
        await cluster.EntitiesOf().DeleteAsync(topic);
        await Eventually.Holds(() => pages.TotalBytes == 0);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_new_leader_counts_and_peeks_before_it_has_read_the_backlog()
    {
        await using var cluster = await StartAsync();
        var queue = await cluster.CreateAsync();
        for (var batch = 0; batch < 20; batch++)
        {
            await cluster.FillAsync(queue, Count);
        }

        var service = cluster.Amqp.QueuesOf();
        var wholeBytes = service.Shared.Pages.TotalBytes;
        var channel = service.Outlets.Queues.Of((await cluster.OpenAsync(queue)).Queue);
        await cluster.ReloadAsync(queue);

        var replies = await Task.WhenAll(
            CallAsync(new DescribeQueue(IsUse: false)), CallAsync(new BrowseEntity(Subqueue.Main, 0, 1, null)));

        Assert.All(replies, one => Assert.InRange(one.ReadBytes, 0, wholeBytes / 2));
        Assert.Equal((20 * Count, 1), (replies[0].Reply.Stats![0].Bus!.Active, replies[1].Reply.Notes![0].Bus!.Sequence));
        await using var client = cluster.CreateClient();
        await client.SendAsync(queue, "last");
        var receiver = client.CreateReceiver(queue);
        Assert.Equal(1, (await receiver.NextAsync()).SequenceNumber);
        Assert.Equal(["", "last"], (await receiver.PeekMessagesAsync(5, 20 * Count)).Bodies());
        Assert.Equal(20 * Count, await (await cluster.OpenAsync(queue)).DeleteMessagesAsync(Subqueue.Main, int.MaxValue, long.MaxValue));

        // The callback runs in the entity's turn.
        Task<(PeerReply Reply, long ReadBytes)> CallAsync(PeerMessage request)
        {
            var done = new TaskCompletionSource<(PeerReply, long)>(TaskCreationOptions.RunContinuationsAsynchronously);
            channel.Call(request, (reply, _) => done.SetResult((reply, service.Shared.Pages.TotalBytes)));
            return done.Task;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Sessions_states_deferred_messages_and_ids_are_found_behind_a_backlog()
    {
        await using var cluster = await StartAsync();
        var queue = await cluster.CreateAsync(static entity => entity with { RequiresSession = true, DetectsDuplicates = true });
        await cluster.FillAsync(queue, Count, static index => new() { GroupId = SessionOf(index / 2), MessageId = $"{index}" });
        await using var client = cluster.CreateClient();
        var session = await client.AcceptSessionAsync(queue, SessionOf(9000));
        await session.SetSessionStateAsync(new BinaryData("state"));
        await session.DeferMessageAsync(await session.NextAsync());

        await cluster.ReloadAsync(queue);
        Assert.Equal("state", $"{await session.GetSessionStateAsync()}");
        await cluster.ReloadAsync(queue);
        Assert.Equal("18000", (await session.ReceiveDeferredMessageAsync(18_001)).MessageId);
        await cluster.ReloadAsync(queue);
        await client.SendAsync(queue, new ServiceBusMessage { SessionId = "duplicate", MessageId = "19000" });

        Assert.Equal(SessionOf(0), (await client.AcceptNextSessionAsync(queue)).SessionId);
        Assert.Equal([SessionOf(7000), SessionOf(7001)], await (await cluster.OpenAsync(queue)).ListSessionsAsync(null, 7000, 2));
        Assert.True(await cluster.CountAsync(queue) is { Active: Count - 1, Deferred: 1, Sessions: Count / 2 });

        static string SessionOf(int index) => $"{index:D50}";
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Schedules_on_disk_can_be_canceled_and_become_active_in_order()
    {
        await using var cluster = await StartAsync();
        var queue = await cluster.CreateAsync();
        var lastMs = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        await cluster.FillAsync(queue, Count, index => new() { ScheduledMs = lastMs - index, MessageId = $"{index + 1}" });
        await cluster.ReloadAsync(queue);
        await (await cluster.OpenAsync(queue)).CancelScheduledAsync([Count]);
        await cluster.ReloadAsync(queue);

        cluster.Kafka.Advance(TimeSpan.FromHours(2));

        await Eventually.Holds(async () => await cluster.CountAsync(queue) is { Active: Count - 1, Scheduled: 0 });
        var first = await (await cluster.OpenAsync(queue)).PeekAsync(Subqueue.Main, 0, 2);
        Assert.Equal([$"{Count - 1}", $"{Count - 2}"], first.Select(static one => one.Message.Properties.MessageId));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Finished_messages_are_cleaned_behind_an_old_active_one()
    {
        await using var cluster = await StartAsync();
        var queue = await cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        (await cluster.Kafka.Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Topic($"queue.{queue}")] = [new("segment.bytes", ConfigOperation.Set, "1048576")],
        }))[0].ThrowIfFailed();
        await cluster.Amqp.SyncAsync();
        await using var client = cluster.CreateClient();
        await client.SendAsync(queue, new ServiceBusMessage("old") { SessionId = "unread" });
        var session = await client.AcceptSessionAsync(queue, "busy");
        for (var index = 0; index < 30; index++)
        {
            await client.SendAsync(queue, new ServiceBusMessage(new byte[200_000]) { SessionId = "busy" });
            await session.CompleteMessageAsync(await session.NextAsync());
        }

        using var log = ((IQueueGateway)cluster.Amqp.QueuesOf().Context.Node.Gateway!).OpenLog($"queue.{queue}")!;
        await Eventually.Holds(() =>
        {
            cluster.Kafka.Advance(TimeSpan.FromMinutes(1));
            return log.SizeBytes < 1_300_000;
        });

        await cluster.ReloadAsync(queue);
        Assert.Equal("old"u8.ToArray(), Assert.Single(await (await cluster.OpenAsync(queue)).PeekAsync(Subqueue.Main, 0, 9)).Message.Body);
    }

    [Fact]
    public async Task A_crash_flags_only_the_messages_that_a_receiver_had_credit_for()
    {
        await using var cluster = await StartAsync();
        var queue = await cluster.CreateAsync();
        await cluster.FillAsync(queue, 100);
        await using var client = cluster.CreateClient();
        await client.CreateReceiver(queue).NextAsync(3);

        await CrashAsync(cluster);

        var messages = await (await cluster.OpenAsync(queue)).PeekAsync(Subqueue.Main, 0, 100);
        Assert.Equal([0, 1, 2], messages.Where(static one => one.IsRedelivered).Select(static one => one.Note.Offset));
        Assert.All(messages[3..], static one => Assert.Equal(0, one.Note.Returns));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Without_its_index_file_an_entity_rejects_sends_and_can_still_be_emptied()
    {
        await using var cluster = await StartAsync();
        var queue = await cluster.CreateAsync();
        var shared = cluster.Amqp.QueuesOf().Shared;
        Directory.CreateDirectory(Path.Combine(shared.Transients.SpillDirectory, "entity-indexes"));
        await cluster.FillAsync(queue, Count);

        var error = await Assert.ThrowsAsync<QueueException>(() => cluster.FillAsync(queue, 1));

        Assert.Contains("azure.index-memory", error.Message);
        await cluster.ReloadAsync(queue);
        await using var client = cluster.CreateClient();
        var receiver = client.CreateReceiver(queue, new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete });
        Assert.Equal(Count, (await receiver.NextAsync(Count))[^1].SequenceNumber);
        await client.SendAsync(queue, "accepted");
    }

    private static Task<AzureCluster> StartAsync() =>
        AzureCluster.StartAsync(1, static options => options.Config("azure.index-memory", $"{IndexBytes}"));

    private static async Task CrashAsync(AzureCluster cluster)
    {
        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();
        await using var connection = await cluster.Amqp.ConnectAsync();
    }
}
