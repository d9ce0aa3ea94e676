using MQTTnet.Packets;

namespace ActorBroker.FaultHarness;

/// <summary>Changes some retained messages, and compares what a node returns with them.</summary>
internal sealed class RetainedMessages(ProcessCluster cluster, History history)
{
    private const string Marker = "state/marker";

    private readonly Dictionary<string, string> expected = [];

    /// <summary>The topic of a change whose outcome is unknown, because it has timed out.</summary>
    private string? changing;
    private int round;

    public static bool Has(string topic) => topic.StartsWith("state/", StringComparison.Ordinal);

    /// <summary>Adds two messages, replaces one and deletes another.</summary>
    public async Task ChangeAsync(int node)
    {
        round++;
        (string, string)[] changes =
            [($"kept/{round}", "new"), ($"brief/{round}", "new"), ($"kept/{round - 1}", "replaced"), ($"brief/{round - 1}", "")];
        foreach (var (name, payload) in changes)
        {
            var topic = changing = $"state/{name}";
            await Retry.UntilDoneAsync($"node {node} retains {topic}", () => PublishAsync(node, topic, payload, retain: true));
            expected[topic] = payload;
            changing = null;
        }
    }

    /// <summary>The retained messages precede a marker that is published after the SUBACK.</summary>
    public Task VerifyAsync(int node) => Retry.UntilDoneAsync($"node {node} returns the retained messages", async () =>
    {
        using var connection = await MqttConnection.OpenAsync(cluster, node, MqttConnection.Login(""));
        await connection.CallAsync<MqttSubAckPacket>(MqttConnection.Subscription("state/#", 0));
        await PublishAsync(node, Marker, "end", retain: false);
        Dictionary<string, string> found = [];
        while (await connection.ExpectAsync<MqttPublishPacket>() is { Topic: not Marker } message)
        {
            found[message.Topic] = MqttConnection.TextOf(message);
        }

        var differences = found.Keys.Union(expected.Keys)
            .Where(topic => topic != changing && found.GetValueOrDefault(topic, "") != expected.GetValueOrDefault(topic, ""));
        history.ExpectNone(differences, $"retained messages differ on node {node}");
    });

    private async Task PublishAsync(int node, string topic, string payload, bool retain)
    {
        using var connection = await MqttConnection.OpenAsync(cluster, node, MqttConnection.Login(""), isVersion5: false);
        await connection.CallAsync<MqttPubAckPacket>(MqttConnection.Message(topic, payload, qos: 1, retain: retain));
    }
}
