using System.Text.Json.Nodes;
using Azure.Messaging;

namespace ActorBroker.Azure.Tests.EventGrid;

[Collection(nameof(AzureClusters))]
public sealed class PullTests(AzureClusters clusters)
{
    private const string Subscription = "/topics/@/eventsubscriptions/work";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Each_call_can_go_to_another_node(int nodes)
    {
        await using var topic = await CreateAsync(clusters.Of(nodes), "");
        var waiting = ReceiveAsync(topic, nodes - 1);
        await topic.Publisher().SendEventsAsync(from id in "abc" select new CloudEvent("s", "t", new { }) { Id = $"{id}" });
        var tokens = (await waiting).ToDictionary(static one => one.Id, static one => one.Token);

        Assert.Equal("1 ", await ChangeAsync(topic, "renewLock", nodes / 2, tokens["a"]));
        Assert.Equal("1 BadToken", await ChangeAsync(topic, "acknowledge", 0, tokens["a"], "nonsense"));
        Assert.Equal("1 TokenLost", await ChangeAsync(topic, "renewLock", 0, tokens["a"], tokens["b"]));
        Assert.Equal("1 TokenLost", await ChangeAsync(topic, "reject", nodes / 2, tokens["a"], tokens["b"]));
        Assert.Equal("1 ", await ChangeAsync(topic, "release", 0, tokens["c"]));

        Assert.Equal([("c", 2)], (await ReceiveAsync(topic)).Select(static one => (one.Id, one.Count)));
        Assert.Contains("\"id\":\"b\"", $"{Assert.Single(await topic.WaitForDeadLettersAsync("work", 1))!["payload"]}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_clock_ends_delays_locks_and_waits()
    {
        var kafka = clusters.Single.Kafka;
        await using var topic = await CreateAsync(clusters.Single, ",'retryPolicy':{'maxDeliveryAttempts':2}");
        await topic.PublishAsync("1");
        await ChangeAsync(topic, "release?releaseDelayInSeconds=600", 0, (await ReceiveAsync(topic))[0].Token);

        var empty = ReceiveAsync(topic);
        await Eventually.Holds(async () => (int)(await topic.Management.GetAsync(topic.QueueOf("work")))["consumers"]! == 1);
        kafka.Advance(TimeSpan.FromSeconds(500));
        Assert.Empty(await empty);
        kafka.Advance(TimeSpan.FromSeconds(100));
        var second = Assert.Single(await ReceiveAsync(topic));
        kafka.Advance(TimeSpan.FromSeconds(61));

        Assert.Equal(2, second.Count);
        Assert.Equal("0 TokenLost", await ChangeAsync(topic, "acknowledge", 0, second.Token));
        Assert.Single(await topic.WaitForDeadLettersAsync("work", 1));
    }

    [Fact]
    public async Task A_conversion_ignores_extra_fields_with_the_names_of_attributes()
    {
        await using var topic = await CreateAsync(clusters.Single, "");

        await topic.PostAsync("@/api/events", "[{'id':'1','subject':'s','eventType':'t','eventTime':'2030-01-02','type':7,'source':''}]");

        Assert.Equal("1", Assert.Single(await ReceiveAsync(topic)).Id);
    }

    [Theory]
    [InlineData("application/json", "{'a':1}", "data", "{\"a\":1}")]
    [InlineData("text/plain", "hi", "data_base64", "\"aGk=\"")]
    public async Task Binary_mode_has_its_attributes_in_headers(string type, string body, string field, string expected)
    {
        await using var topic = await CreateAsync(clusters.Single, "");

        var published = await topic.PostAsync(
            "/topics/@:publish", body, type, 0, ("ce-specversion", "1.0"), ("ce-id", "1"), ("ce-source", "a%20%C3%A9"), ("Ce-Type", "t"));

        var received = (await topic.PostAsync($"{Subscription}:receive")).Body!["value"]![0]!["event"]!;
        Assert.Equal("200 {}", $"{published.Status} {published.Body}");
        Assert.Equal(("a é", type, expected), ($"{received["source"]}", $"{received["datacontenttype"]}", received[field]!.ToJsonString()));
    }

    [Theory]
    [InlineData($"{Subscription}:receive?maxEvents=101", "", 400)]
    [InlineData($"{Subscription}:receive?maxWaitTime=121", "", 400)]
    [InlineData($"{Subscription}:release?releaseDelayInSeconds=7", "{'lockTokens':['a']}", 400)]
    [InlineData($"{Subscription}:acknowledge", "{'lockTokens':[]}", 400)]
    [InlineData($"{Subscription}:acknowledge", "[", 400)]
    [InlineData($"{Subscription}s:receive", "", 410)]
    [InlineData("/topics/@:publish", "{'id':'1','source':'s','type':'t','specversion':'1.0','Bad-Name':1}", 400)]
    public async Task A_bad_request_has_an_error_body(string path, string body, int status)
    {
        await using var topic = await CreateAsync(clusters.Single, "");

        var (found, error) = await topic.PostAsync(path, body);

        Assert.Equal(status, found);
        Assert.NotEmpty($"{error!["error"]!["message"]}");
    }

    private static async Task<TestTopic> CreateAsync(AzureCluster cluster, string settings)
    {
        var topic = await TestTopic.CreateAsync(cluster);
        await topic.SubscribeAsync("work", $"'pull':true{settings}");
        return topic;
    }

    private static async Task<List<(string Id, string Token, int Count)>> ReceiveAsync(TestTopic topic, int node = 0) =>
    [
        .. from one in (await topic.PostAsync($"{Subscription}:receive?maxEvents=10&api-version=2024-06-01", node: node))
            .Body!["value"]!.AsArray()
           let properties = one!["brokerProperties"]!
           select (CloudEvent.Parse(new(one["event"]!.ToJsonString()))!.Id, $"{properties["lockToken"]}",
               (int)properties["deliveryCount"]!),
    ];

    /// <summary>Returns the number of tokens that succeeded, and the codes of the others.</summary>
    private static async Task<string> ChangeAsync(TestTopic topic, string action, int node, params string[] tokens)
    {
        var body = new JsonObject { ["lockTokens"] = new JsonArray([.. tokens.Select(static token => (JsonNode)token)]) };
        var result = (await topic.PostAsync($"{Subscription}:{action}", body.ToJsonString(), node: node)).Body!;
        var codes = result["failedLockTokens"]!.AsArray().Select(static one => one!["error"]!["code"]);
        return $"{result["succeededLockTokens"]!.AsArray().Count} {string.Join(' ', codes)}";
    }
}
