using System.Net;
using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Testing;

namespace ActorBroker.Sql.Service.Tests.Api;

/// <summary>A client of the REST API that leaves responses as JSON.</summary>
public sealed class SqlHttpClient : HttpClient
{
    /// <param name="login">Basic credentials as <c>user:password</c>.</param>
    public SqlHttpClient(Uri address, string? login = null)
        : base(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 })
    {
        (BaseAddress, Timeout) = (address, Eventually.Deadline);
        DefaultRequestHeaders.Authorization = login is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    public static SqlHttpClient Of(TestKafka kafka, string? login = null) => new(new Uri(kafka.Nodes[0].HttpAddress, "sql/"), login);

    public static void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), actual), $"Expected: {expected}\nActual: {actual?.ToJsonString()}");

    public static async Task<JsonNode> ReadLineAsync(StreamReader lines) =>
        JsonNode.Parse((await lines.ReadLineAsync().WaitAsync(Eventually.Deadline))!)!;

    public static async Task<JsonNode?> ReceiveAsync(WebSocket socket)
    {
        var buffer = new byte[4096];
        var received = await socket.ReceiveAsync(buffer, default).WaitAsync(Eventually.Deadline);
        return received.Count == 0 ? null : JsonNode.Parse(buffer.AsSpan(0, received.Count));
    }

    public async Task<WebSocket> ConnectAsync(string ksql)
    {
        var socket = new ClientWebSocket();
        var request = Uri.EscapeDataString(JsonSerializer.Serialize(new { ksql }));
        await socket.ConnectAsync(new Uri($"ws://{BaseAddress!.Authority}/sql/ws/query?request={request}"), this, default);
        return socket;
    }

    /// <summary>Sends a POST, or a GET if there is no body, and checks the status.</summary>
    public async Task<JsonNode> CallAsync(string path, object? body = null, int status = 200)
    {
        using var response = await (body is null ? GetAsync(path) : this.PostAsJsonAsync(path, body));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{(int)response.StatusCode} {text}");
        return JsonNode.Parse(text)!;
    }

    /// <summary>Executes a script, and returns its last entity.</summary>
    public async Task<JsonNode> RunAsync(string ksql) => (await CallAsync("ksql", new { ksql })).AsArray().LastOrDefault()!;

    public async Task<JsonNode> RejectAsync(string ksql, int code, string message = "", string path = "ksql")
    {
        var error = await CallAsync(path, new { ksql }, code / 100);
        Assert.Equal(code, (int)error["error_code"]!);
        Assert.Contains(message, (string?)error["message"]);
        return error;
    }

    /// <summary>Starts a request, and returns its response as a stream.</summary>
    public async Task<StreamReader> OpenAsync(string path, object body, int version = 1, string accept = "*/*")
    {
        var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = body as HttpContent ?? JsonContent.Create(body),
            Version = version == 1 ? HttpVersion.Version11 : HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "Accept", accept } },
        };
        var response = await SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.True(response.IsSuccessStatusCode, response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync());
        return new StreamReader(await response.Content.ReadAsStreamAsync());
    }

    /// <summary>Returns the lines of a response that ends.</summary>
    public async Task<JsonArray> LinesAsync(string path, object body, int version = 1, string accept = "*/*")
    {
        using var reader = await OpenAsync(path, body, version, accept);
        var text = await reader.ReadToEndAsync().WaitAsync(Eventually.Deadline);
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonNode.Parse(line))];
    }
}
