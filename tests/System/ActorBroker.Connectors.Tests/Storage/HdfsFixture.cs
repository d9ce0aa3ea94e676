using System.Text.Json.Nodes;
using ActorBroker.Harness.Servers;

namespace ActorBroker.Connectors.Tests.Storage;

public sealed class HdfsFactAttribute : FactAttribute
{
    public HdfsFactAttribute() => Skip = HdfsFixture.SkipReason;
}

public sealed class HdfsTheoryAttribute : TheoryAttribute
{
    public HdfsTheoryAttribute() => Skip = HdfsFixture.SkipReason;
}

/// <summary>Starts HDFS, and accesses it independently of the connector's client.</summary>
public sealed class HdfsFixture : IAsyncLifetime
{
    private HdfsServer? server;

    public static string? SkipReason => HdfsServer.IsAvailable ? null : "Set CONNECTOR_PEERS to a launcher of HDFS.";

    public HttpClient Http { get; } = new();

    public int Port => server!.Port;

    public async Task InitializeAsync() => server = HdfsServer.IsAvailable ? await HdfsServer.StartAsync() : null;

    public string Url(string path, string operation) =>
        $"http://127.0.0.1:{Port}/webhdfs/v1/{Uri.EscapeDataString(path).Replace("%2F", "/")}"
        + $"?op={operation}&user.name={Environment.UserName}";

    public async Task CreateAsync(string path, HttpContent content)
    {
        using var redirect = await Http.PutAsync(Url(path, "CREATE&noredirect=true"), null);
        using var created = await Http.PutAsync((string?)JsonNode.Parse(await redirect.Content.ReadAsStringAsync())!["Location"], content);
        created.EnsureSuccessStatusCode();
    }

    public async Task<IDictionary<string, byte[]>> ReadAllAsync(string root)
    {
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        var directories = new Stack<string>([root]);
        while (directories.TryPop(out var directory))
        {
            using var response = await Http.GetAsync(Url(directory, "LISTSTATUS"));
            var listing = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
            foreach (var entry in listing["FileStatuses"]?["FileStatus"]!.AsArray() ?? [])
            {
                var path = $"{directory}/{entry!["pathSuffix"]}";
                if ((string?)entry["type"] == "DIRECTORY")
                {
                    directories.Push(path);
                }
                else
                {
                    files[path] = await Http.GetByteArrayAsync(Url(path, "OPEN"));
                }
            }
        }

        return files;
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await (server?.DisposeAsync() ?? default);
    }
}
