using System.Text;
using System.Text.Json;
using ActorBroker.Testing;

namespace ActorBroker.SchemaRegistry.Tests.Validation;

/// <summary>HTTP calls to one node, and one schema per format for a record with the number <c>n</c>.</summary>
internal sealed class NodeCalls(TestNode node, string? user = null)
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    public static string SchemaOf(string type, string name = "Order") => type switch
    {
        "AVRO" => $$"""{"type":"record","name":"{{name}}","namespace":"shop","fields":[{"name":"n","type":"int"}]}""",
        "PROTOBUF" => $$"""syntax = "proto3"; package shop; message {{name}} { int32 n = 1; } message Other { string s = 1; }""",
        _ => $$"""{"title":"shop.{{name}}","properties":{"n":{"type":"integer"} },"type":"object"}""",
    };

    public async Task<(int Id, Guid Guid)> RegisterAsync(string subject, string schema, string schemaType = "AVRO")
    {
        JsonElement entry = default;
        await Eventually.Holds(
            async () => !(entry = await PostAsync($"registry/subjects/{subject}/versions", new { schema, schemaType }))
                .TryGetProperty("error_code", out var code) || code.GetInt32() is not (503 or > 50000),
            details: () => entry.ToString());
        Assert.True(entry.TryGetProperty("id", out _), entry.ToString());
        return (entry.GetProperty("id").GetInt32(), entry.GetProperty("guid").GetGuid());
    }

    public async Task<JsonElement> GetAsync(string path) => JsonElement.Parse(await SendAsync(HttpMethod.Get, path));

    public async Task<JsonElement> PostAsync(string path, object body, string type = "application/json") =>
        JsonElement.Parse(await SendAsync(HttpMethod.Post, path, body, type));

    public async Task<string> SendAsync(HttpMethod method, string path, object? body = null, string type = "application/json")
    {
        using var request = new HttpRequestMessage(method, new Uri(node.HttpAddress, path));
        request.Content = body is null ? null : new StringContent(body as string ?? JsonSerializer.Serialize(body), Encoding.UTF8, type);
        if (user is not null)
        {
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:secret")));
        }

        using var response = await Http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }
}
