using System.Text;
using ActorBroker.Model.Options;
using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>What waiting messages cost, and what becomes of them when retention deletes everything that it may.</summary>
public sealed class WaitingMessageTests
{
    private readonly SimulatedTime time = new(1);
    private readonly List<SimulatedDevice> devices = [];
    private SimulatedCluster cluster = null!;

    private SimulatedStateTopic State => cluster.StateTopics[cluster.Options.SessionTopic];

    private SimulatedPartition Log => cluster.Partitions[0];

    private int CopiedBytes => cluster.Copies.Values.Sum(static value => value.Length);

    [Theory]
    [InlineData("a", 1)]
    [InlineData("a", 0)]
    [InlineData("$share/g/a", 1)]
    [InlineData("$share/g/a", 0)]
    public void Only_waiting_messages_are_copied_and_only_until_they_are_delivered(string filter, int firstVersion)
    {
        Start(version: firstVersion);
        var device = Leave(Subscribe(filter));
        for (var index = 0; index < 300; index++)
        {
            Produce("a", index, 1);
            Produce("video", 0, 1, size: 1000);
        }

        RunFor(12_000);
        cluster.ServicesVersion = 1;
        UntilDeleted();
        Assert.InRange(CopiedBytes, 1, 10_000);
        Restart();

        Expect(device, Enumerable.Range(0, 300));
        RunUntil(() => cluster.Copies.Count == 0 && !State.Values.Keys.Any(static key => key.Split('/')[0] == "copy"));
        Assert.Equal(0, Dropped(MessageDrop.Retention));
    }

    [Fact]
    public void Before_the_upgrade_only_released_records_are_stored_and_a_loss_is_counted()
    {
        Start(new() { MaxQueuedMessages = 10 }, version: 0);
        var device = Leave(Subscribe("a"));
        Produce("a", 0, 10);
        RunFor(12_000);
        Assert.Equal(["indexed", "marks", "progress/d0", "session/d0", "streams"], State.Values.Keys.Order());

        Log.Start = 6;
        RunUntil(() => Dropped(MessageDrop.Retention) == 6);
        Produce("a", 10, 1);
        Expect(device, Enumerable.Range(6, 5));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slow_client_keeps_its_messages(bool isPersistent)
    {
        Start();
        var device = Subscribe("a", isPersistent);
        device.BusyUntilMs = time.Ms + 30_000;
        Produce("a", 0, 600);
        UntilDeleted();
        Assert.True(time.Ms < device.BusyUntilMs);

        Expect(device, Enumerable.Range(0, 600));
        RunUntil(() => cluster.Copies.Count == 0);
    }

    [Fact]
    public void Unacknowledged_deliveries_are_sent_again_from_their_copies()
    {
        Start();
        var device = Subscribe("a");
        device.BusyUntilMs = time.Ms + 20_000;
        Produce("a", 0, 100);
        RunUntil(() => device.Received.Count == 100);
        var before = State.WrittenBytes;
        for (var index = 100; index < 150; index++)
        {
            Produce("a", index, 1);
            RunUntil(() => device.Received.Count > index);
        }

        Assert.InRange((State.WrittenBytes - before) / 50, 1, 1000);
        Leave(device).Received.Clear();
        UntilDeleted();
        Restart();
        Expect(device, Enumerable.Range(0, 150));
    }

    [Fact]
    public void A_sweep_merges_small_copies_and_frees_what_other_sessions_have_received()
    {
        Start();
        var absent = Leave(Subscribe("a"));
        var viewer = Leave(Subscribe("video"));
        for (var index = 0; index < 40; index++)
        {
            Produce("a", index, 1);
            Produce("video", index, 1, size: 1000);
            RunFor(1500);
        }

        UntilDeleted();
        Expect(viewer, Enumerable.Range(0, 40));
        RunUntil(() => CopiedBytes < 2000 && cluster.Copies.Count < 10);
        Restart();
        Expect(absent, Enumerable.Range(0, 40));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_full_queue_bounds_the_copies_and_counts_its_drops(bool isConnected)
    {
        Start(new() { MaxQueuedMessages = 10, MaxInFlight = 1 });
        var device = isConnected ? Subscribe("a") : Leave(Subscribe("a"));
        device.BusyUntilMs = time.Ms + 20_000;
        for (var index = 0; index < 100; index++)
        {
            Produce("a", index, 1, size: 1000);
            RunFor(20);
        }

        UntilDeleted();
        var kept = isConnected ? 11 : 10;
        Assert.InRange(CopiedBytes, 10_000, 12_000);
        Assert.Equal(100 - kept, Dropped(MessageDrop.QueueFull));
        Expect(device, Enumerable.Range(0, kept));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_missing_copy_is_made_again_or_else_counted(bool isDeleted)
    {
        Start();
        var device = Leave(Subscribe("a"));
        Produce("a", 0, 5);
        RunFor(12_000);
        cluster.Copies.Clear();
        Log.Start = isDeleted ? 5 : 0;
        Restart();
        Produce("a", 5, 1);
        RunFor(12_000);
        UntilDeleted();

        Expect(device, isDeleted ? [5] : Enumerable.Range(0, 6));
        Assert.Equal(isDeleted ? 5 : 0, Dropped(MessageDrop.Retention));
    }

    [Fact]
    public void A_broadcast_does_not_rewrite_the_backlogs()
    {
        Start();
        Enumerable.Range(0, 30).ToList().ForEach(_ => Leave(Subscribe("a")));
        var before = 0L;
        for (var index = 0; index < 100; index++)
        {
            before = State.WrittenBytes;
            Produce("b", 0, 1);
            Produce("a", index, 1);
            RunFor(index < 98 ? 0 : 12_000);
        }

        Assert.InRange(State.WrittenBytes - before, 1, 1000);
        UntilDeleted();
        Restart();
        devices.ForEach(device => Expect(device, Enumerable.Range(0, 100)));
    }

    [Fact]
    public void A_subscription_does_not_rewrite_the_others()
    {
        Start();
        var device = Subscribe("a");
        for (var index = 0; index < 400; index++)
        {
            device.Send(DevicePackets.Subscribe(true, $"sensors/{index}", 2));
        }

        RunUntil(() => cluster.Nodes[1].Engine.Coordinator!.Sessions.Find("d0")!.Subscriptions.Count() == 401);
        device.Send(DevicePackets.Unsubscribe(true, "sensors/20"));
        RunFor(1000);
        Assert.InRange(State.WrittenBytes / 400, 1, 1000);

        Leave(device);
        Restart();
        Enumerable.Range(0, 400).ToList().ForEach(index => Produce($"sensors/{index}", index, 1));
        Expect(device, Enumerable.Range(0, 400).Except([20]));

        Leave(device);
        var node = cluster.Nodes[State.Leader.Node];
        node.Post(() => node.Engine.Coordinator!.Delete("d0", Assert.True));
        RunUntil(() => !State.Values.Keys.Any(static key => key.EndsWith("/d0", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(1, "origin", "a", 2000)]
    [InlineData(77, "origin", "a", 12_000)]
    [InlineData(77, "another topic", "a", 450)]
    [InlineData(77, "origin", "another key", 450)]
    public void A_copied_order_is_ignored_and_an_impossible_one_times_out(int stream, string origin, string key, int maxMs)
    {
        Start(partitions: 2);
        var device = Subscribe("a");
        var startedMs = time.Ms;
        Produce("a", 0, 3, order: new(1, [new(stream, 1000)], MessageOrder.ChecksumOf(origin, Encoding.ASCII.GetBytes(key))));
        Expect(device, Enumerable.Range(0, 3));
        Assert.InRange(time.Ms - startedMs, 0, maxMs);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 333)]
    [InlineData(true, 600)]
    [InlineData(false, 333)]
    public void Beyond_the_size_limit_only_retention_drops_messages_and_they_are_counted(bool isPersistent, int deleted)
    {
        Start(new() { MaxCopiedBytes = 10_000, MaxInFlight = 1 });
        var device = isPersistent ? Leave(Subscribe("a")) : Subscribe("a", isPersistent: false);
        device.BusyUntilMs = time.Ms + 30_000;
        for (var index = 0; index < 600; index++)
        {
            Produce("a", index, 1, size: 1000);
            Produce("b", 0, 1);
        }

        RunFor(20_000);
        Assert.InRange(CopiedBytes, 10_000, 11_000);
        Log.Start = 2 * deleted;
        if (isPersistent)
        {
            Restart();
        }

        var kept = isPersistent ? 10 : 11;
        Expect(device, Enumerable.Range(0, 600).Where(index => index < kept || index >= deleted));
        RunFor(1000);
        Assert.Equal(Math.Max(0, deleted - kept), Dropped(MessageDrop.Retention));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_partly_drained_session_has_exactly_the_room_that_it_has_freed(bool restarts)
    {
        Start(new() { MaxQueuedMessages = 1000, MaxInFlight = 1 });
        var device = Leave(Subscribe("a"));
        for (var index = 0; index < 1000; index++)
        {
            Produce("a", index, 1);
            Produce("b", 0, 5);
        }

        RunFor(20_000);
        device.AwayUntilMs = 0;
        RunUntil(() => device.Received.Count >= 530);
        var freed = Leave(device).Received.Count;
        if (restarts)
        {
            Restart();
        }

        Produce("a", 1000, freed + 10);
        RunFor(20_000);

        // One more message may have been on its way.
        Assert.InRange(Dropped(MessageDrop.QueueFull), 9, 10);
    }

    [Fact]
    public void Expired_messages_free_their_room_and_their_copies()
    {
        Start(new() { MaxQueuedMessages = 100 });
        var device = Leave(Subscribe("a"));
        var message = new MqttMessage("a", "a"u8.ToArray(), new byte[100], 1, false) { KafkaTopic = "mqtt", ExpirySeconds = 20 };
        Produce("a", 0, 1);
        Log.Add(Enumerable.Repeat(message with { TimestampMs = time.GetUtcNow().ToUnixTimeMilliseconds() }, 99));
        UntilDeleted();

        RunUntil(() => CopiedBytes < 100);
        Produce("a", 1, 99);

        Expect(device, Enumerable.Range(0, 100));
        Assert.Equal(99, Dropped(MessageDrop.Expired));
    }

    private void Start(MqttOptions? options = null, int version = 1, int partitions = 1) =>
        cluster = new(time, (options ?? new()) with { Listener = new("localhost", 1883), CacheBytes = 1024 }, partitions)
        {
            ServicesVersion = version,
        };

    private SimulatedDevice Subscribe(string filter, bool isPersistent = true)
    {
        devices.Add(new(cluster, new($"d{devices.Count}", true, isPersistent, 200, filter, -1, 0)));
        RunUntil(() => devices[^1].SubscribedAt is not null);
        return devices[^1];
    }

    private SimulatedDevice Leave(SimulatedDevice device)
    {
        device.Disconnect();
        device.AwayUntilMs = long.MaxValue;
        RunFor(500);
        return device;
    }

    private void Produce(string topic, int first, int count, int size = 0, MessageOrder? order = null) => Log.Add(
        from index in Enumerable.Range(first, count)
        let payload = Encoding.ASCII.GetBytes($"{index}".PadRight(size))
        select new MqttMessage(topic, Encoding.ASCII.GetBytes(topic), payload, 1, false) { KafkaTopic = "mqtt", Order = order });

    private void Restart() => cluster.Nodes.Values.ToList().ForEach(node => cluster.Crash(node, closesSockets: true, downMs: 100));

    private void UntilDeleted() => RunUntil(() =>
    {
        SimulatedCleaner.Clean(cluster, compacts: false);
        return Log.Start == Log.Records.Count;
    });

    private void Expect(SimulatedDevice device, IEnumerable<int> numbers)
    {
        device.AwayUntilMs = 0;
        RunUntil(() => device.IsSettled && device.Received.Count >= numbers.Count());
        Assert.Equal(numbers.Select(static number => $"{number}"), device.Received.Select(static one => one.Message.Payload.Trim()));
    }

    private long Dropped(MessageDrop reason) => cluster.Nodes.Values.Select(static node => node.Engine)
        .Sum(engine => engine.Context.Counters.Dropped(reason) + engine.Shares.Sum(share => share.Context.Counters.Dropped(reason)));

    private void RunFor(int durationMs)
    {
        var endMs = time.Ms + durationMs;
        RunUntil(() => time.Ms >= endMs);
    }

    private void RunUntil(Func<bool> condition)
    {
        for (var deadlineMs = time.Ms + 120_000; !condition(); time.RunFor(20))
        {
            Assert.True(time.Ms < deadlineMs, "timed out");
            devices.ForEach(static device => device.Tick());
        }
    }
}
