using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Amqp.Tests.Management;

/// <summary>Calls the management API in a virtual host of its own, whose name needs escaping.</summary>
internal sealed class ManagementUser : IDisposable
{
    private readonly HttpClient http;

    /// <param name="address">The API's base URL. The default is the first node's management listener.</param>
    public ManagementUser(AmqpCluster cluster, string login = "guest:guest", Uri? address = null)
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        if (cluster.Kafka.CertificatePem is { } pem)
        {
            using var trusted = X509Certificate2.CreateFromPem(pem);
            var hash = trusted.GetCertHashString();
            handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate?.GetCertHashString() == hash;
        }

        http = new(handler) { BaseAddress = new Uri(address ?? cluster.Kafka.AmqpManagementAddress, "api/") };
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    public string VirtualHost { get; init; } = AmqpCluster.UniqueName("a/b %2F é");

    public static async Task<ManagementUser> InNewHostAsync(AmqpCluster cluster, int node = 0)
    {
        var user = new ManagementUser(cluster, address: cluster.Kafka.Nodes[node].AmqpManagementAddress);
        await user.ExpectAsync(201, "PUT vhosts/@");
        return user;
    }

    /// <summary>Returns some fields of each item, separated by spaces.</summary>
    public static string[] Rows(JsonNode? items, params string[] fields) =>
        [.. items!.AsArray().Select(item => string.Join(' ', fields.Select(field => $"{item![field]}")))];

    /// <param name="request">A method and a path, in which @ is the virtual host.</param>
    /// <param name="body">JSON in which single quotes are double quotes.</param>
    public async Task<(int Status, string Text)> SendAsync(string request, string? body = null)
    {
        var parts = request.Split(' ', 2);
        using var message =
            new HttpRequestMessage(new(parts[0]), parts[1].Replace("@", Uri.EscapeDataString(VirtualHost), StringComparison.Ordinal));
        message.Content = body is null ? null : new StringContent(body.Replace('\'', '"'), new MediaTypeHeaderValue("application/json"));
        using var response = await http.SendAsync(message);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Returns the last line of the response; an empty object if it has no body.</summary>
    public async Task<JsonNode> ExpectAsync(int status, string request, string? body = null)
    {
        var (found, text) = await SendAsync(request, body);
        Assert.True(found == status, $"{request} returned {found}: {text}");
        return JsonNode.Parse(text is "" ? "{}" : text.TrimEnd().Split('\n')[^1])!;
    }

    public Task<JsonNode> GetAsync(string path) => ExpectAsync(200, $"GET {path}");

    public Task DeclareAsync(string queue, string arguments = "{}") =>
        ExpectAsync(201, $"PUT queues/@/{queue}", $"{{'durable':true,'arguments':{arguments}}}");

    public async Task<bool> PublishAsync(string key, string payload, string exchange = "amq.default", string properties = "{}") =>
        (bool)(await ExpectAsync(200, $"POST exchanges/@/{exchange}/publish",
            $"{{'routing_key':'{key}','payload':'{payload}','properties':{properties}}}"))
        ["routed"]!;

    public Task<JsonNode> ReceiveAsync(string queue, string mode, int count = 100) =>
        ExpectAsync(200, $"POST queues/@/{queue}/get", $"{{'count':{count},'ackmode':'{mode}','encoding':'auto'}}");

    public async Task<string[]> PeekAsync(string queue) => Rows(await GetAsync($"queues/@/{queue}/peek?count=1000"), "payload");

    public Task WaitForReadyAsync(string queue, long count) =>
        Eventually.Holds(async () => (long?)(await GetAsync($"queues/@/{queue}"))["messages_ready"] == count);

    public void Dispose() => http.Dispose();
}
