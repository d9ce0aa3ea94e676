using System.Text.Json;
using ActorBroker.Mqtt.State;
using static ActorBroker.Mqtt.Simulation.DevicePackets;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>A client that follows the specification, keeps its session's state, and checks each packet of the server.</summary>
internal sealed class SimulatedDevice(SimulatedCluster cluster, DeviceProfile profile)
{
    private const int SilenceMs = 12_000;

    private readonly OrderedDictionary<int, (DeviceMessage Message, bool IsReleased)> outgoing = [];
    private readonly HashSet<int> unreleased = [];

    /// <summary>The deliveries that the server must repeat with the same id, because it has certainly had no acknowledgement.</summary>
    private readonly Dictionary<int, string> unanswered = [];
    private readonly HashSet<int> open = [];
    private SimulatedSocket? socket;
    private bool hasSession;
    private long heardMs;
    private long answeredMs;
    private int count;

    public DeviceProfile Profile => profile;

    public bool IsConnected { get; private set; }

    /// <summary>Gets or sets the time until which the device does not reconnect.</summary>
    public long AwayUntilMs { get; set; }

    public bool IsSettled => outgoing.Count + unreleased.Count + unanswered.Count == 0;

    public List<DeviceMessage> Acknowledged { get; } = [];

    public List<(DeviceMessage Message, bool IsDuplicate)> Received { get; } = [];

    /// <summary>Gets the ends of the partitions at the first SUBACK.</summary>
    public int[]? SubscribedAt { get; private set; }

    /// <summary>Gets the wills of the accepted connections, and whether each has sent DISCONNECT.</summary>
    public OrderedDictionary<string, (long AcceptedMs, bool IsWithdrawn)> Wills { get; } = [];

    /// <summary>Gets when the device has given up waiting for CONNACK. Such an attempt can still take over a later connection.</summary>
    public List<long> AbandonedMs { get; } = [];

    /// <summary>Gets the ends of the partitions when the device first lowered or removed its subscription.</summary>
    public int[]? WithdrawnAt { get; private set; }

    /// <summary>Gets or sets whether the device lowers or removes its subscription whenever it resumes its session.</summary>
    public bool Withdraws { get; set; }

    /// <summary>Gets or sets the time until which the device acknowledges nothing.</summary>
    public long BusyUntilMs { get; set; }

    private SimulatedTime Time => cluster.Time;

    public void Send(byte[] packet) => socket!.Send(packet);

    public void Tick()
    {
        if (socket is not null && Time.Ms - heardMs > SilenceMs)
        {
            Drop(isNoticed: false);
        }

        if (socket is null && Time.Ms >= AwayUntilMs && Time.Chance(0.5))
        {
            Connect();
        }
        else if (IsConnected && Time.Chance(0.15))
        {
            socket!.Send([0xC0, 0]);
        }
    }

    public void PublishNext()
    {
        var qos = Time.Pick([0, 1, 1, 2, 2]);
        if (IsConnected && outgoing.Count < cluster.Options.ReceiveMaximum)
        {
            var payload = $"{(profile.IsVersion5 && Time.Chance(0.03) ? "bad " : "")}{profile.Id} {++count}";
            var message = new DeviceMessage($"data/{Time.Random.Next(3)}/{profile.Id}", payload, qos, Time.Chance(0.15));

            // The lowest free id is reused at once.
            var id = Enumerable.Range(1, 1000).First(one => !outgoing.ContainsKey(one));
            if (qos > 0)
            {
                outgoing[id] = (message, false);
            }

            socket!.Send(Publish(profile.IsVersion5, message, id, isDuplicate: false));
        }
    }

    /// <param name="isNoticed">Whether the node learns of it. If not, the next connection is a takeover.</param>
    public void Drop(bool isNoticed)
    {
        if (socket is not null && !IsConnected)
        {
            AbandonedMs.Add(Time.Ms);
        }

        socket?.Break(isNoticed);
        Forget();
    }

    public void Disconnect()
    {
        if (IsConnected)
        {
            socket!.Send([0xE0, 0]);
            socket.End();

            // Otherwise, the next CONNECT could overtake the packet on the network.
            AwayUntilMs = Math.Max(AwayUntilMs, Time.Ms + 150);
            if (Wills.Count > 0)
            {
                Wills.SetAt(Wills.Count - 1, Wills.GetAt(Wills.Count - 1).Value with { IsWithdrawn = true });
            }

            Forget();
        }
    }

    private void Forget() => (socket, IsConnected) = (null, false);

    private void Connect()
    {
        var (node, input, will) =
            (cluster.Nodes[Time.Random.Next(1, 4)], Array.Empty<byte>(), profile.WillQos < 0 ? null : $"{profile.Id} will {++count}");
        if (node.IsDead)
        {
            return;
        }

        SimulatedSocket? own = null;
        own = new(Time, node, bytes =>
        {
            input = [.. input, .. bytes ?? []];
            while (socket == own && Take(ref input) is var (first, body))
            {
                cluster.Trace?.Invoke(
                    $"{profile.Id} gets 0x{first:X2} {Convert.ToHexString(body.AsSpan(0, Math.Min(2, body.Length)))} from node {node.Id}");
                heardMs = Time.Ms;
                Handle(first, body, will);
            }

            if (socket == own && bytes is null)
            {
                Forget();
            }
        });
        (socket, heardMs) = (own, Time.Ms);
        cluster.Trace?.Invoke($"{profile.Id} connects to node {node.Id} with {will}");
        own.Send(DevicePackets.Connect(profile, will));
    }

    private void Handle(int first, byte[] body, string? will)
    {
        var id = body is [var high, var low, ..] ? (high << 8) | low : 0;
        Assert.True(IsConnected != (first >> 4 == 2), "CONNACK comes first, and once");
        switch (first >> 4)
        {
            case 2 when body[1] == 0:
                Resume(isPresent: body[0] == 1, will);
                break;
            case 2 or 14:
                var code = body[first >> 4 == 2 ? 1 : 0];
                Assert.DoesNotContain(code, (byte[])[0x81, 0x82, 0x93]);
                Assert.True(code != 0x80 || socket!.MayFail, $"{profile.Id} is closed because of another unit's failure");
                Drop(isNoticed: true);
                break;
            case 3:
                OnPublish(first, body);
                break;
            case 4 or 5:
                OnAcknowledgement(first >> 4, id, isFailure: body is [_, _, >= 0x80, ..]);
                break;
            case 6:
                unreleased.Remove(id);
                Answer(7, id);
                break;
            case 7:
                Assert.True(outgoing.Remove(id, out var completed) && completed.IsReleased, "PUBCOMP follows PUBREL");
                break;
            case 9:
                Assert.Equal(WithdrawnAt is null ? 2 : 0, body[^1]);
                SubscribedAt ??= [.. cluster.Partitions.Select(static partition => partition.Records.Count)];
                break;
        }
    }

    private void Resume(bool isPresent, string? will)
    {
        Assert.True(profile.IsPersistent ? isPresent || !hasSession : !isPresent, $"{profile.Id} has sessionPresent={isPresent}");
        (IsConnected, hasSession) = (true, true);
        open.Clear();
        if (will is not null)
        {
            Wills[will] = (Time.Ms, false);
        }

        if (!isPresent)
        {
            outgoing.Clear();
            unreleased.Clear();
            unanswered.Clear();
        }

        foreach (var (id, (message, isReleased)) in outgoing)
        {
            socket!.Send(isReleased ? Acknowledge(6, id) : Publish(profile.IsVersion5, message, id, isDuplicate: true));
        }

        if (profile.Filter is not null && (!isPresent || SubscribedAt is null))
        {
            socket!.Send(Subscribe(profile.IsVersion5, profile.Filter, 2));
        }
        else if (Withdraws)
        {
            WithdrawnAt ??= [.. cluster.Partitions.Select(static partition => partition.Records.Count)];
            Send(Time.Chance(0.5) ? Subscribe(profile.IsVersion5, profile.Filter!, 0) : Unsubscribe(profile.IsVersion5, profile.Filter!));
        }
    }

    private void OnAcknowledgement(int type, int id, bool isFailure)
    {
        var (message, isReleased) = outgoing[id];
        Assert.True(!isReleased && message.Qos == type - 3
            && isFailure == message.Payload.StartsWith("bad", StringComparison.Ordinal), message.Payload);
        if (!isFailure)
        {
            Assert.True(
                Array.Exists(cluster.Partitions, one => one.Payloads.Contains(message.Payload)), "acknowledged before it is stored");
            Acknowledged.Add(message);
        }

        if (type == 5 && isFailure)
        {
            var stored = cluster.StateTopics[cluster.Options.SessionTopic].Values.GetValueOrDefault(StateKeys.Progress + profile.Id);
            var received = stored is null ? null : JsonSerializer.Deserialize(stored, MqttJson.Default.StoredProgress)!.Progress.Received;
            Assert.False(received?.Any(one => one.Id == id) == true, "a refused id still counts against the Receive Maximum");
        }

        if (type == 4 || isFailure)
        {
            outgoing.Remove(id);
            return;
        }

        outgoing[id] = (message, true);
        socket!.Send(Acknowledge(6, id));
    }

    private void OnPublish(int first, byte[] body)
    {
        var ((message, id), isDuplicate) = (ReadPublish(profile.IsVersion5, first, body), (first & 8) != 0);
        cluster.Trace?.Invoke($"    id {id}: {message}");
        if (message.Qos < 2 || unreleased.Add(id))
        {
            Received.Add((message, isDuplicate));
        }

        if (message.Qos > 0)
        {
            Assert.True(open.Add(id), $"{profile.Id} gets id {id} twice in one connection");
            Assert.True(!profile.IsVersion5 || open.Count <= profile.ReceiveMaximum, "the Receive Maximum is exceeded");
            Assert.True(unanswered.TryAdd(id, message.Payload)
                || (isDuplicate && unanswered[id] == message.Payload), $"id {id} has another message");
            Answer(message.Qos + 3, id);
        }
    }

    /// <summary>Acknowledges in order, and sometimes slowly.</summary>
    private void Answer(int type, int id)
    {
        var own = socket;
        answeredMs = Math.Max(answeredMs, Math.Max(Time.Ms, BusyUntilMs) + Time.Latency());
        Time.After(answeredMs - Time.Ms, () =>
        {
            if (socket == own)
            {
                unanswered.Remove(id);
                open.ExceptWith(type == 5 ? [] : [id]);
                own!.Send(Acknowledge(type, id));
            }
        });
    }
}
