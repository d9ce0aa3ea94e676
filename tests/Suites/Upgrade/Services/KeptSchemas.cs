namespace ActorBroker.Upgrade.Services;

/// <summary>A subject of the schema registry, which gets a version in each round.</summary>
internal sealed class KeptSchemas(ServiceClient client) : IKeptService
{
    private const string Subject = "orders-value";
    private const string Compatibility = "FULL_TRANSITIVE";

    public string Name => "registry";

    public Task CreateAsync() => client.SendAsync(HttpMethod.Put, $"/registry/config/{Subject}", new { compatibility = Compatibility });

    public Task WriteAsync(int round) =>
        client.SendAsync(HttpMethod.Post, $"/registry/subjects/{Subject}/versions", new { schema = SchemaOf(round) });

    public async Task<IEnumerable<string>> ReadAsync()
    {
        List<string> lines = [$"compatibility {(await client.GetAsync($"/registry/config/{Subject}"))["compatibilityLevel"]}"];
        foreach (var version in (await client.GetAsync($"/registry/subjects/{Subject}/versions")).AsArray())
        {
            var registered = await client.GetAsync($"/registry/subjects/{Subject}/versions/{version}");
            lines.Add($"version {version} has id {registered["id"]}: {registered["schema"]}");
        }

        return lines;
    }

    public IEnumerable<string> Expect(int rounds) =>
    [
        $"compatibility {Compatibility}",
        .. Enumerable.Range(1, rounds).Select(static version => $"version {version} has id {version}: {SchemaOf(version)}"),
    ];

    private static string SchemaOf(int version)
    {
        var fields = Enumerable.Range(1, version).Select(static number => $$"""{"name":"field{{number}}","type":"int","default":0}""");
        return $$"""{"type":"record","name":"Order","fields":[{{string.Join(',', fields)}}]}""";
    }
}
