using System.Net;
using System.Runtime.InteropServices;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace ActorBroker.Benchmarks;

/// <summary>The floor of benchmarks/services/event-grid: it posts each published event to a webhook, and stores nothing.</summary>
internal static class EventRelay
{
    public static int Run(int port, Uri webhook)
    {
        using var client = new HttpMessageInvoker(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 64 });
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(IPAddress.Loopback, port));
        using var server = builder.Build();
        server.Run(async http =>
        {
            using var batch = await JsonDocument.ParseAsync(http.Request.Body);
            foreach (var one in batch.RootElement.EnumerateArray())
            {
                _ = PostAsync([(byte)'[', .. JsonMarshal.GetRawUtf8Value(one), (byte)']']);
            }
        });
        server.Run();
        return 0;

        async Task PostAsync(byte[] body)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, webhook)
            {
                Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json", "utf-8") } },
                Headers =
                {
                    { "aeg-event-type", "Notification" }, { "aeg-subscription-name", "BENCHMARK" }, { "aeg-delivery-count", "0" },
                    { "aeg-data-version", "1" }, { "aeg-metadata-version", "1" },
                },
            };
            using var response = await client.SendAsync(request, CancellationToken.None);
        }
    }
}
