using ActorBroker.Model.Options;

namespace ActorBroker.Mqtt.Simulation;

public sealed class PowerCutTests
{
    [Fact]
    public void A_session_that_is_ahead_of_a_shortened_log_gets_the_new_messages()
    {
        var time = new SimulatedTime(1);
        var cluster = new SimulatedCluster(time, new MqttOptions { Listener = new("localhost", 1883) }, partitions: 1);
        var device = new SimulatedDevice(cluster, new("device", true, true, 10, "#", -1, 0));
        RunUntil(() => device.SubscribedAt is not null);
        Produce("a", "b", "c");
        RunUntil(() => device.Received.Count == 3);

        cluster.Nodes.Values.ToList().ForEach(node => cluster.Crash(node, closesSockets: true, downMs: 100));
        cluster.Partitions[0].Records.Clear();
        RunUntil(() => !device.IsConnected);
        RunUntil(() => device.IsConnected);
        Produce("d");

        RunUntil(() => device.Received.Exists(static one => one.Message.Payload == "d"));
        Assert.Equal("a b c d", string.Join(' ', device.Received.Select(static one => one.Message.Payload)));

        void Produce(params string[] payloads) => cluster.Partitions[0].Add(payloads.Select(static payload =>
            new Messages.MqttMessage("t", "t"u8.ToArray(), DevicePackets.Text(payload).AsMemory(2), 1, false) { KafkaTopic = "mqtt" }));

        void RunUntil(Func<bool> condition)
        {
            for (var deadlineMs = time.Ms + 60_000; !condition(); time.RunFor(20))
            {
                Assert.True(time.Ms < deadlineMs, "timed out");
                device.Tick();
            }
        }
    }
}
