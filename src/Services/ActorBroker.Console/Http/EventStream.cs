using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.WebConsole.Http;

/// <summary>Server-sent events to one page. One writer at a time.</summary>
internal sealed class EventStream(ConsoleRequest request, CancellationToken ended)
{
    /// <summary>Cancelled when the page disconnects, the session ends or the console stops.</summary>
    public CancellationToken Ended => ended;

    /// <summary>Returns when the page has room for more, so that a slow one slows down who sends.</summary>
    public async Task SendAsync<T>(string name, T value, JsonTypeInfo<T> type)
    {
        byte[] text = [.. Encoding.UTF8.GetBytes($"event: {name}\ndata: "), .. JsonSerializer.SerializeToUtf8Bytes(value, type), .. "\n\n"u8];
        var body = request.Http.Response.Body;
        await body.WriteAsync(text, ended).ConfigureAwait(false);
        await body.FlushAsync(ended).ConfigureAwait(false);
    }

    internal static async Task ServeAsync(ConsoleRequest request, Func<ConsoleRequest, EventStream, Task> handle)
    {
        using var hosted = request.Hosted.CreateStreamCancellation();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(hosted.Token, request.User.Ended);
        var response = request.Http.Response;
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-store";
        try
        {
            await handle(request, new EventStream(request, ended.Token)).ConfigureAwait(false);
        }
        catch (Exception error) when (ended.IsCancellationRequested
            && error is OperationCanceledException or ObjectDisposedException or Client.KafkaException)
        {
            // The page is gone, the console stops, or the session has expired and closed its client during a request.
        }
    }
}
