using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Rest.Tests;

public sealed record RestReply(int Status, string Text)
{
    public JsonNode Json => Status is >= 200 and < 300 ? JsonNode.Parse(Text)! : throw new HttpRequestException($"{Status} {Text}");

    public JsonNode[] Records => [.. (Json as JsonArray ?? Json["records"]!.AsArray()).Select(static record => record!)];

    public string[] Values => [.. Records.Select(static record => $"{record["value"]}")];

    public void AssertError(int code, string message = "")
    {
        Assert.Contains($"\"error_code\":{code},", Text);
        Assert.Contains(message, Text);
        Assert.Equal(code < 1000 ? code : code / 100, Status);
    }
}

/// <summary>Sends each request to the next node, as a load balancer does.</summary>
public sealed class RestClient(Uri[] nodes, string? certificatePem = null, string? login = null) : IDisposable
{
    public const string Ndjson = "Content-Type: application/x-ndjson";

    private readonly HttpClient http = new(CreateHandler(certificatePem));
    private int requests;

    private AuthenticationHeaderValue? Authorization =>
        login is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));

    public Task<RestReply> GetAsync(string path, params string[] headers) => SendAsync("GET", path, null, headers);

    public Task<RestReply> PostAsync(string path, string body = "", params string[] headers) =>
        SendAsync("POST", path, Encoding.UTF8.GetBytes(body), headers);

    public Task<RestReply> SettleAsync(string path, params JsonNode[] records) =>
        PostAsync(path, $$"""{"receipts":[{{string.Join(',', records.Select(static record => record["receipt"]!.ToJsonString()))}}]}""");

    public async Task<RestReply> SendAsync(string method, string path, byte[]? body = null, params string[] headers)
    {
        using var response = await OpenAsync(method, path, body, headers);
        return new RestReply((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<HttpResponseMessage> OpenAsync(string method, string path, byte[]? body, params string[] headers)
    {
        var node = nodes[Interlocked.Increment(ref requests) % nodes.Length];
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), new Uri(new Uri(node, "/rest/"), path));
        request.Content = body is null ? null : new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } };
        request.Headers.Authorization = Authorization;
        foreach (var header in headers.Select(static header => header.Split(": ", 2)))
        {
            if (!request.Headers.TryAddWithoutValidation(header[0], header[1]))
            {
                request.Content!.Headers.Remove(header[0]);
                request.Content.Headers.Add(header[0], header[1]);
            }
        }

        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Sends a GET to every node over HTTP/2, with a body and no Content-Length.</summary>
    public Task<string[]> GetOverHttp2Async(string path, object body) => Task.WhenAll(nodes.Select(async node =>
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(node, $"/rest/{path}"))
        {
            Version = new(2, 0),
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Authorization = Authorization },
            Content = JsonContent.Create(body),
        };
        using var response = await http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }));

    public void Dispose() => http.Dispose();

    private static SocketsHttpHandler CreateHandler(string? pem)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 };
        handler.SslOptions.CertificateChainPolicy = pem is null ? null : new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(pem) },
        };
        return handler;
    }
}
