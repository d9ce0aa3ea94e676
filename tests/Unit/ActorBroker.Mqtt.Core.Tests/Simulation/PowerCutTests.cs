using ActorBroker.Model.Options;

namespace ActorBroker.Mqtt.Simulation;

public sealed class PowerCutTests
{
    private readonly SimulatedTime time = new(1);
    private readonly SimulatedCluster cluster;
    private readonly SimulatedDevice device;

    public PowerCutTests()
    {
        cluster = new SimulatedCluster(time, new MqttOptions { Listener = new("localhost", 1883) }, partitions: 1);
        device = new SimulatedDevice(cluster, new("device", true, true, 10, "#", -1, 0));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_session_gets_the_messages_that_refill_a_log_before_its_truncation_is_noticed(bool crashes)
    {
        Subscribe();
        if (crashes)
        {
            CrashAll();
        }

        cluster.Partitions[0].Records.RemoveRange(1, 2);
        cluster.Partitions[0].EpochEnds.Add(1);
        Produce("d", "e", "f");

        RunUntil(() => device.Received.Exists(static one => one.Message.Payload == "f"));
        Assert.EndsWith("d e f", string.Join(' ', device.Received.Select(static one => one.Message.Payload)));
    }

    [Fact]
    public void A_session_that_is_ahead_of_a_shortened_log_gets_the_new_messages()
    {
        Subscribe();
        CrashAll();
        cluster.Partitions[0].Records.Clear();
        RunUntil(() => !device.IsConnected);
        RunUntil(() => device.IsConnected);
        Produce("d");

        RunUntil(() => device.Received.Exists(static one => one.Message.Payload == "d"));
        Assert.Equal("a b c d", string.Join(' ', device.Received.Select(static one => one.Message.Payload)));
    }

    private void Subscribe()
    {
        RunUntil(() => device.SubscribedAt is not null);
        Produce("a", "b", "c");
        RunUntil(() => device.Received.Count == 3);
    }

    private void CrashAll() => cluster.Nodes.Values.ToList().ForEach(node => cluster.Crash(node, closesSockets: true, downMs: 100));

    private void Produce(params string[] payloads) => cluster.Partitions[0].Add(payloads.Select(static payload =>
        new Messages.MqttMessage("t", "t"u8.ToArray(), DevicePackets.Text(payload).AsMemory(2), 1, false) { KafkaTopic = "mqtt" }));

    private void RunUntil(Func<bool> condition)
    {
        for (var deadlineMs = time.Ms + 60_000; !condition(); time.RunFor(20))
        {
            Assert.True(time.Ms < deadlineMs, "timed out");
            device.Tick();
        }
    }
}
