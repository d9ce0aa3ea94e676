using ActorBroker.Azure.Tests.Hubs;
using ActorBroker.Azure.Tests.ServiceBus;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Azure.Messaging.EventHubs;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Azure.Tests.Links;

/// <summary>The frames of Azure's SDKs for Go, Java and Python, where they differ from .NET's, and what every SDK must be told.</summary>
[Collection(nameof(AzureClusters))]
public sealed class OtherSdkTests(AzureClusters clusters)
{
    private readonly AzureCluster cluster = clusters.Single;

    [Fact]
    public async Task Java_resends_a_received_message_with_a_ttl_of_zero_which_means_none()
    {
        var queue = await cluster.CreateAsync();
        await using var client = cluster.CreateClient();
        using var raw = await RawLinkClient.OpenAsync(cluster.PortOf());
        var message = new Message { Header = new() { Ttl = 0 }, BodySection = new Data { Binary = "again"u8.ToArray() } };

        Assert.Null(await raw.DeliverAsync(await raw.OpenSenderAsync(queue), RawLinkClient.Encode(message)));

        Assert.Equal(["again"], await client.PeekAsync(queue));
        Assert.Equal(TimeSpan.MaxValue, (await client.CreateReceiver(queue).NextAsync()).TimeToLive);
    }

    [Fact]
    public async Task Go_names_a_session_only_by_its_link()
    {
        var queue = await cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        await using var client = cluster.CreateClient();
        await client.SendAsync(queue, new ServiceBusMessage("other") { SessionId = "b" }, new ServiceBusMessage("own") { SessionId = "a" });
        var first = await client.AcceptSessionAsync(queue, "a");
        var deferred = await first.NextAsync();
        await first.DeferMessageAsync(deferred);
        await first.CloseAsync();
        using var raw = await RawLinkClient.OpenAsync(cluster.PortOf());
        var call = await OpenSessionAsync(raw, queue, "a");

        var peeked = await call("peek-message", new() { ["from-sequence-number"] = 0L, ["message-count"] = 10 });
        long[] sequences = [deferred.SequenceNumber];
        var received = await call("receive-by-sequence-number", new() { ["sequence-numbers"] = sequences, ["receiver-settle-mode"] = 1u });
        var token = (Guid)((Map)Assert.Single((List)received["messages"]))["lock-token"];
        await call("update-disposition", new() { ["lock-tokens"] = new[] { token }, ["disposition-status"] = "completed" });

        Assert.Single((List)peeked["messages"]);
        Assert.Equal(["other"], await client.PeekAsync(queue));
    }

    [Fact]
    public async Task Go_clears_a_session_state_with_an_empty_one()
    {
        var queue = await cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        using var raw = await RawLinkClient.OpenAsync(cluster.PortOf());
        var call = await OpenSessionAsync(raw, queue, "a");

        await call("set-session-state", new() { ["session-id"] = "a", ["session-state"] = "state"u8.ToArray() });
        await call("set-session-state", new() { ["session-id"] = "a", ["session-state"] = Array.Empty<byte>() });

        Assert.Null((await call("get-session-state", new() { ["session-id"] = "a" }))["session-state"]);
    }

    [Fact]
    public async Task Go_needs_the_replication_factor_of_a_hub()
    {
        await using var hub = await TestHub.CreateAsync(cluster);
        using var raw = await RawLinkClient.OpenAsync(cluster.PortOf());
        var request = await raw.OpenRequestsAsync("$management");

        var response = await request(new() { ["operation"] = "READ", ["type"] = "com.microsoft:eventhub", ["name"] = hub.Name }, "");

        Assert.Equal(1, ((Map)response.Body)["georeplication_factor"]);
    }

    [Fact]
    public async Task Python_detaches_links_after_it_has_ended_their_session()
    {
        using var raw = await RawLinkClient.OpenAsync(cluster.PortOf());
        var handle = await raw.OpenSenderAsync("$cbs");

        await raw.SendAsync(new End());
        await raw.ExpectAsync<End>();
        await raw.SendAsync(new Detach { Handle = handle });
        await raw.SendAsync(new Close());

        Assert.Null((await raw.ExpectAsync<Close>()).Error);
    }

    [Fact]
    public async Task A_hub_and_an_entity_with_one_name_get_only_the_messages_of_their_own_sdk()
    {
        await using var hub = await TestHub.CreateAsync(cluster);
        await using var client = cluster.CreateClient();
        await BusCalls.FailsAsync(ServiceBusFailureReason.MessagingEntityNotFound, () => client.SendAsync(hub.Name, "misdirected"));
        await cluster.CreateAsync(entity => entity with { Path = hub.Name });
        await using var missing = new TestHub(cluster, await cluster.CreateAsync());

        await client.SendAsync(hub.Name, "message");
        await hub.Producer().SendAsync(TestHub.Events("event"));

        Assert.Equal(["message"], await client.PeekAsync(hub.Name));
        Assert.Equal(["event"], await TestHub.TakeBodiesAsync(hub.Receiver()));
        await TestHub.AssertFailsAsync(
            EventHubsException.FailureReason.ResourceNotFound, () => missing.Producer().SendAsync(TestHub.Events("misdirected")));
    }

    [Fact]
    public async Task Duplicate_detection_rejects_an_id_that_it_cannot_compare()
    {
        var (queue, plain) = (await cluster.CreateAsync(static one => one with { DetectsDuplicates = true }), await cluster.CreateAsync());
        await using var client = cluster.CreateClient();
        var message = new ServiceBusMessage("long") { MessageId = new('\u8A9E', 100) };

        await Assert.ThrowsAsync<ArgumentException>(() => client.SendAsync(queue, message));
        await Assert.ThrowsAsync<ArgumentException>(() => client.CreateSender(queue).ScheduleMessageAsync(message, cluster.Kafka.Now));
        await client.SendAsync(queue, "without an id");
        await client.SendAsync(plain, message);

        Assert.Equal(["without an id"], await client.PeekAsync(queue));
        Assert.Equal(message.MessageId, (await client.CreateReceiver(plain).NextAsync()).MessageId);
    }

    [Fact]
    public async Task A_node_that_refuses_connections_causes_errors_that_the_sdks_retry()
    {
        await using var limited = await AzureCluster.StartAsync(1, static options => options.Config("amqp.max-connections", "1"));
        RawLinkClient? holder = null;
        await Eventually.Holds(async () => await Record.ExceptionAsync(async () => holder = await RawLinkClient.OpenAsync(limited.PortOf()))
            is null);
        using var held = holder;
        await using var client = limited.CreateClient();
        var options = new ServiceBusAdministrationClientOptions { Retry = { MaxRetries = 0 } };
        var admin = new ServiceBusAdministrationClient(limited.ConnectionString(), options);

        var sending = await Assert.ThrowsAsync<ServiceBusException>(() => client.SendAsync("orders", "first"));
        var creating = await Assert.ThrowsAsync<ServiceBusException>(() => admin.CreateQueueAsync("orders"));

        Assert.True(sending.IsTransient, sending.ToString());
        Assert.Equal(ServiceBusFailureReason.ServiceBusy, creating.Reason);
        Assert.Contains("already has 1 connections", creating.Message);
    }

    /// <summary>Locks a session, and returns a function for management requests that name its link, and must succeed.</summary>
    private static async Task<Func<string, Map, Task<Map>>> OpenSessionAsync(RawLinkClient raw, string queue, string id)
    {
        Map filter = new() { [new Symbol("com.microsoft:session-filter")] = id };
        await raw.AttachAsync(queue, receives: true, attach => ((Source)attach.Source).FilterSet = filter);
        var link = (await raw.ExpectAsync<Attach>()).LinkName;
        var request = await raw.OpenRequestsAsync($"{queue}/$management");
        return async (operation, body) =>
        {
            var response = await request(new() { ["operation"] = $"com.microsoft:{operation}", ["associated-link-name"] = link }, body);
            Assert.Equal("OK", response.ApplicationProperties["statusDescription"]);
            return (Map)response.Body;
        };
    }

    [Fact]
    public async Task A_settlement_may_name_its_messages_session_in_a_queue_without_sessions()
    {
        var queue = await clusters.Single.CreateAsync();
        await using var sdk = clusters.Single.CreateClient();
        using var client = await RawLinkClient.OpenAsync(clusters.Single.PortOf());
        await sdk.CreateSender(queue).SendMessageAsync(new() { SessionId = "cart" });
        Guid[] tokens = [Guid.Parse((await sdk.CreateReceiver(queue).NextAsync()).LockToken)];

        var manage = await client.OpenRequestsAsync($"{queue}/$management");
        await manage(
            new() { ["operation"] = "com.microsoft:update-disposition" },
            new Map { ["lock-tokens"] = tokens, ["disposition-status"] = "completed", ["session-id"] = "cart" });

        Assert.Empty(await sdk.PeekAsync(queue));
    }
}
