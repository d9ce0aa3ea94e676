using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Queues.Rabbit;
using ActorBroker.Connectors.Tests.Pipelines;
using RabbitMQ.Client;

namespace ActorBroker.Connectors.Tests.Queues;

[Trait("Category", "Server")]
[Collection(nameof(QueueServers))]
public sealed class RabbitSourceTests(QueueServers servers)
{
    private readonly string queue = $"q{Guid.NewGuid():N}";
    private PluginContext context = new();
    private Dictionary<string, object?>? queueArguments;

    [Fact]
    public async Task A_message_becomes_a_key_a_body_and_headers()
    {
        var properties = new BasicProperties
        {
            MessageId = "m1",
            Persistent = true,
            Timestamp = new(5),
            Headers = new Dictionary<string, object?> { ["tenant"] = "é", ["path"] = new List<object> { 1, "a" } },
        };
        await servers.WithQueueAsync(queue, async channel =>
            await channel.BasicPublishAsync("", queue, true, properties, new byte[] { 0, 255 }));
        await using var source = Source();
        var record = Assert.Single(await source.ReadAsync(1));
        var headers = record.Headers.ToDictionary(static header => header.Name, static header => header.Data.Value);
        Assert.Equal<object?>(["out", "m1", new byte[] { 0, 255 }], [record.Topic, record.Key.Value, record.Value.Value]);
        Assert.Equal<object?>(["é", new List<object> { 1, "a" }], [headers["tenant"], headers["path"]]);
        Assert.Equal(
            [2, new ConnectInstant(5000), 1L, false, queue, null],
            "delivery.mode timestamp delivery.tag redeliver routing.key priority".Split(' ').Select(name => headers["rabbitmq." + name]));
    }

    [Fact]
    public async Task Only_delivered_batches_are_acknowledged()
    {
        await SendAsync("a", "b", "c");
        await using var source = Source("batch.size=1");
        var first = await source.ReadBatchAsync();
        Assert.Equal("bc", await ReadAsync(source, 2));
        await first!.OnDelivered!(default);
        await source.StopAsync();
        Assert.Equal("bc", await ReadAsync(source, 2));
    }

    [Fact]
    public async Task A_channel_that_timed_out_is_replaced_and_its_tags_are_not_reused()
    {
        await SendAsync("a");
        await using var source = Source();
        SourceBatch? stale;
        await SetTimeoutAsync(200);
        try
        {
            stale = await source.ReadBatchAsync();
        }
        finally
        {
            await SetTimeoutAsync(1_800_000);
        }

        Assert.Equal("a", await ReadAsync(source, 1));
        await stale!.OnDelivered!(default);
        await source.StopAsync();
        Assert.Equal("a", await ReadAsync(source, 1));

        // A channel reads the timeout when it opens.
        Task SetTimeoutAsync(int ms) =>
            servers.Rabbit.EvaluateAsync(
                $"application:set_env([{{rabbit, [{{consumer_timeout, {ms}}}, {{channel_tick_interval, 200}}]}}])");
    }

    [Fact]
    public async Task Messages_beyond_the_memory_budget_stay_in_the_queue()
    {
        context = new() { BufferLimitBytes = 1500 };
        await SendAsync([.. "abcdefghij".Select(char.ToString)]);
        await using var source = Source("rabbitmq.prefetch.count=8");
        var all = "";
        while (all.Length < 10)
        {
            var batch = await ReadAsync(source, 1);
            Assert.InRange(batch.Length, 1, 2);
            all += batch;
            await source.CommitAsync();
        }

        Assert.Equal("abcdefghij", string.Concat(all.Order()));
    }

    [Fact]
    public async Task A_small_memory_budget_does_not_exhaust_the_delivery_limit_of_a_quorum_queue()
    {
        context = new() { BufferLimitBytes = 1500 };
        queueArguments = new() { ["x-queue-type"] = "quorum", ["x-delivery-limit"] = 2 };
        const string Bodies = "abcdefghijklmnopqrstuvwxyz";
        await SendAsync([.. Bodies.Select(char.ToString)]);
        await using var source = Source();
        var received = new SortedSet<char>();
        while (received.Count < Bodies.Length)
        {
            received.UnionWith(await ReadAsync(source, 1));
            await source.CommitAsync();
        }

        Assert.Equal(Bodies, string.Concat(received));
    }

    [Fact]
    public async Task A_quorum_queue_redelivers_what_a_stopped_task_did_not_acknowledge()
    {
        queueArguments = new() { ["x-queue-type"] = "quorum" };
        await SendAsync("a");
        await using var source = Source();
        Assert.Equal("a", await ReadAsync(source, 1));
        await source.StopAsync();
        Assert.Equal(1L, (await source.ReadAsync(1))[0].Headers.Single(static header => header.Name == "x-delivery-count").Data.Value);
    }

    [Fact]
    public async Task A_stream_resumes_after_the_last_committed_message()
    {
        queueArguments = new() { ["x-queue-type"] = "stream" };
        await SendAsync("a");
        await using var source = Source();
        Assert.Equal("a", await ReadAsync(source, 1));
        await source.CommitAsync();
        Assert.Equal(1L, source.GetOffset(new Dictionary<string, object?> { ["virtual_host"] = "/", ["stream"] = queue })!["offset"]);
        await SendAsync("b");
        Assert.Equal("b", await ReadAsync(source, 1));
        await source.StopAsync();
        await SendAsync("c");
        Assert.Equal("bc", await ReadAsync(source, 2));
    }

    [Fact]
    public async Task Automatic_restarts_do_not_use_up_the_delivery_limit()
    {
        queueArguments = new() { ["x-queue-type"] = "quorum", ["x-delivery-limit"] = 2 };
        await SendAsync("a", "b");
        await using var node = await PipelineNode.StartAsync(options => options.User("admin", "secret").User("bob", "secret")
            .Topic("out", 1).Acl(new(new(AclResourceType.Topic, "connector:rabbit"), "User:bob", AclOperation.All)));
        node.LogIn("bob");
        await node.CreateAsync("rabbit", Settings("connector.class=RabbitMQSource", "value.converter=ByteArrayConverter"));
        await Eventually.Holds(async () => (await node.GetAsync("rabbit/metrics"))["tasks"] is JsonArray and [var task]
            && (int)task!["restarts"]! > 4);

        await node.Kafka.Admin.Acls.CreateAsync([new(new(AclResourceType.Topic, "out"), "User:bob", AclOperation.All)]);

        await node.Kafka.ExpectAsync("out", record => record.ValueText == "b", Eventually.Deadline);
        Assert.Equal(["a", "b"], (await node.Kafka.RecordsAsync("out")).Select(record => record.ValueText));
    }

    [Fact]
    public async Task A_deleted_queue_fails_the_task()
    {
        await SendAsync("a");
        await using var source = Source();
        await source.ReadAsync(1);
        await servers.WithQueueAsync(queue, channel => channel.QueueDeleteAsync(queue));
        Assert.Contains(queue, (await Assert.ThrowsAsync<PluginSettingsException>(() => source.ReadAsync(1))).Message);
    }

    [Fact]
    public async Task TLS_and_the_password_are_verified()
    {
        await SendAsync("a");
        await using var source = Source(Tls(trustsServer: true));
        Assert.Equal("a", await ReadAsync(source, 1));
        Assert.Contains("certificate", await ErrorAsync(Tls(trustsServer: false)));
        Assert.Contains("ACCESS_REFUSED", await ErrorAsync("rabbitmq.password=wrong"));

        string[] Tls(bool trustsServer) =>
        [
            "rabbitmq.security.protocol=SSL", $"rabbitmq.port={servers.Rabbit.TlsPort}",
            .. servers.Stores("rabbitmq.https.ssl.", trustsServer),
        ];

        async Task<string> ErrorAsync(params string[] settings) =>
            (await Assert.ThrowsAsync<PluginSettingsException>(() => Connector(settings).ValidateAsync(default))).Message;
    }

    [Fact]
    public async Task A_node_acknowledges_filtered_messages_too()
    {
        await SendAsync("a", "b");
        var kept = new BasicProperties { Headers = new Dictionary<string, object?> { ["keep"] = new List<object> { true } } };
        await servers.WithQueueAsync(queue, async channel => await channel.BasicPublishAsync("", queue, true, kept, "c"u8.ToArray()));
        await using var node = await WorkerNode.StartAsync();
        await node.CreateAsync(Settings(
            "connector.class=io.confluent.connect.rabbitmq.RabbitMQSourceConnector", "rabbitmq.prefetch.count=1",
            "value.converter=org.apache.kafka.connect.converters.ByteArrayConverter",
            "transforms=f", "transforms.f.type=org.apache.kafka.connect.transforms.Filter", "transforms.f.predicate=p",
            "transforms.f.negate=true", "predicates=p", "predicates.p.name=keep",
            "predicates.p.type=org.apache.kafka.connect.transforms.predicates.HasHeaderKey"));
        Assert.Equal(["c"], await node.WaitForRecordsAsync("out", 1));
    }

    private static async Task<string> ReadAsync(SourceHarness source, int count) =>
        string.Concat((await source.ReadAsync(count)).Select(static record => Encoding.UTF8.GetString((byte[])record.Value.Value!)));

    private Dictionary<string, string?> Settings(params string[] settings) => QueueServers.Parse(
    [
        "rabbitmq.host=127.0.0.1", $"rabbitmq.port={servers.Rabbit.Port}", $"rabbitmq.queue={queue}",
        "rabbitmq.network.recovery.interval.ms=20", .. settings,
    ]);

    private RabbitSourceConnector Connector(string[] settings) => PluginHarness.Create<RabbitSourceConnector>(Settings(settings), context);

    private SourceHarness Source(params string[] settings) => new(() => Connector(settings));

    private Task SendAsync(params string[] bodies) => servers.WithQueueAsync(queue, async channel =>
    {
        foreach (var body in bodies)
        {
            await channel.BasicPublishAsync("", queue, Encoding.UTF8.GetBytes(body));
        }
    }, queueArguments);
}
