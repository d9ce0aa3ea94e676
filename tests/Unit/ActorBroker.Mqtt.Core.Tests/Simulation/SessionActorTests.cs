using System.Text;
using ActorBroker.Model.Options;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.State;

namespace ActorBroker.Mqtt.Simulation;

public sealed class SessionActorTests
{
    private readonly SimulatedTime time = new(1);
    private readonly SimulatedCluster cluster;
    private readonly List<SimulatedDevice> devices;

    public SessionActorTests()
    {
        cluster = new SimulatedCluster(time, new MqttOptions { Listener = new("localhost", 1883), CacheBytes = 1024 }, partitions: 1);
        devices = [.. Enumerable.Range(0, 12).Select(index => new SimulatedDevice(cluster, new($"d{index}", true, true, 50, "#", -1, 0)))];
        RunUntil(() => devices.TrueForAll(static device => device.SubscribedAt is not null));
    }

    private IEnumerable<SessionShare> Shares => cluster.Nodes.Values.SelectMany(static node => node.Engine.Shares);

    private List<ClientConnection> Connections => [.. Shares.SelectMany(static share => share.Connections.Values)];

    [Fact]
    public void A_session_that_fails_loses_no_message_and_ends_no_other()
    {
        var before = Connections;

        cluster.Nodes[1].Sockets[0].InjectFault();
        Produce(30);

        ExpectAll(30);
        Assert.Single(before.Except(Connections));
    }

    [Fact]
    public void A_share_that_fails_ends_only_its_own_connections()
    {
        var before = Connections;
        var share = before[0].Services;

        ((SimulatedMailbox)share.Mailbox).Crash();
        Produce(30);

        ExpectAll(30);
        Assert.Equal(before.Where(one => one.Services == share), before.Except(Connections));
    }

    [Fact]
    public void A_coordinator_that_fails_is_reported_and_ends_no_connection()
    {
        var before = Connections;
        var engine = cluster.Nodes[1].Engine;
        var failing = engine.Coordinator;

        cluster.HasCoordinatorFault = true;
        RunUntil(() => engine.Coordinator != failing);
        Produce(30);

        ExpectAll(30);
        Assert.Equal(before, Connections);
        Assert.Contains("injected fault", Assert.Single(engine.Problems));
    }

    [Fact]
    public void A_node_reads_only_a_little_ahead_of_a_slow_share()
    {
        var share = Connections[0].Services;

        ((SimulatedMailbox)share.Mailbox).StalledUntilMs = time.Ms + 3000;
        Produce(300);
        time.RunFor(2500);

        Assert.InRange(cluster.Nodes[share.Context.NodeId].Engine.Parts.Store.Tail.PositionOf(0), 1, 100);
        ExpectAll(300);
    }

    [Fact]
    public void The_coordinator_refuses_an_unknown_request_and_keeps_the_link()
    {
        var replies = new Replies();
        var receive = cluster.Nodes[1].Engine.Accept(replies);
        NodeMessage[] messages = [new NodeHello(4, 1, [], [], []), new UnknownMessage(7, "new"), new LinkPing()];

        cluster.Nodes[1].Post(() => Array.ForEach(messages, receive));

        RunUntil(() => replies.Contains(new LinkPing()));
        Assert.Equal(7, Assert.Single(replies.OfType<ClaimRefused>()).Connection);
        Assert.DoesNotContain(new LinkClosed(), replies);
    }

    [Fact]
    public void A_monitor_gets_the_statistics_and_then_their_changes()
    {
        devices[0].Send(DevicePackets.Subscribe(true, "$SYS/#", 2));

        RunUntil(() => ValuesOf("uptime").Count == 3);

        Assert.Equal(["0 seconds", "10 seconds", "20 seconds"], ValuesOf("uptime"));
        var node = cluster.Nodes[Connections.Single(static one => one.Session!.ClientId == "d0").Services.Context.NodeId];
        Assert.Equal(["0", $"{node.Sockets.Count}"], ValuesOf("clients/connected"));

        List<string> ValuesOf(string name) =>
            [.. devices[0].Received.Where(one => one.Message.Topic == $"$SYS/broker/{name}").Select(static one => one.Message.Payload)];
    }

    private void Produce(int count) => cluster.Partitions[0].Add(Enumerable.Range(0, count).Select(static index =>
        new MqttMessage("t", "t"u8.ToArray(), Encoding.ASCII.GetBytes($"{index}"), 2, false) { KafkaTopic = "mqtt" }));

    private void ExpectAll(int count)
    {
        RunUntil(() => devices.TrueForAll(device => device.Received.Count >= count));
        var expected = Enumerable.Range(0, count).Select(static index => $"{index}");
        Assert.All(devices, device => Assert.Equal(expected, device.Received.Select(static one => one.Message.Payload)));
    }

    private void RunUntil(Func<bool> condition)
    {
        for (var deadlineMs = time.Ms + 60_000; !condition(); time.RunFor(20))
        {
            Assert.True(time.Ms < deadlineMs, "timed out");
            devices.ForEach(static device => device.Tick());
        }
    }

    private sealed class Replies : List<NodeMessage>, INodeChannel
    {
        public void Send(NodeMessage message) => Add(message);
    }
}
