using System.Text.Json.Nodes;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using static ActorBroker.Amqp.Tests.Management.ManagementUser;

namespace ActorBroker.Amqp.Tests.Management;

[Collection(nameof(AmqpClusters))]
public sealed class ManagementApiTests(AmqpClusters clusters)
{
    [Fact]
    public async Task A_queue_is_declared_filled_read_purged_and_deleted()
    {
        using var api = await InNewHostAsync(clusters.Three, node: 1);
        await api.DeclareAsync("a%2Fb%252F");
        await api.ExpectAsync(204, "PUT queues/@/a%2Fb%252F", "{'durable':'true'}");
        var conflict = await api.ExpectAsync(400, "PUT queues/@/a%2Fb%252F", "{'durable':false}");
        Assert.StartsWith("inequivalent arg 'durable' for queue 'a/b%2F'", $"{conflict["reason"]}");

        Assert.True(await api.PublishAsync("a/b%2F", "één", properties: "{'priority':3,'headers':{'n':7,'list':['x']}}"));
        Assert.True(await api.PublishAsync("a/b%2F", "two"));
        Assert.False(await api.PublishAsync("nowhere", "lost"));

        var peeked = (await api.GetAsync("queues/@/a%2Fb%252F/peek?count=1&truncate=3"))[0]!;
        Assert.Equal("""{"headers":{"n":7,"list":["x"]},"priority":3}""", peeked["properties"]!.ToJsonString());
        Assert.Equal("é 5 1 false", $"{peeked["payload"]} {peeked["payload_bytes"]} {peeked["message_count"]} {peeked["redelivered"]}");
        Assert.Equal(["één false 1"],
            Rows(await api.ReceiveAsync("a%2Fb%252F", "ack_requeue_true", 1), "payload", "redelivered", "message_count"));
        Assert.Equal(["één true"], Rows(await api.ReceiveAsync("a%2Fb%252F", "ack_requeue_false", 1), "payload", "redelivered"));
        Assert.Equal(["a/b%2F 1 running"], Rows(await api.GetAsync("queues/@/"), "name", "messages", "state"));

        await api.ExpectAsync(400, "DELETE queues/@/a%2Fb%252F?if-empty=true");
        await api.ExpectAsync(204, "DELETE queues/@/a%2Fb%252F/contents");
        await api.ExpectAsync(204, "DELETE queues/@/a%2Fb%252F?if-empty=true");
        var missing = await api.ExpectAsync(404, "DELETE queues/@/a%2Fb%252F");
        Assert.Equal("Object Not Found: Not Found", $"{missing["error"]}: {missing["reason"]}");
    }

    [Fact]
    public async Task Lists_are_filtered_sorted_and_paged()
    {
        using var api = await InNewHostAsync(clusters.Single);
        await Task.WhenAll(
            ((string[])["b1", "B2", "b3", "c"]).Select(name => api.ExpectAsync(201, $"PUT queues/@/{name}", "{'durable':false}")));
        await api.PublishAsync("b3", "x");

        var page = await api.GetAsync("queues/@?page=2&page_size=2&name=b&columns=name");
        Assert.Equal(
            """{"filtered_count":3,"item_count":1,"page":2,"page_count":2,"page_size":2,"total_count":4,"items":[{"name":"b3"}]}""",
                page.ToJsonString());
        Assert.Equal(["b1", "c"], Rows(await api.GetAsync("queues/@?name=1$|^c&use_regex=true"), "name"));
        await Eventually.Holds(async () => Rows(await api.GetAsync("queues/@?sort=messages&sort_reverse=true"), "name")[0] == "b3");
        Assert.Equal("page_out_of_range", $"{(await api.ExpectAsync(400, "GET queues/@?page=2"))["error"]}");
    }

    [Fact]
    public async Task Bindings_are_addressed_by_their_properties_key()
    {
        using var api = await InNewHostAsync(clusters.Single);
        await api.DeclareAsync("q");
        await api.ExpectAsync(201, "PUT exchanges/@/e", "{'type':'topic'}");
        await api.ExpectAsync(201, "POST bindings/@/e/amq.fanout/e/e");
        await api.ExpectAsync(201, "POST bindings/@/e/e/q/q", "{'routing_key':'a b.#'}");
        await api.ExpectAsync(201, "POST bindings/@/e/e/q/q", "{'routing_key':'~','arguments':{'n':1}}");

        Assert.True(await api.PublishAsync("a b.c", "x", "amq.fanout"));
        Assert.Equal(["amq.fanout exchange ~"],
            Rows(await api.GetAsync("exchanges/@/e/bindings/destination"), "source", "destination_type", "properties_key"));
        Assert.Equal([" q", "e a b.#", "e ~"], Rows(await api.GetAsync("queues/@/q/bindings"), "source", "routing_key"));
        await api.ExpectAsync(400, "DELETE exchanges/@/e?if-unused=true");

        var keys = Rows(await api.GetAsync("bindings/@/e/e/q/q"), "properties_key");
        Assert.Equal("a+b.%23", keys[0]);
        await api.ExpectAsync(204, $"DELETE bindings/@/e/e/q/q/{keys[0]}");
        await api.ExpectAsync(204, $"DELETE bindings/@/e/e/q/q/{Uri.EscapeDataString(keys[1])}");
        await api.ExpectAsync(404, $"DELETE bindings/@/e/e/q/q/{keys[0]}");
        Assert.Equal([" q", "amq.fanout e"], Rows(await api.GetAsync("bindings/@"), "source", "destination"));
    }

    [Fact]
    public async Task NServiceBus_finds_what_it_checks_and_lifts_the_delivery_limit()
    {
        using var api = await InNewHostAsync(clusters.Single);
        await api.DeclareAsync("endpoint", "{'x-queue-type':'quorum'}");
        var (overview, before) = (await api.GetAsync("overview"), await api.GetAsync("queues/@/endpoint"));
        Assert.Equal("4 false", $"{Version.Parse($"{overview["rabbitmq_version"]}").Major} {overview["disable_stats"]}");
        Assert.Contains("stream_queue enabled", Rows(await api.GetAsync("feature-flags"), "name", "state"));
        Assert.Equal("quorum 20 {}", $"{before["type"]} {before["delivery_limit"]} {before["effective_policy_definition"]}");

        await api.ExpectAsync(201, "PUT policies/@/nsb",
            "{'pattern':'^endpoint$','apply-to':'quorum_queues','definition':{'delivery-limit':-1}}");

        var after = await api.GetAsync("queues/@/endpoint");
        Assert.Equal("nsb unlimited", $"{after["policy"]} {after["delivery_limit"]}");
        await api.ExpectAsync(204, "DELETE policies/@/nsb");
        Assert.Empty((await api.GetAsync("policies/@")).AsArray());
    }

    [Fact]
    public async Task A_connection_on_another_node_is_listed_and_closed()
    {
        using var api = await InNewHostAsync(clusters.Three);
        var factory = clusters.Three.CreateFactory(node: 2);
        factory.VirtualHost = api.VirtualHost;
        await using var connection = await factory.CreateConnectionAsync("billing");
        await using var channel = await connection.CreateChannelAsync();
        var queue = (await channel.QueueDeclareAsync()).QueueName;
        await channel.BasicQosAsync(0, 7, global: false);
        await channel.BasicConsumeAsync(queue, autoAck: false, "tag", new AsyncEventingBasicConsumer(channel));

        var listed = Assert.Single((await api.GetAsync("vhosts/@/connections")).AsArray())!;
        var name = Uri.EscapeDataString($"{listed["name"]}");
        Assert.Equal("billing actorbroker@3", $"{listed["client_properties"]!["connection_name"]} {listed["node"]}");
        Assert.Equal(["1 1"], Rows(await api.GetAsync($"connections/{name}/channels"), "number", "consumer_count"));
        Assert.Equal(["tag 7"], Rows((await api.GetAsync($"queues/@/{queue}"))["consumer_details"], "consumer_tag", "prefetch_count"));

        await api.ExpectAsync(204, $"DELETE connections/{name}");

        await Eventually.Holds(() => connection.CloseReason?.ReplyCode == Constants.ConnectionForced);
        await Eventually.Holds(async () => (await api.SendAsync($"GET connections/{name}")).Status == 404);
    }

    [Fact]
    public async Task Delayed_messages_are_counted_and_their_queues_are_hidden()
    {
        using var api = await InNewHostAsync(clusters.Single);
        await api.ExpectAsync(201, "PUT exchanges/@/later", "{'type':'x-delayed-message','arguments':{'x-delayed-type':'direct'}}");

        await api.PublishAsync("key", "x", "later", "{'headers':{'x-delay':36000000}}");

        await Eventually.Holds(async () => (long)(await api.GetAsync("overview"))["queue_totals"]!["messages_delayed"]! > 0);
        Assert.DoesNotContain("", Rows(await api.GetAsync("queues"), "vhost"));
        Assert.DoesNotContain("", Rows((await api.GetAsync("definitions"))["queues"], "vhost"));
    }

    [Fact]
    public async Task A_virtual_host_has_a_default_queue_type_and_is_deleted_with_its_queues()
    {
        using var api = await InNewHostAsync(clusters.Single);
        await api.DeclareAsync("old");
        await api.ExpectAsync(204, "PUT vhosts/@", "{'default_queue_type':'quorum'}");
        await api.DeclareAsync("new");
        await api.ExpectAsync(204, "PUT queues/@/old", "{'durable':true}");
        await api.ExpectAsync(204, "PUT queues/@/new", "{'durable':true}");
        Assert.Equal(["new quorum", "old classic"], Rows(await api.GetAsync("queues/@"), "name", "type"));

        await api.ExpectAsync(204, "DELETE vhosts/@");

        await api.ExpectAsync(404, "GET queues/@");
        Assert.DoesNotContain(api.VirtualHost, Rows(await api.GetAsync("queues"), "vhost"));
    }

    [Theory]
    [InlineData("DELETE vhosts/%2F", null, 400, "cannot be deleted")]
    [InlineData("PUT queues/none/q", null, 404, "vhost none not found")]
    [InlineData("PUT queues/%2F/q", "{", 400, "Invalid JSON")]
    [InlineData("PUT queues/%2F/q", "{'durable':3}", 400, "'durable' must be true or false")]
    [InlineData("PUT queues/%2F/q", "{'arguments':{'x':'\\ud800'}}", 400, "invalid Unicode")]
    [InlineData("PUT queues/%2F/q", "{'arguments':{'x-max-age':'7D'}}", 400, "invalid arg 'x-max-age'")]
    [InlineData("PUT policies/%2F/p", "{'pattern':'(','definition':{'max-length':1}}", 400, "not a valid regular expression")]
    [InlineData("POST exchanges/%2F/amq.topic/publish", "{'routing_key':'','payload':'?','payload_encoding':'base64'}", 400,
        "not valid Base64")]
    [InlineData("POST exchanges/%2F/amq.topic/publish", "{'routing_key':'','payload':'','properties':{'color':1}}", 400,
        "put it in 'headers'")]
    [InlineData("GET queues?page_size=501", null, 400, "from 1 to 500")]
    [InlineData("PUT users/bob", "{}", 501, "actorbroker users")]
    [InlineData("PUT parameters/shovel/%2F/s", "{}", 501, "with a connector")]
    [InlineData("GET unknown", null, 404, "openapi.json")]
    public async Task A_bad_request_gets_an_explanation(string request, string? body, int status, string text)
    {
        using var api = new ManagementUser(clusters.Single);

        Assert.Contains(text, $"{(await api.ExpectAsync(status, request, body))["message"]}");
    }

    [Fact]
    public async Task Health_checks_pass_only_for_what_exists()
    {
        using var api = new ManagementUser(clusters.Single);

        Assert.Equal("ok", $"{(await api.GetAsync($"health/checks/port-listener/{clusters.Single.Kafka.AmqpAddress.Port}"))["status"]}");
        await api.GetAsync("health/checks/ready-to-serve-clients");
        await api.GetAsync("health/checks/alarms");
        Assert.Equal("failed", $"{(await api.ExpectAsync(503, "GET health/checks/protocol-listener/mqtt"))["status"]}");
    }

    [Fact]
    public async Task A_user_sees_and_changes_only_what_the_ACLs_allow()
    {
        var (cluster, own, other) = (clusters.Secured, AmqpCluster.UniqueName(), AmqpCluster.UniqueName());
        using var admin = new ManagementUser(cluster, $"admin:{AmqpClusters.Password}") { VirtualHost = "/" };
        using var alice = new ManagementUser(cluster, $"alice:{AmqpClusters.Password}") { VirtualHost = "/" };
        using var guest = new ManagementUser(cluster);
        await Task.WhenAll(admin.DeclareAsync(own), admin.DeclareAsync(other));
        await cluster.AllowAsync("alice", $"queue.{own}", Client.AclOperation.Read, Client.AclOperation.Write);
        await using var connection = await cluster.ConnectAsync(0, "admin", AmqpClusters.Password);
        var name = Uri.EscapeDataString(Rows(await admin.GetAsync("connections/username/admin"), "name")[0]);

        await guest.ExpectAsync(401, "GET overview");
        Assert.Equal([own], Rows(await alice.GetAsync("queues"), "name").Intersect([own, other]));
        Assert.DoesNotContain("admin", Rows(await alice.GetAsync("connections"), "user"));
        await alice.ExpectAsync(403, $"DELETE connections/{name}");
        await alice.ExpectAsync(403, $"GET queues/@/{other}/peek");
        await alice.ExpectAsync(403, "POST exchanges/@/amq.default/publish", $"{{'routing_key':'{other}','payload':''}}");
        await alice.ExpectAsync(403, "POST definitions", "{'vhosts':[{'name':'mine'}]}");

        // A forged header must not move a message into a queue that its reader may not write to.
        await alice.PublishAsync(own, "x", properties: $"{{'headers':{{'x-death':[{{'queue':'{other}'}}]}}}}");
        var report = await alice.ExpectAsync(200, $"POST queues/@/{own}/replay");
        Assert.Equal([$"write access to queue '{other}' is denied"], Rows(report["reasons"], "reason"));
        Assert.Empty(await admin.PeekAsync(other));
    }

    [Fact]
    public async Task Reading_creates_no_topic_and_the_console_port_masks_messages()
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options =>
        {
            options.Http = true;
            options.Config("console.masking", """["queue.cards:value.number", "queue.cards:headers.pin"]""");
        });
        using var own = new ManagementUser(cluster) { VirtualHost = "/" };
        using var console =
            new ManagementUser(cluster, address: new(cluster.Kafka.Nodes[0].HttpAddress, "rabbitmq/")) { VirtualHost = "/" };
        await Task.WhenAll(
            ((string[])["overview", "queues", "exchanges", "vhosts", "connections", "definitions"]).Select(console.GetAsync));
        Assert.Empty(await cluster.Kafka.Admin.ListTopicsAsync(includeInternal: true));

        await own.DeclareAsync("dead");
        await own.DeclareAsync("cards", "{'x-dead-letter-exchange':'','x-dead-letter-routing-key':'dead'}");
        await own.PublishAsync("cards", """{\'number\':4111,\'name\':\'Ann\'}""", properties: "{'headers':{'pin':4111}}");
        await AssertMaskedAsync("cards");
        await own.ReceiveAsync("cards", "reject_requeue_false");
        await own.WaitForReadyAsync("dead", 1);
        await AssertMaskedAsync("dead");
        Assert.Contains("4111", (await own.PeekAsync("dead"))[0]);
        Assert.Contains("Set amqp.management-listener", $"{(await console.ExpectAsync(403, "POST queues/@/dead/get", "{}"))["reason"]}");

        async Task AssertMaskedAsync(string queue)
        {
            var message = (await console.GetAsync($"queues/@/{queue}/peek"))[0]!;
            Assert.Equal("*** Ann ***",
                $"{JsonNode.Parse($"{message["payload"]}")!["number"]} {JsonNode.Parse($"{message["payload"]}")!["name"]} "
                + message["properties"]!["headers"]!["pin"]);
        }
    }
}
