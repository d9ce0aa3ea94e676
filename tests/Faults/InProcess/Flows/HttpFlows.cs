using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using ActorBroker.FaultHarness;

namespace ActorBroker.Guarantees.Flows;

internal sealed class RestProducerFlow() : Flow("rest_producer", "REST producer", FlowRoles.Writer, "rest")
{
    protected override Task WriteAsync(string body, CancellationToken cancellation) =>
        Site.CallAsync("POST", $"/rest/topics/{Name}/records", body, cancellation);
}

internal sealed class ConsoleFlow() : Flow("console", "Console", FlowRoles.Writer, "console")
{
    protected override async Task WriteAsync(string body, CancellationToken cancellation)
    {
        var token = (string?)(await Site.CallAsync("GET", "/api/v1/session", null, cancellation))!["csrf"];
        await Site.CallAsync(
            "POST", $"/api/v1/topics/{Name}/messages", new { value = body }, cancellation, call => call.Headers.Add("X-CSRF-Token", token));
    }
}

/// <summary>An instance of the v2 API, which commits after each response.</summary>
internal sealed class RestConsumerFlow() : Flow("rest_consumer", "REST consumer", FlowRoles.Reader, "rest")
{
    private string? subscribed;

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        // An instance whose subscription times out must be deleted too, or it keeps the partition until it expires.
        var instance = await UseAsync(() => CreateInstanceAsync(cancellation), route => CallAsync("DELETE", route, null, default));
        if (subscribed != instance)
        {
            await CallAsync("POST", $"{instance}/subscription", new { topics = new[] { Name } }, cancellation);
            subscribed = instance;
        }

        Recorder.Receive($"{await CallAsync("GET", $"{instance}/records?timeout=100", null, cancellation)}");
        await CallAsync("POST", $"{instance}/offsets", null, cancellation);
    }

    private async Task<string> CreateInstanceAsync(CancellationToken cancellation)
    {
        var settings = new JsonObject { ["format"] = "text", ["auto.offset.reset"] = "earliest", ["auto.commit.enable"] = "false" };
        return (string)(await CallAsync("POST", $"/rest/consumers/{Name}", settings, cancellation))!["base_uri"]!;
    }

    private Task<JsonNode?> CallAsync(string method, string path, object? body, CancellationToken cancellation) =>
        Site.CallAsync(method, path, body, cancellation, request =>
        {
            request.Content?.Headers.ContentType = new("application/vnd.kafka.v2+json");
            request.Headers.Accept.Add(new(method == "GET" ? "application/vnd.kafka.text.v2+json" : "application/vnd.kafka.v2+json"));
        });
}

/// <summary>Reconnects with the id of the last event, as a browser does.</summary>
internal sealed class RestTailFlow() : Flow("rest_tail", "REST tail", FlowRoles.Reader, "rest")
{
    private volatile string? lastId;
    private Task following = Task.CompletedTask;

    protected override Promise Promise => OnceInOrder;

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        await UseAsync(ConnectAsync, stop => Task.WhenAll(stop.CancelAsync(), following));
        await (following.IsCompleted ? following : Task.CompletedTask);
    }

    private Task<CancellationTokenSource> ConnectAsync()
    {
        var stop = new CancellationTokenSource();
        following = FollowAsync(stop.Token);
        return Task.FromResult(stop);
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{Site.Entry.HttpAddress}rest/topics/{Name}/tail?offset=earliest");
        if (lastId is not null)
        {
            request.Headers.Add("Last-Event-ID", lastId);
        }

        using var response = await Site.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        if (response.StatusCode is >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError)
        {
            throw new ReaderStoppedException(await response.Content.ReadAsStringAsync(stop));
        }

        await foreach (var item in SseParser.Create(await response.Content.ReadAsStreamAsync(stop)).EnumerateAsync(stop))
        {
            Recorder.Receive(item.EventType == "error" ? throw new ReaderStoppedException(item.Data) : item.Data);
            lastId = item.EventId ?? lastId;
        }

        throw new IOException($"The tail ended with status {response.StatusCode}.");
    }
}

/// <summary>Registers a subject for each message.</summary>
internal sealed class RegistryFlow() : Flow("_schemas", "Schema registry", FlowRoles.Store, "registry")
{
    protected override Promise Promise => Promise.ExactlyOnce;

    protected override Task WriteAsync(string body, CancellationToken cancellation) =>
        Site.CallAsync("POST", $"/registry/subjects/{Recorder.IdsIn(body).Single()}/versions", new { schema = "\"string\"" }, cancellation);

    protected override async Task ReadAsync(CancellationToken cancellation) =>
        Recorder.ReceiveAll($"{await Site.CallAsync("GET", "/registry/subjects", null, cancellation)}");

    protected override async Task<long?> CountAsync(CancellationToken cancellation) =>
        (await Site.CallAsync("GET", "/registry/subjects", null, cancellation))!.AsArray().Count;
}
