using ActorBroker.Azure.Tests.ServiceBus;
using ActorBroker.Azure.Wire;
using Amqp;
using Amqp.Framing;
using Amqp.Transactions;
using Amqp.Types;

namespace ActorBroker.Azure.Tests.Links;

[Collection(nameof(AzureClusters))]
public sealed class FrameTests(AzureClusters clusters)
{
    private static readonly Dictionary<string, (byte[] Bytes, string Condition)> BadFrames = new()
    {
        ["too large"] = ([0x7F, 0, 0, 0, 2, 0, 0, 0], Conditions.FramingError),
        ["too small"] = ([0, 0, 0, 4, 2, 0, 0, 0], Conditions.FramingError),
        ["SASL after the handshake"] = (RawLinkClient.FrameOf([0, 0x53, 0x41, 0x45], type: 1), Conditions.FramingError),
        ["unknown format code"] = (RawLinkClient.FrameOf([0x13]), Conditions.DecodeError),
        ["deep nesting"] = (RawLinkClient.FrameOf(new byte[100_000]), Conditions.DecodeError),
        ["claimed list count"] = (RawLinkClient.FrameOf([0xD0, 0, 0, 0, 4, 0x7F, 0xFF, 0xFF, 0xF0]), Conditions.DecodeError),
        ["array of empty elements"] = (RawLinkClient.FrameOf([0xF0, 0, 0, 0, 5, 0x7F, 0xFF, 0xFF, 0xF0, 0x45]), Conditions.DecodeError),
        ["structure hidden in an extra field"] =
            (RawLinkClient.FrameOf([0, 0x53, 0x24, 0xC0, 4, 1, 0xA0, 1, 0]), Conditions.DecodeError),
        ["field of the wrong type"] = (RawLinkClient.FrameOf([0, 0x53, 0x16, 0xC0, 3, 1, 0xA1, 0]), Conditions.DecodeError),
        ["second open"] = (RawLinkClient.FrameOf([0, 0x53, 0x10, 0x45]), Conditions.IllegalState),
        ["second begin"] = (RawLinkClient.FrameOf([0, 0x53, 0x11, 0x45]), Conditions.IllegalState),
        ["attach without a name"] = (RawLinkClient.FrameOf([0, 0x53, 0x12, 0x45]), Conditions.InvalidField),
    };

    public static TheoryData<string> BadFrameNames => new(BadFrames.Keys);

    private AzureCluster Cluster => clusters.Single;

    [Theory]
    [MemberData(nameof(BadFrameNames))]
    public async Task A_bad_frame_closes_only_its_connection(string name)
    {
        using var bystander = await RawLinkClient.OpenAsync(Cluster.PortOf());
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());

        await client.Stream.WriteAsync(BadFrames[name].Bytes);

        Assert.Equal(BadFrames[name].Condition, (await client.ExpectAsync<Close>()).Error.Condition);
        await bystander.SendAsync(new Close());
        Assert.Null((await bystander.ExpectAsync<Close>()).Error);
    }

    [Fact]
    public async Task An_unattached_handle_ends_the_session()
    {
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());

        await client.SendAsync(client.NextTransfer(7));

        Assert.Equal(Conditions.UnattachedHandle, (await client.ExpectAsync<End>()).Error.Condition);
    }

    [Fact]
    public async Task The_handle_of_a_refused_link_is_free_without_a_detach()
    {
        var queue = await Cluster.CreateAsync();
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());
        var handle = await client.AttachAsync("missing", receives: false);
        await client.ExpectAsync<Detach>();

        await client.AttachAsync(queue, receives: false, attach => attach.Handle = handle);
        await client.ExpectAsync<Flow>();

        Assert.Null(await client.DeliverAsync(handle, RawLinkClient.Encode(new Message("x"))));
    }

    [Fact]
    public async Task A_bad_or_aborted_message_fails_only_its_delivery()
    {
        var queue = await Cluster.CreateAsync(static entity => entity with { MaxMessageKilobytes = 1 });
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());
        var sender = await client.OpenSenderAsync(queue);
        var good = RawLinkClient.Encode(new("in two frames"));

        Assert.Equal(Conditions.DecodeError, await client.DeliverAsync(sender, [0, 0x53, 0x75, 0xA0, 9]));
        Assert.Equal(Conditions.MessageSizeExceeded, await client.DeliverAsync(sender, RawLinkClient.Encode(new(new byte[2000]))));
        foreach (var aborts in (bool[])[true, false])
        {
            var first = client.NextTransfer(sender);
            first.More = true;
            await client.SendAsync(first, good[..5]);
            await client.SendAsync(new Transfer { Handle = sender, Aborted = aborts }, good[5..]);
        }

        Assert.True(await client.ExpectAsync<Dispose>() is { First: 3, State: Accepted });
        Assert.Equal(1, (await Cluster.EntitiesOf().CountAsync((await Cluster.EntitiesOf().FindAsync(queue))!)).Active);
    }

    [Fact]
    public async Task A_pre_settled_message_that_fails_detaches_its_link()
    {
        var queue = await Cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());
        var transfer = client.NextTransfer(await client.OpenSenderAsync(queue));
        transfer.Settled = true;

        await client.SendAsync(transfer, RawLinkClient.Encode(new("without a session")));

        Assert.Equal(Conditions.NotAllowed, (await client.ExpectAsync<Detach>()).Error.Condition);
    }

    [Fact]
    public async Task A_repeated_flow_keeps_the_credit_and_a_drain_uses_it_up()
    {
        var queue = await Cluster.CreateAsync();
        await using var sdk = Cluster.CreateClient();
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());
        var receiver = await client.AttachAsync(queue, receives: true, static attach => attach.SndSettleMode = SenderSettleMode.Settled);
        await client.GrantAsync(receiver, 5);
        await client.GrantAsync(receiver, 5);
        await sdk.SendAsync(queue, "a", "b");
        await client.ExpectAsync<Transfer>();
        await client.ExpectAsync<Transfer>();

        await client.GrantAsync(receiver, 3, count: 2, drains: true);

        Assert.True(await client.ExpectAsync<Flow>() is { DeliveryCount: 5, LinkCredit: 0, Drain: true });
        await sdk.SendAsync(queue, "c", "d");
        await client.GrantAsync(receiver, 1, count: 5, drains: true);
        await client.ExpectAsync<Transfer>();
        Assert.True(await client.ExpectAsync<Flow>() is { DeliveryCount: 6, LinkCredit: 0 });
        Assert.Equal(["d"], await sdk.PeekAsync(queue));
    }

    [Fact]
    public async Task Transfers_respect_the_session_window_and_unsent_messages_are_released()
    {
        var queue = await Cluster.CreateAsync();
        await using var sdk = Cluster.CreateClient();
        await sdk.SendAsync(queue, new string('x', 500), "unsent");
        using var client = await RawLinkClient.OpenAsync(
            Cluster.PortOf(), open: new() { ContainerId = "raw", MaxFrameSize = 512 }, window: 1);
        var receiver = await client.AttachAsync(queue, receives: true);

        await client.GrantAsync(receiver, 2, window: 1);
        Assert.True((await client.ExpectAsync<Transfer>()).More);
        await client.SendAsync(new Flow { NextIncomingId = 1, IncomingWindow = 0, NextOutgoingId = 0, OutgoingWindow = 1, Echo = true });
        Assert.Equal(1u, (await client.ExpectAsync<Flow>()).NextOutgoingId);
        await client.GrantAsync(receiver, 2, received: 1, window: 1);
        Assert.False((await client.ExpectAsync<Transfer>()).More);
        await client.SendAsync(new Detach { Handle = receiver, Closed = true });
        await client.ExpectAsync<Detach>();

        var released = await sdk.CreateReceiver(queue).NextAsync();
        Assert.Equal(("unsent", 1), (released.Body.ToString(), released.DeliveryCount));
    }

    [Fact]
    public async Task A_receiver_that_does_not_read_holds_a_bounded_amount()
    {
        var queue = await Cluster.CreateAsync();
        await using var sdk = Cluster.CreateClient();
        using var stalled = await RawLinkClient.OpenAsync(Cluster.PortOf());
        await stalled.GrantAsync(await stalled.AttachAsync(queue, receives: true), 1_000_000);
        await stalled.ExpectAsync<Attach>();
        var sender = sdk.CreateSender(queue);

        await Task.WhenAll(Enumerable.Range(0, 32).Select(_ => sender.SendMessageAsync(new(new byte[1 << 20]))));

        Assert.Equal(1, (await sdk.CreateReceiver(queue).NextAsync()).DeliveryCount);
        await Cluster.EntitiesOf().DeleteAsync(queue);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_server_sends_heartbeats_and_closes_an_idle_connection()
    {
        await using var cluster = await AzureCluster.StartAsync(1, static options => options.Config("amqp.heartbeat", "5s"));
        using var client = await RawLinkClient.OpenAsync(cluster.PortOf(), open: new() { ContainerId = "raw", IdleTimeOut = 1000 });

        Assert.Null(await client.ReadAsync());
        var closed = client.ExpectAsync<Close>();
        await Eventually.Holds(() =>
        {
            cluster.Kafka.Advance(TimeSpan.FromSeconds(1));
            return closed.IsCompleted;
        });

        Assert.Contains("idle", (await closed).Error.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Waiting_for_a_session_times_out_and_ends_with_the_link()
    {
        var queue = await Cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());

        await client.AttachAsync(queue, receives: true, attach => WaitForSession(attach, 1));
        Assert.Null((await client.ExpectAsync<Attach>()).Source);
        Assert.Equal(Conditions.Timeout, (await client.ExpectAsync<Detach>()).Error.Condition);
        await client.SendAsync(
            new Detach { Handle = await client.AttachAsync(queue, true, attach => WaitForSession(attach, 600_000)), Closed = true });
        Assert.Null((await client.ExpectAsync<Detach>()).Error);

        await using var sdk = Cluster.CreateClient();
        await sdk.SendAsync(queue, new global::Azure.Messaging.ServiceBus.ServiceBusMessage { SessionId = "a" });
        Assert.Equal("a", (await sdk.AcceptNextSessionAsync(queue)).SessionId);

        static void WaitForSession(Attach attach, uint ms)
        {
            ((Source)attach.Source).FilterSet = new() { [new Symbol("com.microsoft:session-filter")] = null };
            attach.Properties = new() { [new Symbol("com.microsoft:timeout")] = ms };
        }
    }

    [Fact]
    public async Task The_management_node_lists_sessions_deletes_in_batches_and_rejects_the_unknown()
    {
        var (sessions, plain) =
            (await Cluster.CreateAsync(static entity => entity with { RequiresSession = true }), await Cluster.CreateAsync());
        await using var sdk = Cluster.CreateClient();
        await sdk.SendAsync(
            sessions, [new() { SessionId = "b" }, new global::Azure.Messaging.ServiceBus.ServiceBusMessage { SessionId = "a" }]);
        await sdk.SendAsync(plain, "1", "2", "3");
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf());
        var (list, delete) =
            (await client.OpenRequestsAsync($"{sessions}/$management"), await client.OpenRequestsAsync($"{plain}/$management"));

        var listed = await list(
            Operation("get-message-sessions"), new Map { ["last-updated-time"] = DateTime.MaxValue, ["skip"] = 0, ["top"] = 9 });
        var deleted = await delete(
            Operation("batch-delete-messages"), new Map { ["message-count"] = 2, ["enqueued-time-utc"] = DateTime.MaxValue });

        Assert.Equal(["a", "b"], (string[])((Map)listed.Body)["sessions-ids"]);
        Assert.Equal((2, "id"), (((Map)deleted.Body)["message-count"], deleted.Properties.CorrelationId));
        Assert.Equal(["3"], await sdk.PeekAsync(plain));
        var unowned = await list(Operation("get-session-state"), new Map { ["session-id"] = "a" });
        Assert.Equal(new Symbol(Conditions.SessionLockLost), unowned.ApplicationProperties["errorCondition"]);
        Assert.Equal(501, (await delete(Operation("unknown"), new Map())).ApplicationProperties["statusCode"]);
        Assert.Equal(400, (await delete(Operation("renew-lock"), new Map { ["lock-tokens"] = 1 })).ApplicationProperties["statusCode"]);

        static Map Operation(string name) => new() { ["operation"] = $"com.microsoft:{name}" };
    }

    [Fact]
    public async Task A_management_request_follows_the_settlements_that_the_client_has_not_waited_for()
    {
        var queue = await clusters.Three.CreateAsync();
        using var client = await RawLinkClient.OpenAsync(clusters.Three.PortOf());
        var manage = await client.OpenRequestsAsync($"{queue}/$management");
        await client.DeliverAsync(await client.OpenSenderAsync(queue), RawLinkClient.Encode(new("deferred")));
        await client.GrantAsync(await client.AttachAsync(queue, receives: true), 1);
        var id = (await client.ExpectAsync<Transfer>()).DeliveryId;

        await client.SendAsync(new Dispose { Role = true, First = id, Settled = true, State = new Modified { UndeliverableHere = true } });
        var response = await manage(
            new() { ["operation"] = "com.microsoft:receive-by-sequence-number" }, new Map { ["sequence-numbers"] = new[] { 1L } });

        Assert.Equal(200, response.ApplicationProperties["statusCode"]);
    }

    [Fact]
    public async Task Links_transactions_and_unsupported_sources_are_limited()
    {
        var queue = await Cluster.CreateAsync();
        using var client = await RawLinkClient.OpenAsync(Cluster.PortOf(), logsIn: false);
        var coordinator = await client.AttachAsync(null, receives: false, static attach => attach.Target = new Coordinator());
        await client.ExpectAsync<Flow>();
        using var trusted = await RawLinkClient.OpenAsync(Cluster.PortOf());

        Assert.Equal(Conditions.UnknownTransaction, await client.DeliverAsync(
            coordinator, RawLinkClient.Encode(new(new Discharge { TxnId = [1] }))));
        var named = new DescribedValue(new Symbol("amqp:declare:list"), new List());
        Assert.Null(await client.DeliverAsync(coordinator, RawLinkClient.Encode(new(named))));
        for (var count = 0; count < 16; count++)
        {
            await client.AttachAsync("$cbs", receives: true);
        }

        Assert.Equal(Conditions.ResourceLimitExceeded, (await client.ExpectAsync<Detach>()).Error.Condition);
        Action<Source>[] unsupported =
        [
            static source => source.Dynamic = true, static source => source.DistributionMode = "copy",
            static source => source.FilterSet = new() { [new Symbol("selector")] = "a = 1" },
        ];
        foreach (var change in unsupported)
        {
            await trusted.AttachAsync(queue, receives: true, attach => change((Source)attach.Source));
            Assert.Equal(Conditions.NotImplemented, (await trusted.ExpectAsync<Detach>()).Error.Condition);
        }
    }
}
