using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Model.Options;

namespace ActorBroker.Monitoring.Tests;

public sealed class MonitoringListenerTests : IDisposable
{
    private static readonly HostPort AnyPort = new("127.0.0.1", 0);

    private readonly HttpClient client = new() { Timeout = Eventually.Deadline };
    private readonly ManualResetEventSlim mayCollect = new(initialState: true);
    private readonly MonitoringListener listener;
    private volatile bool isReady;
    private int collected;

    public MonitoringListenerTests() => listener = MonitoringListener.Start(AnyPort, Collect, () => new NodeHealth(isReady, isReady ? "Serving" : "OpeningLogs"));

    public void Dispose()
    {
        mayCollect.Set();
        listener.Dispose();
        client.Dispose();
    }

    [Fact]
    public async Task Metrics_are_answered_as_Prometheus_wants_them()
    {
        using var answer = await client.GetAsync(AddressOf("/metrics"));

        Assert.Equal("text/plain", answer.Content.Headers.ContentType!.MediaType);
        Assert.Contains(answer.Content.Headers.ContentType.Parameters, static parameter => parameter is { Name: "version", Value: "0.0.4" });
        Assert.Equal("up 1\n", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_node_is_ready_when_it_serves_and_alive_before()
    {
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusOf("/health/ready"));
        Assert.Equal(HttpStatusCode.OK, await StatusOf("/health/live"));

        isReady = true;

        Assert.Equal(HttpStatusCode.OK, await StatusOf("/health/ready"));
    }

    [Fact]
    public async Task Nothing_else_is_there() => Assert.Equal(HttpStatusCode.NotFound, await StatusOf("/"));

    [Fact]
    public async Task A_hundred_scrapers_cost_as_much_as_one()
    {
        mayCollect.Reset();
        var scrapes = Enumerable.Range(0, 100).Select(_ => client.GetStringAsync(AddressOf("/metrics"))).ToList();
        await Eventually.Holds(() => Volatile.Read(ref collected) == 1);
        mayCollect.Set();

        Assert.All(await Task.WhenAll(scrapes), static text => Assert.Equal("up 1\n", text));
        // Those whose connections came late may have had to wait for another one.
        Assert.InRange(collected, 1, 5);
    }

    [Fact]
    public async Task Who_sends_no_end_of_a_request_is_cut_off()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, listener.Port);
        await socket.SendAsync(new byte[64 * 1024]);

        Assert.Equal(0, await ReceiveEndAsync(socket));
    }

    [Theory]
    [InlineData("GET /metrics HTTP/1.0\r\n\r\n", "200 up")]
    [InlineData("\r\nGET /metrics HTTP/1.0\n\n", "200 up")]
    [InlineData("HEAD /metrics HTTP/1.0\r\n\r\n", "200")]
    [InlineData("HEAD /health/ready HTTP/1.0\r\n\r\n", "503")]
    [InlineData("GET http://localhost/metrics?a=b HTTP/1.1\r\nconnection:TE, Close\r\n\r\n", "200 up")]
    [InlineData("HEAD /metrics HTTP/1.1\r\n\r\nGET /metrics HTTP/1.0\r\n\r\n", "200 200 up")]
    [InlineData("POST /metrics HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}GET /metrics HTTP/1.0\r\n\r\n", "405 Only 200 up")]
    [InlineData("GET /metrics HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "200 up")]
    [InlineData("GET /metrics HTTP/1.1\r\nContent-Length: -1\r\n\r\n", "400 The")]
    [InlineData("hello\r\n\r\n", "400 The")]
    public async Task Each_request_gets_one_response_before_the_connection_closes(string requests, string statusesAndFirstWords)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, listener.Port);
        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(requests));

        var text = await new StreamReader(connection.GetStream()).ReadToEndAsync().WaitAsync(Eventually.Deadline);

        var responses = text.Split("HTTP/1.1 ", StringSplitOptions.RemoveEmptyEntries)
            .Select(static response => $"{response[..3]} {response.Split("\r\n\r\n")[1].Split(' ')[0]}".Trim());
        Assert.Equal(statusesAndFirstWords, string.Join(' ', responses));
    }

    [Fact]
    public async Task Requests_follow_each_other_on_a_connection()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, listener.Port);
        var answer = new byte[4096];

        for (var i = 0; i < 2; i++)
        {
            await socket.SendAsync("GET /health/live HTTP/1.1\r\nHost: node\r\n\r\n"u8.ToArray());
            var text = "";
            while (!text.EndsWith("OpeningLogs\n", StringComparison.Ordinal))
            {
                text += Encoding.ASCII.GetString(answer, 0, await socket.ReceiveAsync(answer));
            }

            Assert.StartsWith("HTTP/1.1 200 OK\r\n", text);
        }
    }

    /// <summary>With what was sent unread, the system may end the connection as broken.</summary>
    private static async Task<int> ReceiveEndAsync(Socket socket)
    {
        try
        {
            return await socket.ReceiveAsync(new byte[1]);
        }
        catch (SocketException)
        {
            return 0;
        }
    }

    private byte[] Collect()
    {
        Interlocked.Increment(ref collected);
        mayCollect.Wait(Eventually.Deadline);
        return "up 1\n"u8.ToArray();
    }

    private async Task<HttpStatusCode> StatusOf(string path)
    {
        using var answer = await client.GetAsync(AddressOf(path));
        return answer.StatusCode;
    }

    private Uri AddressOf(string path) => new($"http://127.0.0.1:{listener.Port}{path}");
}
