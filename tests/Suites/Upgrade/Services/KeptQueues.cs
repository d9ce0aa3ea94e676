using System.Text.Json.Nodes;

namespace ActorBroker.Upgrade.Services;

/// <summary>Definitions, messages, progress and delayed messages, through RabbitMQ's management API.</summary>
/// <remarks>Each round consumes its message with the highest priority, which leaves a gap in the queue's progress.</remarks>
internal sealed class KeptQueues(ServiceClient client) : IKeptService
{
    private const string Api = "/rabbitmq/api";
    private const int SoonMs = 30_000;
    private const long TenYearsMs = 315_360_000_000;

    private const string Definitions = """
        {"vhosts":[{"name":"shop"}],
         "policies":[{"vhost":"shop","name":"dead","pattern":"^jobs$","apply-to":"queues","priority":1,
           "definition":{"dead-letter-exchange":"","dead-letter-routing-key":"dead"}}],
         "exchanges":[{"vhost":"shop","name":"orders","type":"topic","durable":true},
           {"vhost":"shop","name":"later","type":"x-delayed-message","durable":true,"arguments":{"x-delayed-type":"fanout"}}],
         "queues":[{"vhost":"shop","name":"jobs","durable":true,"arguments":{"x-max-priority":9}},
           {"vhost":"shop","name":"dead","durable":true,"arguments":{"x-queue-type":"quorum"}},
           {"vhost":"shop","name":"due","durable":true},{"vhost":"shop","name":"clock","durable":true},
           {"vhost":"shop","name":"fed","durable":true}],
         "bindings":[{"vhost":"shop","source":"orders","destination":"jobs","destination_type":"queue","routing_key":"order.*"},
           {"vhost":"shop","source":"later","destination":"due","destination_type":"queue","routing_key":""},
           {"vhost":"shop","source":"amq.kafka.events","destination":"fed","destination_type":"queue","routing_key":"#"}]}
        """;

    public string Name => "queues";

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public async Task CreateAsync()
    {
        await client.CreateTopicAsync("events");
        await client.SendAsync(HttpMethod.Post, $"{Api}/definitions", JsonNode.Parse(Definitions));
        await PublishAsync("later", "", "distant", new() { ["headers"] = new JsonObject { ["x-delay"] = TenYearsMs } });
        await PublishAsync("later", "", "soon", new() { ["headers"] = new JsonObject { ["x-delay"] = SoonMs } });
        await PublishAsync("amq.default", "clock", $"{NowMs + SoonMs}", []);
    }

    public async Task WriteAsync(int round)
    {
        await client.ProduceAsync("events", ServiceClient.InputOf(round));
        foreach (var (payload, priority) in ((string, int)[])[("waiting", 0), ("acknowledged", 9), ("rejected", 5)])
        {
            var properties = new JsonObject { ["priority"] = priority, ["headers"] = new JsonObject { ["round"] = round } };
            await PublishAsync("orders", $"order.{round}", payload, properties);
        }

        foreach (var mode in (string[])["ack_requeue_false", "reject_requeue_false"])
        {
            await client.SendAsync(HttpMethod.Post, $"{Api}/queues/shop/jobs/get", new { count = 1, ackmode = mode, encoding = "auto" });
        }
    }

    public async Task<IEnumerable<string>> ReadAsync()
    {
        // The fixture is stored before its first delayed message is due, and is usually opened afterwards.
        var isDue = NowMs > long.Parse($"{(await PeekAsync("clock"))[0]["payload"]}", System.Globalization.CultureInfo.InvariantCulture);
        var (arrived, totals) = ((await PeekAsync("due")).Count, (await client.GetAsync($"{Api}/overview"))["queue_totals"]!);
        return
        [
            .. (await PeekAsync("jobs")).Select(static one =>
                $"jobs {one["payload"]} {one["exchange"]} {one["routing_key"]} {one["properties"]!["headers"]!.ToJsonString()}"),
            .. (await PeekAsync("dead")).Select(static one =>
                $"dead {one["payload"]} from {one["properties"]!["headers"]!["x-death"]![0]!["queue"]}"),
            .. (await PeekAsync("fed")).Select(static one => $"fed {one["routing_key"]} {one["payload"]}"),
            $"{arrived + (long)totals["messages_delayed"]!} delayed messages, {(arrived == (isDue ? 1 : 0) ? "on time" : "not on time")}",
        ];
    }

    public IEnumerable<string> Expect(int rounds) =>
    [
        .. Enumerable.Range(1, rounds).Select(static round => $$"""jobs waiting orders order.{{round}} {"round":{{round}}}"""),
        .. Enumerable.Repeat("dead rejected from jobs", rounds),
        .. ServiceClient.InputUpTo(rounds).Select(static record => $"fed {record.Key} {record.Value}"),
        "2 delayed messages, on time",
    ];

    /// <summary>Stores what only a checkpoint and a TTL history retain: one seen message among others that predate a TTL.</summary>
    public async Task CreateBacklogAsync()
    {
        var arguments = new JsonObject { ["x-queue-type"] = "quorum" };
        await client.SendAsync(HttpMethod.Put, $"{Api}/queues/shop/aged", new { durable = true, arguments });
        await PublishAsync("amq.default", "aged", "seen", []);
        await PublishAsync("amq.default", "aged", "unseen", []);
        await GetBacklogAsync(1, "reject_requeue_true");
        var definition = new JsonObject { ["message-ttl"] = 1 };
        await client.SendAsync(HttpMethod.Put, $"{Api}/policies/shop/brief", new { pattern = "^aged$", definition });
    }

    /// <summary>Stores a cleaned log whose finished messages leave more gaps than <c>queues.priority-window</c> = 1 allows.</summary>
    public async Task CreateGapsAsync(string program)
    {
        const string Topic = "vhost.shop.queue.gaps";
        var arguments = new JsonObject { ["x-max-priority"] = 1 };
        await client.SendAsync(HttpMethod.Put, $"{Api}/queues/shop/gaps", new { durable = true, arguments });
        client.Run(program, "configs", "--alter", "--topic", Topic, "--add-config", "segment.bytes=1048576");
        foreach (var name in (string[])["a", "b", "c", "d"])
        {
            await PublishAsync("amq.default", "gaps", name, []);
            await PublishAsync("amq.default", "gaps", new string('x', 600_000), new() { ["priority"] = 1 });
            await GetBacklogAsync(1, "ack_requeue_false", "gaps");
        }

        await Nodes.Await("the queue's log is cleaned", async () => (await client.ConsumeAsync(Topic)).Count < 8);
    }

    /// <summary>Returns the messages of <see cref="CreateBacklogAsync"/> with their redelivered flags.</summary>
    public async Task<string> GetBacklogAsync(int count, string ackmode, string queue = "aged")
    {
        var messages = await client.SendAsync(HttpMethod.Post, $"{Api}/queues/shop/{queue}/get", new { count, ackmode, encoding = "auto" });
        return string.Join(", ", messages.AsArray().Select(static one => $"{one!["payload"]} {one["redelivered"]}"));
    }

    private Task<JsonNode> PublishAsync(string exchange, string key, string payload, JsonObject properties) => client.SendAsync(
        HttpMethod.Post, $"{Api}/exchanges/shop/{exchange}/publish",
        new JsonObject { ["routing_key"] = key, ["payload"] = payload, ["payload_encoding"] = "string", ["properties"] = properties });

    private async Task<List<JsonNode>> PeekAsync(string queue) =>
        [.. (await client.GetAsync($"{Api}/queues/shop/{queue}/peek?count=100")).AsArray().OfType<JsonNode>()];
}
