using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;

namespace ActorBroker.Harness.Servers;

/// <summary>Azurite, Microsoft's emulator of Azure Blob Storage, on a free loopback port and without telemetry.</summary>
public sealed class AzuriteServer : IAsyncDisposable
{
    public const string Account = "tests";
    public const string Key = "dGVzdC1zZWNyZXQ=";
    public const string Container = "records";

    private readonly int port = FreePorts.One();
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Process process;

    private AzuriteServer()
    {
        var servers = Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers";
        string[] arguments =
            ["--blobHost", "127.0.0.1", "--blobPort", $"{port}", "--inMemoryPersistence", "--disableTelemetry", "--silent"];
        process = Process.Start(new ProcessStartInfo($"{servers}/azurite/node_modules/.bin/azurite-blob", arguments)
        {
            RedirectStandardOutput = true,
            Environment = { ["AZURITE_ACCOUNTS"] = $"{Account}:{Key}" },
        })!;
        process.BeginOutputReadLine();
    }

    /// <summary>Gets a shared access signature for the whole account.</summary>
    public static string SasToken { get; } = "sp=rwdlc&ss=b&srt=co&se=2999-01-01&sv=2020-02-10&sig=" + Uri.EscapeDataString(
        Convert.ToBase64String(HMACSHA256.HashData(
            Convert.FromBase64String(Key), Encoding.ASCII.GetBytes($"{Account}\nrwdlc\nb\nco\n\n2999-01-01\n\n\n2020-02-10\n"))));

    public string Url => $"http://127.0.0.1:{port}/{Account}";

    private string ContainerUrl => $"{Url}/{Container}?restype=container&{SasToken}";

    public static async Task<AzuriteServer> StartAsync()
    {
        var server = new AzuriteServer();
        try
        {
            await Eventually.Holds(server.TryCreateContainerAsync, "Azurite creates a container");
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the blobs under a directory of the container, by name.</summary>
    public async Task<SortedDictionary<string, byte[]>> ReadAllAsync(string prefix)
    {
        var blobs = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        var listing = XElement.Parse(await http.GetStringAsync($"{ContainerUrl}&comp=list&prefix={Uri.EscapeDataString(prefix + "/")}"));
        foreach (var name in listing.Descendants("Name").Select(static element => element.Value))
        {
            blobs[name] = await http.GetByteArrayAsync($"{Url}/{Container}/{Uri.EscapeDataString(name)}?{SasToken}");
        }

        return blobs;
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        http.Dispose();
    }

    private async Task<bool> TryCreateContainerAsync()
    {
        try
        {
            using var response = await http.PutAsync(ContainerUrl, null);
            return response.EnsureSuccessStatusCode().IsSuccessStatusCode;
        }
        catch (HttpRequestException error) when (error.StatusCode is null)
        {
            return false;
        }
    }
}
