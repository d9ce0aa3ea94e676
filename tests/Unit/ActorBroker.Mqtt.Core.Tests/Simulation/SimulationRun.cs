using System.Text;
using ActorBroker.Model.Options;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Topics;
using static ActorBroker.Mqtt.Simulation.DevicePackets;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>Devices publish and reconnect while nodes fail. After the faults end, every promise must hold.</summary>
internal sealed class SimulationRun
{
    private const string Shared = "$share/workers/data/#";
    private const int StepMs = 100;

    private readonly SimulatedTime time;
    private readonly SimulatedCluster cluster;
    private readonly List<SimulatedDevice> devices;
    private readonly double faultRate;

    /// <summary>It is offline while its messages are deleted from the log, and then gives up its subscription.</summary>
    private readonly SimulatedDevice sleeper;
    private readonly bool startsUpgraded;
    private readonly bool compacts;

    public SimulationRun(int seed, Action<string>? trace = null)
    {
        time = new(seed);
        var options = new MqttOptions
        {
            Listener = new("localhost", 1883),
            MaxInFlight = time.Pick([1, 3, 256]),
            ReceiveMaximum = time.Pick([2, 10]),
            CacheBytes = time.Pick([1024, 1 << 20]),
            RequestTimeoutMs = time.Pick([3000, 30_000]),
        };
        cluster = new(time, options, time.Pick([1, 2, 3, 9])) { Trace = trace is null ? null : text => trace($"{time.Ms,6} {text}") };
        faultRate = time.Pick([0, 0.02, 0.05, 0.1]);
        devices =
        [
            Device("all", true, "#"), Device("some", true, "data/1/+"), Device("worker1", true, Shared),
            Device("worker2", time.Chance(0.5), Shared), Device("sensor", true, null), Device("clean", false, "data/#"),
        ];

        sleeper = Device("sleeper", true, "data/#");
        devices.Add(sleeper);
        compacts = time.Chance(0.4);
        startsUpgraded = time.Chance(0.75);
        cluster.ServicesVersion = startsUpgraded ? 1 : 0;
        time.After(time.Random.Next(10_000), () => cluster.ServicesVersion = 1);

        SimulatedDevice Device(string id, bool isPersistent, string? filter)
        {
            var isVersion5 = time.Chance(0.6);
            return new(cluster, new(id, isVersion5, isPersistent, time.Pick([1, 2, 50]), filter, time.Random.Next(-1, 3), isVersion5
                ? time.Pick([0, 3])
                : 0));
        }
    }

    private IEnumerable<(int Partition, int Offset, MqttMessage Message)> Log => cluster.Partitions.Index().SelectMany(static partition =>
        partition.Item.Records.Index().Where(static one => one.Item is not null).Select(one => (partition.Index, one.Index, one.Item!)));

    public static string? TextOf(MqttMessage? message) => message is null ? null : Encoding.ASCII.GetString(message.Payload.Span);

    /// <summary>Returns a summary that differs if anything happened differently.</summary>
    public string Run()
    {
        cluster.RequestLoss = faultRate / 2;
        for (var steps = time.Random.Next(30, 130); steps > 0; steps--)
        {
            Disturb();
            Step();
        }

        // One device never returns, so that its delayed will becomes due.
        var leaver = new SimulatedDevice(cluster, new("leaver", true, true, 1, null, 2, 3));
        devices.Add(leaver);
        Settle(() => leaver.IsConnected ? null : "the last device cannot connect");
        leaver.Drop(isNoticed: time.Chance(0.7));
        leaver.AwayUntilMs = long.MaxValue;
        for (var steps = time.Random.Next(40); steps > 0; steps--)
        {
            Disturb();
            Step();
        }

        cluster.RequestLoss = 0;
        cluster.Trace?.Invoke("the faults end");
        for (var steps = 0; steps < 45; steps++)
        {
            Step();
        }

        WakeSleeper();
        Settle(FindDebt);
        CheckLog();
        devices.ForEach(CheckDeliveries);
        CheckShared();
        CheckRestart();
        var texts = string.Join(',', Log.Select(static one => TextOf(one.Message)));
        return $"{time.Ms} {texts} {devices.Sum(static one => one.Received.Count)}";
    }

    private static void Forbid<T>(string problem, IEnumerable<IGrouping<string, T>> copies, Func<IGrouping<string, T>, bool> isWrong) =>
        Assert.True(copies.FirstOrDefault(isWrong)?.Key is var text && text is null, $"{problem}: {text}");

    private void Step()
    {
        devices.ForEach(static device => device.Tick());
        time.RunFor(StepMs);
        if (time.Chance(0.2))
        {
            SimulatedCleaner.Clean(cluster, compacts);
        }

        if (sleeper is { SubscribedAt: not null, Withdraws: false, IsConnected: true } && time.Chance(0.1))
        {
            sleeper.Drop(isNoticed: true);
            sleeper.AwayUntilMs = long.MaxValue;
        }
    }

    private void WakeSleeper()
    {
        cluster.ServicesVersion = 1;
        if (faultRate > 0)
        {
            cluster.StateTopics[cluster.Options.SessionTopic].Elect(cluster.Live is [] ? -1 : time.Pick(cluster.Live));
        }

        sleeper.Withdraws = true;
        sleeper.AwayUntilMs = 0;
        for (var steps = 0; steps < 20; steps++)
        {
            Step();
            if (sleeper.IsConnected && time.Chance(0.3))
            {
                sleeper.Drop(isNoticed: true);
            }
        }
    }

    private void Settle(Func<string?> findDebt)
    {
        for (var deadlineMs = time.Ms + 120_000; findDebt() is { } debt;)
        {
            Assert.True(time.Ms < deadlineMs, debt);
            for (var steps = 0; steps < 5; steps++)
            {
                Step();
            }
        }
    }

    private void Disturb()
    {
        if (time.Chance(faultRate))
        {
            time.After(time.Random.Next(StepMs), cluster.InjectFault);
        }

        if (time.Chance(2 * faultRate))
        {
            time.After(time.Random.Next(StepMs), cluster.InjectActorFault);
        }

        for (var count = time.Pick([0, 1, 2, 8]); count > 0; count--)
        {
            time.After(time.Random.Next(StepMs), time.Pick(devices[..6]).PublishNext);
        }

        if (time.Chance(0.25))
        {
            var (device, kind) = (time.Pick(devices[..6]), time.Random.Next(3));
            time.After(time.Random.Next(StepMs), kind == 0 ? device.Disconnect : () => device.Drop(isNoticed: kind == 1));
            device.AwayUntilMs = Math.Max(device.AwayUntilMs, time.Ms + (time.Chance(0.15) ? time.Random.Next(7000) : 0));
        }

        if (time.Chance(0.05))
        {
            Misbehave(cluster.Nodes[time.Random.Next(1, 4)]);
        }
    }

    /// <summary>Sends packets in any order, some of them damaged. That must neither fail the engine nor affect the devices.</summary>
    private void Misbehave(SimulatedNode node)
    {
        var profile = new DeviceProfile("odd", time.Chance(0.5), time.Chance(0.5), time.Random.Next(1, 4), null, -1, 0);
        var (socket, isVersion5) = (new SimulatedSocket(time, node, static _ => { }), profile.IsVersion5);
        socket.Send(Connect(profile, null));
        for (var (count, delayMs) = (time.Random.Next(25), 0); count >= 0; count--)
        {
            var (id, filter) = (time.Random.Next(1, 4), time.Pick(["#", "data/+/all", "$share/odd/data/#", "odd/#/x", "$share/"]));
            var packet = time.Random.Next(6) switch
            {
                0 => Subscribe(isVersion5, filter, time.Random.Next(3)),
                1 => Packet(0xA2, [.. Number(id), .. Properties(isVersion5), .. Text(filter)]),
                2 or 3 => Publish(isVersion5, new("$odd", time.Pick(["", "odd", "bad"]), time.Random.Next(3), time.Chance(0.3)), id, false),
                _ => Acknowledge(time.Random.Next(4, 8), id),
            };
            packet[time.Random.Next(Math.Min(4, packet.Length))] ^= (byte)(time.Chance(0.04) ? 1 << time.Random.Next(8) : 0);
            time.After(delayMs += time.Random.Next(30), count == 0 ? socket.End : () => socket.Send(packet));
        }
    }

    /// <summary>Describes something that must still happen; null if there is nothing.</summary>
    private string? FindDebt()
    {
        if (devices.Find(static device => !device.IsSettled || (!device.IsConnected && device.AwayUntilMs != long.MaxValue)) is { } busy)
        {
            return $"{busy.Profile.Id} is not connected, or has packets in flight";
        }

        var texts = Log.Select(static one => TextOf(one.Message)).ToHashSet();
        foreach (var device in devices)
        {
            // A later connection cancels a delayed will.
            var ended = device.Wills.SkipLast(device.IsConnected ? 1 : 0).Where(static will => !will.Value.IsWithdrawn);
            var due = device.Profile is { WillDelay: > 0, IsPersistent: true } ? ended.TakeLast(device.IsConnected ? 0 : 1) : ended;
            if (due.FirstOrDefault(will => !texts.Contains(will.Key)).Key is { } missing)
            {
                return $"{missing} is not published";
            }
        }

        var workers = devices.FindAll(static device => device.Profile.Filter == Shared);
        foreach (var device in devices.Where(static one => one.Profile is { IsPersistent: true, Filter: not null }))
        {
            // A QoS 2 message is lost with the session of its member.
            var receivers = device.Profile.Filter == Shared ? workers : [device];
            var maxQos = receivers.TrueForAll(static one => one.Profile.IsPersistent) ? 2 : 1;
            var received = receivers.SelectMany(static one => one.Received).Select(static one => one.Message.Payload).ToHashSet();
            if (device.SubscribedAt is not { } since)
            {
                return $"{device.Profile.Id} has no SUBACK";
            }

            if (Log.FirstOrDefault(one => one.Offset >= since[one.Partition] && one.Message.Qos > 0 && one.Message.Qos <= maxQos
                && !(one.Offset >= device.WithdrawnAt?[one.Partition])
                && TopicFilters.Matches(TopicFilters.PatternOf(device.Profile.Filter!)!, one.Message.Topic)
                && !received.Contains(TextOf(one.Message)!)) is { Message: not null } lost)
            {
                return $"{device.Profile.Id} has not got '{TextOf(lost.Message)}' at {lost.Partition}:{lost.Offset}";
            }
        }

        return FindStaleRetained();
    }

    private string? FindStaleRetained()
    {
        var expected = Log.Select(static one => one.Message).Where(static one => one.Retain).GroupBy(static one => one.Topic)
            .Select(static same => same.Last()).Where(static one => !one.Payload.IsEmpty).Select(TextOf).Order().ToList();
        return cluster.Nodes.Values.FirstOrDefault(node => node.IsDead
            || !node.Engine.Retained.All.Select(TextOf).Order().SequenceEqual(expected))
            is { } stale
            ? $"node {stale.Id} has other retained messages"
            : null;
    }

    private void CheckLog()
    {
        var copies = Log.Where(static one => one.Message.Topic != "$odd").ToLookup(static one => TextOf(one.Message)!);
        Forbid("a will is published twice without a fault", copies, same => same.Count() > 1 && faultRate == 0
            && same.First().Message.Topic.StartsWith('w'));
        Forbid("QoS 2 is in the log twice", copies, static same => same.Count() > 1 && same.First().Message.Qos == 2);
        foreach (var device in devices)
        {
            foreach (var same in device.Acknowledged.GroupBy(static message => (message.Topic, message.Qos)))
            {
                var offsets = same.Select(message => copies[message.Payload].First().Offset).ToList();
                Assert.True(offsets.SequenceEqual(offsets.Order()), $"the messages of {same.Key} are out of order in the log");
            }

            foreach (var (will, (acceptedMs, isWithdrawn)) in device.Wills.Where(one => copies.Contains(one.Key)))
            {
                var isContested = device.AbandonedMs.Exists(atMs => acceptedMs - atMs is >= 0 and < 1000);
                Assert.False(isWithdrawn && faultRate == 0 && !isContested, $"{will} was published after DISCONNECT");
                var waitedMs =
                    copies[will].First().Message.TimestampMs - (time.GetUtcNow().ToUnixTimeMilliseconds() - time.Ms + acceptedMs);
                Assert.True(faultRate > 0 || !device.Profile.IsPersistent
                    || waitedMs >= (1000 * device.Profile.WillDelay) - 500, $"{will} was early");
            }
        }
    }

    private void CheckDeliveries(SimulatedDevice device)
    {
        var copies = Log.ToLookup(static one => TextOf(one.Message)!);
        var live = device.Received.Where(static one => !one.Message.Retain).ToList();
        if (!device.Profile.IsPersistent || device.Profile.Filter == Shared)
        {
            return;
        }

        // A fault can suspend the order across partitions.
        foreach (var publisher in devices.Where(one => one.Profile.IsPersistent && startsUpgraded && faultRate == 0))
        {
            var numbers = live.Select(static one => one.Message)
                .Where(one => one.Qos > 0 && one.Topic.Split('/') is ["data", _, var id] && id == publisher.Profile.Id)
                .Where(one => copies[one.Payload].Count() == 1).Select(static one => one.Payload.Split(' ')[^1].PadLeft(4)).Distinct();
            Assert.True(
                numbers.SequenceEqual(numbers.Order(StringComparer.Ordinal)),
                $"{device.Profile.Id} got the messages of {publisher.Profile.Id} in the order{string.Concat(numbers)}");
        }

        // Only QoS 1 is repeated, and then with DUP.
        Forbid(
            $"{device.Profile.Id} got a duplicate", live.GroupBy(static one => one.Message.Payload),
            same => same.Count(static one => one.Message.Qos != 1 || !one.IsDuplicate) > copies[same.Key].Count());
        foreach (var same in live.Select(static one => one.Message.Payload).Distinct().Where(text => copies[text].Count() == 1)
            .Select(text => copies[text].Single()).Where(static one => one.Message.Qos > 0)
                .GroupBy(static one => one.Partition, static one => one.Offset))
        {
            Assert.True(
                same.SequenceEqual(same.Order()), $"{device.Profile.Id} got partition {same.Key} in the order {string.Join(' ', same)}");
        }
    }

    private void CheckShared()
    {
        var received = devices.Where(static one => one.Profile.Filter == Shared).SelectMany(static one => one.Received)
            .Select(static one => one.Message);
        Forbid("a shared message is repeated", received.Where(static one => one.Qos != 1)
            .GroupBy(static one => one.Payload), static same => same.Count() > 1);
    }

    /// <summary>After a restart of all nodes, the retained messages are back, and only the persistent sessions remain.</summary>
    private void CheckRestart()
    {
        devices.ForEach(static device => device.AwayUntilMs = long.MaxValue);
        cluster.Nodes.Values.ToList().ForEach(node => cluster.Crash(node, closesSockets: true, time.Random.Next(100, 500)));
        var stored = cluster.StateTopics[cluster.Options.SessionTopic].Values;
        var expected =
            devices.Where(static one => one.Profile.IsPersistent).Select(static one => StateKeys.Session + one.Profile.Id).ToHashSet();
        Settle(() => FindStaleRetained() ?? stored.Keys.FirstOrDefault(key => key.StartsWith(StateKeys.Will, StringComparison.Ordinal)
            || (key.StartsWith(StateKeys.Session, StringComparison.Ordinal) && !expected.Contains(key)
                && !key.EndsWith("/odd", StringComparison.Ordinal))));
        Assert.Subset(stored.Keys.ToHashSet(), expected);
    }
}
