using System.Text.Json.Nodes;
using ActorBroker.Client;
using MQTTnet;

namespace ActorBroker.Mqtt.Tests.Operations;

[Collection(nameof(MqttClusters))]
public sealed class ConsoleTests(MqttClusters clusters)
{
    private readonly string name = MqttCluster.UniqueName();

    private MqttCluster Three => clusters.Three;

    [Fact]
    public async Task A_client_of_another_node_is_listed_disconnected_and_ended()
    {
        var clientId = $"{name}/../<b>?#{new string('x', 20_000)}";
        using var device = await FieldDevice.ConnectAsync(Three.CreateOptions(node: 2, usesWebSocket: true), clientId);
        await device.SubscribeAsync($"{name}/#");
        await device.SubscribeAsync($"$share/workers/{name}");

        var listed = (await Three.ExpectMatchesAsync($"mqtt/clients?search={name}", 1))["clients"]![0]!;
        Assert.Equal((clientId, "3", "ws"), ($"{listed["clientId"]}", $"{listed["node"]}", $"{listed["transport"]}"));
        var groups = (await Three.ExpectMatchesAsync($"mqtt/subscriptions?search={name}&limit=1", 2))["groups"]!;
        Assert.Equal($"$share/workers/{name}", $"{groups.AsArray().Single()!["filter"]}");

        Assert.Equal(200, (await Three.CallAsync("mqtt/clients/disconnect", new { clientId })).Status);
        Assert.Equal(MqttClientDisconnectReason.AdministrativeAction, await device.Closed);
        await Three.ExpectMatchesAsync($"mqtt/clients?search={name}", 1, static list => list["clients"]![0]!["node"] is null);
        Assert.Equal(2, (await Three.CallAsync("mqtt/clients/describe", new { clientId })).Json["subscriptions"]!.AsArray().Count);

        Assert.Equal(200, (await Three.CallAsync("mqtt/clients/end-session", new { clientId })).Status);
        using var returned = await FieldDevice.ConnectAsync(Three.CreateOptions(), clientId);
        Assert.False(returned.Result.IsSessionPresent);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_retained_message_is_filtered_read_and_deleted()
    {
        using var device = await FieldDevice.ConnectAsync(Three.CreateOptions(node: 1), name);
        await device.PublishAsync($"{name}/a/state", "on", retain: true);
        await device.PublishAsync($"{name}/a/level", "7", retain: true);
        var topic = $"{name}/a/state";

        var listed = await Three.ExpectMatchesAsync($"mqtt/retained?filter={name}/%2B/state", 1);
        var hex = await Three.CallAsync("mqtt/retained/read", new { topic, format = "hex" });
        var deleted = await Three.CallAsync("mqtt/retained/delete", new { topic });

        Assert.Equal("on", $"{listed["messages"]![0]!["payload"]!["text"]}");
        Assert.Matches("6f ?6e", $"{hex.Json["payload"]!["text"]}");
        Assert.Equal((200, 404), (deleted.Status, (await Three.CallAsync("mqtt/retained/read", new { topic })).Status));
        await Three.ExpectMatchesAsync($"mqtt/retained?filter={name}/%23", 1);
    }

    [Theory]
    [InlineData("mqtt/retained?filter=a%23", null, 400)]
    [InlineData("mqtt/clients?limit=0", null, 400)]
    [InlineData("mqtt/retained/delete", """{"topic":"#"}""", 400)]
    [InlineData("mqtt/clients/describe", "{}", 400)]
    [InlineData("mqtt/clients/describe", """{"clientId":"absent"}""", 404)]
    public async Task Bad_input_is_rejected(string path, string? body, int status)
    {
        using var device = await FieldDevice.ConnectAsync(clusters.Single.CreateOptions(), name);

        Assert.Equal(status, (await clusters.Single.CallAsync(path, body is null ? null : JsonNode.Parse(body))).Status);
    }

    [Fact]
    public async Task The_command_lists_and_removes()
    {
        var cluster = clusters.Single;
        using var device = await FieldDevice.ConnectAsync(cluster.CreateOptions(), name);
        await device.SubscribeAsync($"{name}/commands");
        await device.PublishAsync($"{name}/state", "red\u001b[31m", retain: true);

        Assert.Equal(1, (int?)JsonNode.Parse(await cluster.RunAsync($"mqtt --clients --search {name} --json"))!["matches"]);
        Assert.Contains($"{name}/commands", await cluster.RunAsync($"mqtt --subscriptions --search {name}"), StringComparison.Ordinal);
        Assert.Contains($"{name}/commands", await cluster.RunAsync($"mqtt --describe --client {name}"), StringComparison.Ordinal);
        Assert.Matches($"^[^\u001b]*{name}/state[^\u001b]*$", await cluster.RunAsync($"mqtt --retained --filter {name}/#"));
        await cluster.RunAsync($"mqtt --delete-retained --topic {name}/state");
        await cluster.RunAsync($"mqtt --delete-retained --topic {name}/state", exitCode: 1);
        await cluster.RunAsync($"mqtt --disconnect --client {name}");
        Assert.Equal(MqttClientDisconnectReason.AdministrativeAction, await device.Closed);
        await cluster.RunAsync($"mqtt --end-session --client {name}");
        await cluster.RunAsync($"mqtt --describe --client {name}", exitCode: 1);
        await cluster.RunAsync("mqtt --clients --filter a", exitCode: 2);
    }

    [Fact]
    public async Task The_flow_page_shows_devices_as_the_only_client_of_their_topic()
    {
        await using var cluster = await MqttCluster.StartAsync(1, static options => options.Http = true);
        Assert.Equal(0, (int?)(await cluster.CallAsync("mqtt/clients")).Json["matches"]);
        Assert.Equal(0, (int?)(await cluster.CallAsync("mqtt/retained")).Json["matches"]);
        Assert.Null(cluster.Kafka.Nodes[0].Image!.FindTopic("_actorbroker-mqtt-sessions"));

        using var device = await FieldDevice.ConnectAsync(cluster.CreateOptions(), name);
        await device.PublishAsync("a", "b");

        var edges = "";
        await Eventually.Holds(
            async () => (edges = string.Join(' ', (await cluster.CallAsync("flow")).Json["edges"]!.AsArray()
                .Select(static edge => $"{edge!["from"]}>{edge["to"]}"))) == "devices:mqtt>topic:mqtt topic:mqtt>devices:mqtt",
            details: () => edges);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Masks_ACLs_and_read_only_mode_apply()
    {
        await using var cluster = await MqttCluster.StartAsync(1, static options => options
            .User("admin", MqttClusters.Password).User("viewer", MqttClusters.Password)
            .Acl(new(new(AclResourceType.Cluster, "kafka-cluster"), "User:viewer", AclOperation.Describe))
            .Config("mqtt.rules", "badges/#=badges").Config("console.masking", "mqtt:value.pin,badges:key")
            .Config("console.read-only", "true").Http = true);
        using var device = await FieldDevice.ConnectAsync(cluster.CreateOptions().WithCredentials("admin", MqttClusters.Password), name);
        await device.PublishAsync("door", """{"pin":"pin-4711","open":true}""", retain: true);
        await device.PublishAsync("badges/carol", "in", retain: true);

        var listed = (await cluster.CallAsync("mqtt/retained", user: "admin")).Json;
        var read = (await cluster.CallAsync("mqtt/retained/read", new { topic = "door", format = "text" }, "admin")).Json;
        var stored = new JsonArray();
        await Eventually.Holds(async () => (stored = (await cluster.CallAsync(
            "topics/_actorbroker-mqtt-retained/messages", user: "admin")).Json["records"]!.AsArray()).Count >= 2);

        Assert.Equal((1, 1), ((int?)listed["matches"], listed["omissions"]!.AsArray().Count));
        Assert.Contains("open", $"{read["payload"]}", StringComparison.Ordinal);
        Assert.DoesNotMatch("pin-4711|carol", $"{listed}{read}{stored}");
        Assert.Equal(404, (await cluster.CallAsync("mqtt/retained/read", new { topic = "badges/carol" }, "admin")).Status);
        Assert.Equal(0, (int?)(await cluster.CallAsync("mqtt/retained", user: "viewer")).Json["matches"]);
        Assert.Equal(1, (int?)(await cluster.CallAsync("mqtt/clients", user: "viewer")).Json["matches"]);
        Assert.Equal(
            "READ_ONLY", $"{(await cluster.CallAsync("mqtt/clients/disconnect", new { clientId = name }, "admin")).Json["error"]}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Doctor_reports_dropped_messages_and_a_full_store()
    {
        await using var cluster = await MqttCluster.StartAsync(1, static options => options.Config("mqtt.max-retained-messages", "1"));
        using var device = await FieldDevice.ConnectAsync(cluster.CreateOptions(), name);
        await device.PublishAsync("a", "b", retain: true);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("mqtt", "not/a/name/#", "value"));

        var report = "";
        await Eventually.Holds(
            async () =>
                (report = await cluster.RunAsync("doctor --json", exitCode: null)).Contains("without wildcards", StringComparison.Ordinal)
                && report.Contains("mqtt delete-retained", StringComparison.Ordinal),
            details: () => report);
    }
}
