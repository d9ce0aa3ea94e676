using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Testing;

namespace ActorBroker.SchemaRegistry.Tests.Service;

/// <summary>Calls the registry, on the next running node for each request.</summary>
internal sealed class RegistryScript(TestKafka kafka, string? user = null, string prefix = "")
{
    private static readonly HttpClient Shared = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(3) };

    private int calls;

    /// <summary>Returns a script in a new context, where ids start at 1.</summary>
    public static RegistryScript InContext(TestKafka kafka, string context, string? user = null) =>
        new(kafka, user, $"/contexts/.{context}");

    /// <summary>Returns a request body. Single quotes stand for double quotes.</summary>
    public static string Body(string schema, string more = "") =>
        $"{{'schema':{JsonSerializer.Serialize(schema.Replace('\'', '"'))}{(more == "" ? "" : ",")}{more}}}";

    public static string Record(string name, string fields = "") => $"{{'type':'record','name':'{name}','fields':[{fields}]}}";

    public async Task<HttpResponseMessage> SendAsync(string request, HttpContent? content, string? accept = null)
    {
        var nodes = kafka.Nodes.Where(static node => node.IsRunning).ToList();
        var parts = request.Split(' ');
        var url = new Uri(nodes[Interlocked.Increment(ref calls) % nodes.Count].HttpAddress, $"registry{prefix}{parts[1]}");
        using var message = new HttpRequestMessage(HttpMethod.Parse(parts[0]), url) { Content = content };
        message.Headers.TryAddWithoutValidation("Accept", accept);
        message.Headers.Authorization = user is null
            ? null
            : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:secret")));
        return await Shared.SendAsync(message);
    }

    /// <summary>Asserts that the response has at least the expected fields. A null field must be absent.</summary>
    public async Task<JsonNode> ExpectAsync(string request, string? body, string expected)
    {
        var (status, actual) = await CallAsync(request, body);
        Assert.True(status == 200 && Matches(JsonNode.Parse(expected.Replace('\'', '"')), actual), $"{request}: {status} {actual}");
        return actual;
    }

    public Task<JsonNode> ExpectAsync(string request, string expected) => ExpectAsync(request, null, expected);

    public Task<JsonNode> RegisterAsync(string subject, string body, string expected = "{}") =>
        ExpectAsync($"POST /subjects/{subject}/versions", body, expected);

    /// <returns>The error's message.</returns>
    public async Task<string> FailsAsync(int code, string request, string? body = null)
    {
        var (status, actual) = await CallAsync(request, body);
        Assert.True(status == (code < 1000 ? code : code / 100) && (int)actual["error_code"]! == code, $"{request}: {status} {actual}");
        return (string)actual["message"]!;
    }

    public async Task<(int Status, JsonNode Json)> CallAsync(string request, string? body = null)
    {
        using var response =
            await SendAsync(request, body is null ? null : new StringContent(body.Replace('\'', '"'), null, "application/json"));
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, JsonNode.Parse(text == "" ? "{}" : text)!);
    }

    private static bool Matches(JsonNode? expected, JsonNode? actual) => (expected, actual) switch
    {
        (JsonObject fields, JsonObject all) => fields.All(field => Matches(field.Value, all[field.Key])),
        (JsonArray items, JsonArray all) => items.Count == all.Count && items.Zip(all, Matches).All(static matches => matches),
        _ => JsonNode.DeepEquals(expected, actual),
    };
}
