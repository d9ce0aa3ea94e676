using System.Collections.Concurrent;
using System.Net;
using Azure.Messaging.EventGrid;
using Azure.Messaging.EventGrid.SystemEvents;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Azure.Tests.EventGrid;

internal sealed record Delivery(string Target, Dictionary<string, string> Headers, string Body, DateTimeOffset Time)
{
    public string Id =>
        Body is ['[', ..] ? EventGridEvent.ParseMany(new(Body))[0].Id : global::Azure.Messaging.CloudEvent.Parse(new(Body))!.Id;
}

/// <summary>A receiver that answers both handshakes as Azure's samples do, and records what it gets.</summary>
internal sealed class TestWebhook(TimeProvider time) : IAsyncDisposable
{
    private WebApplication? server;

    public int Port => field = field == 0 ? Testing.LoopbackPorts.Take(this) : field;

    public string Url => $"http://127.0.0.1:{Port}/hook";

    public ConcurrentQueue<Delivery> Deliveries { get; } = [];

    public ConcurrentQueue<Delivery> Handshakes { get; } = [];

    public bool Consents { get; set; } = true;

    public Func<Delivery, HttpContext, Task> Respond { get; set; } = static (_, _) => Task.CompletedTask;

    public static async Task<TestWebhook> StartAsync(TimeProvider time, Func<Delivery, int>? status = null)
    {
        var webhook = new TestWebhook(time)
        {
            Respond = (delivery, http) => Task.FromResult(http.Response.StatusCode = status?.Invoke(delivery) ?? 200),
        };
        await webhook.StartAsync();
        return webhook;
    }

    public Task StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(IPAddress.Loopback, Port));
        server = builder.Build();
        server.Run(HandleAsync);
        return server.StartAsync();
    }

    public async Task<Delivery[]> WaitAsync(int count)
    {
        await Eventually.Holds(() => Deliveries.Count >= count, details: () => $"{Deliveries.Count} of {count} deliveries");
        return [.. Deliveries];
    }

    public ValueTask DisposeAsync() => server?.DisposeAsync() ?? default;

    private async Task HandleAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body);
        var headers = http.Request.Headers.ToDictionary(static one => one.Key, static one =>
            $"{one.Value}", StringComparer.OrdinalIgnoreCase);
        var delivery = new Delivery(http.Request.Path + http.Request.QueryString, headers, await reader.ReadToEndAsync(), time.GetUtcNow());
        var isHandshake = headers.GetValueOrDefault("aeg-event-type") != "Notification";
        (isHandshake ? Handshakes : Deliveries).Enqueue(delivery);
        if (!isHandshake)
        {
            await Respond(delivery, http);
        }
        else if (Consents && http.Request.Method == "OPTIONS")
        {
            http.Response.Headers["WebHook-Allowed-Origin"] = "eventgrid.azure.net";
        }
        else if (Consents && EventGridEvent.ParseMany(new(delivery.Body))[0].TryGetSystemEventData(out var data))
        {
            await http.Response.WriteAsJsonAsync(new { ValidationResponse = ((SubscriptionValidationEventData)data).ValidationCode });
        }
    }
}
