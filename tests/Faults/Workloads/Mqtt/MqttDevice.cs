using System.Diagnostics;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace ActorBroker.FaultHarness;

/// <summary>
/// A client that retains its half of a persistent session, as the specification requires, and moves between the nodes.
/// </summary>
internal sealed class MqttDevice(MqttFleet fleet, string name, bool isVersion5, Random random)
{
    private const int Window = 5;

    /// <summary>The packet ids are few, so that the broker sees each one again soon.</summary>
    private const int MaxPacketId = (2 * Window) - 1;

    private static readonly TimeSpan PublishInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The unfinished messages in order, by packet id. Between PUBREC and PUBCOMP, the packet is their PUBREL.
    /// </summary>
    private readonly OrderedDictionary<ushort, (string Id, MqttPacket Packet)> inFlight = [];
    private readonly HashSet<ushort> unreleased = [];
    private MqttConnection? abandoned;
    private ushort lastPacketId;
    private int lastNode;
    private bool hasSession;

    public string Name => name;

    /// <summary>Gets the QoS at which it publishes; 0 for a subscriber.</summary>
    public int Qos { get; init; }

    /// <summary>Gets the filter to which it subscribes once, at QoS 2.</summary>
    public string? Filter { get; init; }

    public bool IsSubscribed { get; private set; }

    /// <summary>Gets the id of its oldest unfinished message, or null.</summary>
    public string? Oldest { get; private set; }

    /// <summary>Gets the node that has accepted the current connection, or 0.</summary>
    public int Node { get; private set; }

    /// <summary>Gets or sets a node to which the device moves, and on which it stays; 0 for none.</summary>
    public int PinnedNode { get; set; }

    /// <summary>Gets or sets a type of packet that is lost in both directions, until the connection ends.</summary>
    public Type? DroppedPacket { get; set; }

    public bool HasDropped { get; private set; }

    /// <summary>
    /// Resumes the session on another node. It leaves with DISCONNECT, without one, or by taking over its own
    /// connection.
    /// </summary>
    public async Task VisitAsync(CancellationToken stop)
    {
        var count = fleet.Cluster.Nodes.Count;
        lastNode = PinnedNode > 0 ? PinnedNode : 1 + ((lastNode + random.Next(count - 1)) % count);
        var connection = await MqttConnection.OpenAsync(fleet.Cluster, lastNode, MqttConnection.Login(name, true), isVersion5);
        try
        {
            await ResumeAsync(connection);
            await ExchangeAsync(connection, stop);
            var ending = random.Next(4);
            if (PinnedNode > 0 || ending < 2)
            {
                (connection, abandoned) = (abandoned, connection);
            }
            else if (ending == 2)
            {
                await connection.SendAsync(new MqttDisconnectPacket());
            }
        }
        finally
        {
            Node = 0;
            DroppedPacket = null;
            HasDropped = false;
            connection?.Dispose();
        }
    }

    private async Task ResumeAsync(MqttConnection connection)
    {
        fleet.History.Expect(connection.IsSessionPresent || !hasSession, $"node {lastNode} has lost the session of {name}");
        hasSession = true;
        Node = lastNode;
        foreach (var (_, packet) in inFlight.Values)
        {
            (packet as MqttPublishPacket)?.Dup = true;
            await connection.SendAsync(packet);
        }

        if (Filter is not null && !IsSubscribed)
        {
            await connection.SendAsync(MqttConnection.Subscription(Filter, 2));
        }
    }

    /// <summary>Returns when it is time to move on.</summary>
    private async Task ExchangeAsync(MqttConnection connection, CancellationToken stop)
    {
        var (visit, silence, sincePing) = (Stopwatch.StartNew(), Stopwatch.StartNew(), Stopwatch.StartNew());
        var stayMs = random.Next(1_000, 10_000);
        var receiving = connection.ReceiveAsync();
        var tick = Task.CompletedTask;
        while (!stop.IsCancellationRequested && (PinnedNode > 0 ? PinnedNode == Node : visit.ElapsedMilliseconds < stayMs))
        {
            await Task.WhenAny(receiving, tick);
            if (receiving.IsCompleted)
            {
                var packet = await receiving;
                silence.Restart();
                receiving = connection.ReceiveAsync();
                if (!Drops(packet) && Handle(packet) is { } response && !Drops(response))
                {
                    await connection.SendAsync(response);
                }

                Oldest = inFlight.Values.FirstOrDefault().Id;
            }
            else if (silence.Elapsed > MqttConnection.ResponseTimeout)
            {
                throw new TimeoutException($"Node {Node} does not respond.");
            }
            else if (Math.Min(silence.ElapsedMilliseconds, sincePing.ElapsedMilliseconds) > 1_000)
            {
                sincePing.Restart();
                await connection.SendAsync(MqttPingReqPacket.Instance);
            }
            else
            {
                tick = Task.Delay(PublishInterval, stop);
                await (Qos > 0 && fleet.IsSubscribed && inFlight.Count < Window ? connection.SendAsync(Publish()) : Task.CompletedTask);
            }
        }
    }

    private MqttPublishPacket Publish()
    {
        do
        {
            lastPacketId = (ushort)(1 + (lastPacketId % MaxPacketId));
        }
        while (inFlight.ContainsKey(lastPacketId));

        var id = fleet.OnPublishing(this);
        var message = MqttConnection.Message($"data/{name}", id, Qos, lastPacketId);
        inFlight.Add(lastPacketId, (id, message));
        return message;
    }

    /// <summary>Returns the response to a packet, if it has one.</summary>
    private MqttPacket? Handle(MqttPacket packet)
    {
        var packetId = (packet as MqttPacketWithIdentifier)?.PacketIdentifier ?? 0;
        var (id, pending) = inFlight.GetValueOrDefault(packetId);
        switch (packet)
        {
            case MqttPublishPacket { QualityOfServiceLevel: MqttQualityOfServiceLevel.ExactlyOnce } message:
                if (unreleased.Add(packetId))
                {
                    fleet.OnReceived(this, message);
                }

                return new MqttPubRecPacket { PacketIdentifier = packetId };
            case MqttPublishPacket message:
                fleet.OnReceived(this, message);
                return new MqttPubAckPacket { PacketIdentifier = packetId };
            case MqttPubRelPacket { ReasonCode: MqttPubRelReasonCode.Success }:
                unreleased.Remove(packetId);
                return new MqttPubCompPacket { PacketIdentifier = packetId };
            case MqttSubAckPacket { ReasonCodes: [MqttSubscribeReasonCode.GrantedQoS2] }:
                IsSubscribed = true;
                return null;
            case MqttPubAckPacket ack when (int)ack.ReasonCode < 0x80 && pending is MqttPublishPacket:
                fleet.OnAcknowledged(this, id);
                inFlight.Remove(packetId);
                return null;
            case MqttPubRecPacket receipt when (int)receipt.ReasonCode < 0x80 && pending is MqttPublishPacket:
                fleet.OnAcknowledged(this, id);
                inFlight[packetId] = (id, new MqttPubRelPacket { PacketIdentifier = packetId });
                return inFlight[packetId].Packet;
            case MqttPubCompPacket when pending is MqttPubRelPacket:
                inFlight.Remove(packetId);
                return null;
            default:
                fleet.History.Expect(packet is MqttPingRespPacket, $"{name} got {packet}, with {pending?.ToString() ?? "nothing"} pending");
                return null;
        }
    }

    private bool Drops(MqttPacket packet)
    {
        var isDropped = packet.GetType() == DroppedPacket;
        HasDropped |= isDropped;
        return isDropped;
    }
}
