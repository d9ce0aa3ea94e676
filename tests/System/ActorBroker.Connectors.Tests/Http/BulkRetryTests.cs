using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Http.Elasticsearch;
using static ActorBroker.Connectors.Tests.Http.SinkSetup;

namespace ActorBroker.Connectors.Tests.Http;

/// <summary>Failures of the Elasticsearch sink that a real server does not produce on demand.</summary>
public sealed class BulkRetryTests : IAsyncLifetime
{
    private RecordingServer server = null!;

    public async Task InitializeAsync() => server = await RecordingServer.StartAsync();

    public async Task DisposeAsync() => await server.DisposeAsync();

    [Fact]
    public async Task A_rejected_item_is_repeated_with_the_later_actions_on_its_document()
    {
        server.Then(200).Then(503).Then(200, Items(429, 200, 200)).Then(200, Items(200, 200));
        await using var sink = Sink("write.method=upsert", "connection.username=a", "connection.password=b");
        await sink.WriteAsync(Record("a", 1), Record("b", 2), Record("a", 3));
        Assert.Equal(["", "123", "123", "13"], server.Bodies.Select(static body => Regex.Replace(body, @"\D", "")));
        Assert.All(server.Requests, static request => Assert.Equal("Basic YTpi", request.Headers["Authorization"]));
    }

    [Theory]
    [InlineData("max.retries", 429)]
    [InlineData("offset 0 of t-0", 403)]
    [InlineData("a result for each document")]
    public async Task Only_malformed_documents_are_skipped(string message, params int[] statuses)
    {
        server.Then(200).Then(200, Items(statuses));
        await using var sink = Sink("max.retries=0", "behavior.on.malformed.documents=ignore", Tolerant);
        Assert.Contains(message, (await Assert.ThrowsAsync<HttpRequestException>(() => sink.WriteAsync(Record("a", 1)))).Message);
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    public async Task Lingering_records_are_sent_when_the_buffer_is_full_and_before_a_commit()
    {
        server.Then(200).Then(200, Items(200, 200)).Then(200, Items(200));
        await using var sink = Sink("linger.ms=3600000", "max.buffered.records=2");
        await sink.WriteAsync(Record("a", 1), Record("b", 2), Record("c", 3));
        Assert.Equal(2, server.Requests.Length);
        await sink.CommitAsync();
        Assert.EndsWith("{\"n\":3}\n", server.Bodies.Last());
    }

    [Fact]
    public async Task Validation_tries_the_next_node_and_reports_wrong_credentials()
    {
        server.Then(503).Then(401);
        await using var connector = Create<ElasticsearchSinkConnector>(
            $"connection.url={server.Url}/a,{server.Url}/b/", "connection.timeout.ms=60000");
        var error = await Assert.ThrowsAsync<PluginSettingsException>(() => connector.ValidateAsync(default));
        Assert.Equal("connection.username", error.Errors[0].Setting);
        Assert.Equal(["/a/", "/b/"], server.Requests.Select(static request => request.Target));
    }

    [Theory]
    [InlineData("connection.url", "elastic.security.protocol=SSL")]
    [InlineData("data.stream.dataset", "data.stream.type=logs")]
    [InlineData("write.method", "data.stream.type=logs", "data.stream.dataset=a", "write.method=upsert")]
    [InlineData("external.version.header", "external.version.header=v", "key.ignore=true")]
    [InlineData("topic.to.external.resource.mapping", "external.resource.usage=INDEX", "topic.to.external.resource.mapping=t:*")]
    public void Rejects_conflicting_settings(string setting, params string[] settings) => Assert.StartsWith(setting, Assert
        .Throws<PluginSettingsException>(() => Create<ElasticsearchSinkConnector>([$"connection.url={server.Url}", .. settings])).Message);

    private static string Items(params int[] statuses) => "{\"items\":[" + string.Join(',', statuses.Select(static status =>
        $$$"""{"index":{"status":{{{status}}}{{{(status == 200 ? "" : ""","error":{"type":"rejected"}""")}}} }}""")) + "]}";

    private static ConnectRecord Record(string key, int value) => new() { Topic = "t", Key = key, Value = Parsed($"{{\"n\":{value}}}") };

    private SinkHarness Sink(params string[] settings) => Run<ElasticsearchSinkConnector>(
        [$"connection.url={server.Url}", "retry.backoff.ms=0", "connection.timeout.ms=60000", .. settings]);
}
