using System.Net;
using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.Console.Tests.Hosting;

/// <summary>A node on which nobody has to log in.</summary>
public sealed class OneNode() : ServedNodes(1)
{
    protected override string[] Settings => ["audit.topic=audit"];
}

/// <summary>What the console says of a node alone, and whom it refuses.</summary>
public sealed class OneNodeTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task The_overview_says_in_a_sentence_how_the_cluster_is()
    {
        using var browser = node.Open();

        var overview = await browser.GetAsync("/overview");

        Assert.True(overview.GetProperty("problems").GetArrayLength() == 0, $"{overview.GetProperty("problems")}");
        Assert.Equal("ok", overview.GetProperty("level").GetString());
        Assert.StartsWith("The cluster is healthy: 1 node", overview.GetProperty("sentence").GetString());
        Assert.Equal(1, overview.GetProperty("controller").GetInt32());
        Assert.True(overview.GetProperty("disks")[0].GetProperty("totalBytes").GetInt64() > 0);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Rates_and_lags_are_remembered_and_streamed()
    {
        await using (var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = node.Bootstrap }))
        {
            for (var i = 0; i < 5; i++)
            {
                await producer.ProduceAsync(new ProducerRecord("measured", null, "value"));
            }
        }

        await using (var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Bootstrap }))
        {
            (await admin.AlterGroupOffsetsAsync("behind", new Dictionary<Model.TopicPartition, OffsetAndMetadata> { [new("measured", 0)] = new(2) }))[0].ThrowIfFailed();
        }

        using var browser = node.Open();
        await Eventually.Holds(async () => LastOf(await browser.GetAsync("/history?subject=group/behind&subject=topic/measured&minutes=1"), 0, "lag") == 3, "the group is three records behind");
        Assert.True(LastOf(await browser.GetAsync("/history?subject=topic/measured&minutes=1"), 0, "size") > 0);

        using var events = new StreamReader(await browser.Http.GetStreamAsync("/api/v1/events"));
        Assert.Equal("event: overview", await events.ReadLineAsync());
        await events.ReadLineAsync();
        await events.ReadLineAsync();
        Assert.Equal("event: rates", await events.ReadLineAsync());
        Assert.Equal(3, JsonElement.Parse((await events.ReadLineAsync())!["data: ".Length..]).GetProperty("lag").GetProperty("behind").GetInt64());
    }

    [Fact]
    public async Task A_node_tells_what_it_takes_and_what_waits_for_its_actors()
    {
        using var browser = node.Open();

        var one = await browser.GetAsync("/nodes/1");

        Assert.True(one.GetProperty("memoryBytes").GetInt64() > 0);
        Assert.Contains(one.GetProperty("actors").EnumerateArray(), static part => part.GetProperty("path").GetString() == "replicas");
        Assert.Equal(HttpStatusCode.NotFound, (await browser.SendAsync("GET", "/nodes/9")).Status);
    }

    [Fact]
    public async Task Who_changed_what_is_in_the_audit()
    {
        using var browser = node.Open();

        Assert.Equal(HttpStatusCode.OK, (await browser.SendAsync("PUT", "/quotas", new { entity = new { user = "carol" }, set = new { producer_byte_rate = 1000 } })).Status);

        await Eventually.Holds(async () => (await browser.GetAsync("/audit?limit=100")).EnumerateArray().Any(static entry => entry.GetProperty("resource").GetString() == "quota of user carol"), "the change is in the audit");
    }

    [Fact]
    public async Task A_change_that_is_not_from_the_page_is_refused()
    {
        using var browser = node.Open();

        using var response = await browser.Http.PutAsync("/api/v1/users/mallory", new StringContent("""{"password":"x"}"""));

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.DoesNotContain((await browser.GetAsync("/users")).EnumerateArray(), static user => user.GetProperty("name").GetString() == "mallory");
    }

    [Theory]
    [InlineData("Host", "rebound.example")]
    [InlineData("Origin", "http://elsewhere.example")]
    public async Task A_page_of_somebody_else_gets_nothing(string header, string value)
    {
        using var browser = node.Open();
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/session");
        request.Headers.Add(header, value);

        using var response = await browser.Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.MisdirectedRequest, response.StatusCode);
    }

    [Theory]
    [InlineData("/history?subject=nothing", "BAD_INPUT")]
    [InlineData("/history?subject=cluster&minutes=x", "BAD_INPUT")]
    [InlineData("/overview?colour=red", "BAD_INPUT")]
    [InlineData("/nowhere", "NOT_FOUND")]
    public async Task A_bad_question_gets_an_answer_that_says_why(string path, string error)
    {
        using var browser = node.Open();

        var (_, problem) = await browser.SendAsync("GET", path);

        Assert.Equal(error, problem.GetProperty("error").GetString());
        Assert.NotEmpty(problem.GetProperty("message").GetString()!);
    }

    private static double? LastOf(JsonElement histories, int which, string metric) =>
        histories[which].GetProperty("metrics").TryGetProperty(metric, out var values) && values.EnumerateArray().LastOrDefault(static value => value.ValueKind == JsonValueKind.Number) is { ValueKind: JsonValueKind.Number } last
            ? last.GetDouble() : null;
}
