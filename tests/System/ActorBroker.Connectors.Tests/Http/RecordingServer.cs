using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace ActorBroker.Connectors.Tests.Http;

internal sealed record RecordedRequest(string Method, string Target, Dictionary<string, string> Headers, string Body);

/// <summary>A loopback HTTP server that records requests and gives scripted responses.</summary>
internal sealed class RecordingServer(WebApplication app) : IAsyncDisposable
{
    private readonly ConcurrentQueue<RecordedRequest> requests = new();
    private readonly ConcurrentQueue<(int Status, string Body, string? Header)> script = new();

    public string Url => app.Urls.Single();

    public RecordedRequest[] Requests => [.. requests];

    public IEnumerable<string> Bodies => requests.Select(static request => request.Body);

    /// <summary>Handles the requests after the end of the script.</summary>
    public Func<RecordedRequest, HttpResponse, Task> Respond { get; set; } = static (_, _) => Task.CompletedTask;

    public static async Task<RecordingServer> StartAsync(Action<ListenOptions>? configure = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener => configure?.Invoke(listener)));
        var app = builder.Build();
        var server = new RecordingServer(app);
        app.Run(server.HandleAsync);
        await app.StartAsync();
        return server;
    }

    public RecordingServer Then(int status, string body = "", string? header = null)
    {
        script.Enqueue((status, body, header));
        return this;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private async Task HandleAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body);
        var request = new RecordedRequest(
            http.Request.Method, http.Features.Get<IHttpRequestFeature>()!.RawTarget,
            http.Request.Headers.ToDictionary(static one => one.Key, static one => $"{one.Value}"), await reader.ReadToEndAsync());
        requests.Enqueue(request);
        if (!script.TryDequeue(out var next))
        {
            await Respond(request, http.Response);
            return;
        }

        http.Response.StatusCode = next.Status;
        if (next.Header?.Split(": ") is [var name, var value])
        {
            http.Response.Headers[name] = value;
        }

        await http.Response.WriteAsync(next.Body);
    }
}
