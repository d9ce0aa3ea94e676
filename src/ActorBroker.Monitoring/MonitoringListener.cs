using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Network;

namespace ActorBroker.Monitoring;

/// <summary>Whether the node can be given work, and what it does.</summary>
public readonly record struct NodeHealth(bool IsReady, string Text);

/// <summary>
/// Answers HTTP GET for <c>/metrics</c>, <c>/health/live</c> and <c>/health/ready</c>. It knows of HTTP what scrapers and probes use: a request without a body after the other on a connection.
/// Everything is bounded: connections, the size of a request, and the time that either side may take.
/// </summary>
public sealed class MonitoringListener : IDisposable
{
    /// <summary>Further connections are closed at once.</summary>
    internal const int MostConnections = 256;

    private const int MostRequestBytes = 8 * 1024;
    private const int Backlog = 128;
    private const string Plain = "text/plain; charset=utf-8";
    private const string Prometheus = "text/plain; version=0.0.4; charset=utf-8";

    private static readonly TimeSpan ScrapeLifetime = TimeSpan.FromSeconds(1);

    /// <summary>Scrapers keep their connection from one scrape to the next.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(10);

    private readonly Socket listener;
    private readonly SharedScrape scrape;
    private readonly Func<NodeHealth> health;
    private readonly CancellationTokenSource stopping = new();
    private int connections;

    private MonitoringListener(Socket listener, Func<byte[]> collect, Func<NodeHealth> health)
    {
        this.listener = listener;
        this.health = health;
        scrape = new SharedScrape(collect, ScrapeLifetime);
        Port = ((IPEndPoint)listener.LocalEndPoint!).Port;
    }

    public int Port { get; }

    /// <param name="collect">Writes the metrics.</param>
    /// <exception cref="SocketException">The address is taken, or not one of this machine.</exception>
    public static MonitoringListener Start(HostPort address, Func<byte[]> collect, Func<NodeHealth> health)
    {
        var started = new MonitoringListener(ListeningSocket.Open(address, Backlog), collect, health);
        _ = Task.Run(started.AcceptAsync);
        return started;
    }

    public void Dispose()
    {
        stopping.Cancel();
        listener.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                var socket = await listener.AcceptAsync(stopping.Token).ConfigureAwait(false);
                if (Interlocked.Increment(ref connections) > MostConnections
                    || DescriptorBudget.Reaches(socket.SafeHandle, DescriptorBudget.Current.MonitoringCeiling))
                {
                    Interlocked.Decrement(ref connections);
                    socket.Dispose();
                    continue;
                }

                _ = ServeAsync(socket);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // Out of file descriptors, for example: the same would happen at once again.
                await Task.Delay(TimeSpan.FromSeconds(1)).ConfigureAwait(false);
            }
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        using (socket)
        {
            try
            {
                socket.NoDelay = true;
                var request = new byte[MostRequestBytes];
                while (await ReadAsync(socket, request).ConfigureAwait(false) is { } head)
                {
                    var close = head.Contains("\nConnection: close", StringComparison.OrdinalIgnoreCase);
                    await SendAsync(socket, await AnswerAsync(head).ConfigureAwait(false), close).ConfigureAwait(false);
                    if (close)
                    {
                        break;
                    }
                }
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                // Who asked is gone, or takes too long.
            }
            finally
            {
                Interlocked.Decrement(ref connections);
            }
        }
    }

    /// <returns>The request up to the end of its headers; null when there is none, or it is too long.</returns>
    private async Task<string?> ReadAsync(Socket socket, byte[] request)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        timeout.CancelAfter(IdleTimeout);
        for (var length = 0; length < request.Length;)
        {
            var received = await socket.ReceiveAsync(request.AsMemory(length), timeout.Token).ConfigureAwait(false);
            if (received == 0)
            {
                return null;
            }

            length += received;
            if (request.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
            {
                return Encoding.Latin1.GetString(request, 0, length);
            }
        }

        return null;
    }

    private async Task<Answer> AnswerAsync(string head)
    {
        var line = head.AsSpan(0, head.IndexOf('\r', StringComparison.Ordinal)).ToString().Split(' ');
        if (line is not [var method, var target, ..] || method != "GET")
        {
            return new Answer("405 Method Not Allowed", Plain, "only GET is answered\n"u8.ToArray());
        }

        switch (target.Split('?')[0])
        {
            case "/metrics":
                return new Answer("200 OK", Prometheus, await scrape.GetAsync().ConfigureAwait(false));
            case "/health/live":
                return new Answer("200 OK", Plain, Encoding.UTF8.GetBytes($"{health().Text}\n"));
            case "/health/ready":
                var now = health();
                return new Answer(now.IsReady ? "200 OK" : "503 Service Unavailable", Plain, Encoding.UTF8.GetBytes($"{now.Text}\n"));
            default:
                return new Answer("404 Not Found", Plain, "there are /metrics, /health/live and /health/ready\n"u8.ToArray());
        }
    }

    private async Task SendAsync(Socket socket, Answer answer, bool close)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        timeout.CancelAfter(SendTimeout);
        var head = string.Create(CultureInfo.InvariantCulture, $"HTTP/1.1 {answer.Status}\r\nContent-Type: {answer.Type}\r\nContent-Length: {answer.Body.Length}\r\n{(close ? "Connection: close\r\n" : "")}\r\n");
        await SendAllAsync(socket, Encoding.Latin1.GetBytes(head), timeout.Token).ConfigureAwait(false);
        await SendAllAsync(socket, answer.Body, timeout.Token).ConfigureAwait(false);
    }

    private static async Task SendAllAsync(Socket socket, ReadOnlyMemory<byte> bytes, CancellationToken timeout)
    {
        while (!bytes.IsEmpty)
        {
            bytes = bytes[await socket.SendAsync(bytes, timeout).ConfigureAwait(false)..];
        }
    }

    private readonly record struct Answer(string Status, string Type, byte[] Body);
}
