using System.Net.WebSockets;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace ActorBroker.Sql.Api;

/// <summary>Serves <c>/ws/query</c>, whose parameter <c>request</c> holds the body of a request to <c>/query</c>.</summary>
internal static class SqlWebSocketRoute
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    private static readonly WebSocketMiddleware Upgrades = new(
        static _ => Task.CompletedTask, Options.Create(new WebSocketOptions { KeepAliveInterval = TimeSpan.FromSeconds(30) }),
        NullLoggerFactory.Instance);

    public static async Task ServeAsync(SqlApiSession session)
    {
        var http = session.Request.Http;
        await Upgrades.Invoke(http);
        if (!http.WebSockets.IsWebSocketRequest)
        {
            throw SqlApiErrors.BadRequest("This route needs a WebSocket upgrade. Use POST /query for plain HTTP.");
        }

        using var socket = await http.WebSockets.AcceptWebSocketAsync();
        using var writer = new SqlWebSocketWriter(socket);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(session.Cancellation);
        var closed = WaitForCloseAsync(socket);
        var running = RunAsync(new SqlApiSession(session.Server, session.Request, ended.Token), writer);
        await Task.WhenAny(closed, running);
        await ended.CancelAsync();
        try
        {
            await running;
            await socket.CloseOutputAsync(writer.Outcome.Status, writer.Outcome.Reason, http.RequestAborted);
            await closed.WaitAsync(CloseTimeout, session.Server.Context.Time, http.RequestAborted);
        }
        catch (Exception error) when (error is WebSocketException or TimeoutException)
        {
            http.Abort(); // The client did not complete the closing handshake.
        }
    }

    private static async Task RunAsync(SqlApiSession session, SqlWebSocketWriter writer)
    {
        try
        {
            var text = session.Request.Http.Request.Query["request"].FirstOrDefault() ?? "null";
            var body = JsonSerializer.Deserialize(text, SqlRequestJson.Default.SqlRequestBody)
                ?? throw SqlApiErrors.BadRequest("""The parameter request is missing. Set it to {"ksql": "SELECT …"}.""");
            await SqlQueryRoutes.RunAsync(session, body, writer);
        }
        catch (Exception error) when (SqlApiErrors.Translate(error) is { } problem)
        {
            writer.WriteError(problem);
            await writer.FlushAsync(session.Cancellation);
        }
        catch (OperationCanceledException) when (session.Cancellation.IsCancellationRequested)
        {
            // The close frame reports that the query was interrupted.
        }
    }

    private static async Task WaitForCloseAsync(WebSocket socket)
    {
        Memory<byte> discarded = new byte[256];
        try
        {
            while (socket.State is WebSocketState.Open or WebSocketState.CloseSent)
            {
                await socket.ReceiveAsync(discarded, CancellationToken.None);
            }
        }
        catch (Exception error) when (error is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // A disconnect ends the query just as a close frame does.
        }
    }
}
