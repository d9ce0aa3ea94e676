using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;

namespace ActorBroker.Harness.Servers;

/// <summary>SeaweedFS with its S3 gateway, on free loopback ports.</summary>
public sealed class S3Server : IAsyncDisposable
{
    public const string AccessKey = "test";
    public const string SecretKey = "test-secret";
    public const string Region = "us-east-1";

    /// <summary>The bucket that all tests share, each under a separate prefix. Every further bucket would allocate volumes.</summary>
    public const string Bucket = "records";

    private readonly DirectoryInfo directory = Scratch.Create("s3-");
    private readonly int[] ports = FreePorts.Some(8);
    private readonly ConcurrentQueue<string> log = new();
    private readonly HttpClient filer = new(new SocketsHttpHandler { UseProxy = false });
    private Process? process;

    private S3Server()
    {
        filer.BaseAddress = new Uri($"http://127.0.0.1:{ports[5]}/buckets/{Bucket}/");
        filer.DefaultRequestHeaders.Accept.ParseAdd("application/json");
    }

    public string Url => $"http://127.0.0.1:{ports[0]}";

    /// <summary>The settings that point an S3 sink at <see cref="Bucket"/>.</summary>
    public Dictionary<string, string> SinkSettings => new()
    {
        ["store.url"] = Url,
        ["s3.region"] = Region,
        ["s3.bucket.name"] = Bucket,
        ["aws.access.key.id"] = AccessKey,
        ["aws.secret.access.key"] = SecretKey,
    };

    public static async Task<S3Server> StartAsync()
    {
        var server = new S3Server();
        try
        {
            await server.RestartAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the server if it is running, and starts it on the same ports and data.</summary>
    public async Task RestartAsync()
    {
        await KillAsync();
        var servers = Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers";
        string[] arguments =
        [
            "server", $"-dir={directory.FullName}", "-ip=127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=1024",
            "-volume.max=100", "-volume.minFreeSpace=0", "-s3", $"-s3.port={ports[0]}", $"-master.port={ports[1]}",
            $"-master.port.grpc={ports[2]}", $"-volume.port={ports[3]}", $"-volume.port.grpc={ports[4]}", $"-filer.port={ports[5]}",
            $"-filer.port.grpc={ports[6]}", $"-s3.port.grpc={ports[7]}", "-s3.port.iceberg=0",
        ];
        process = Process.Start(new ProcessStartInfo(Path.Combine(servers, "seaweedfs", "bin", "weed"), arguments)
        {
            WorkingDirectory = directory.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["AWS_ACCESS_KEY_ID"] = AccessKey, ["AWS_SECRET_ACCESS_KEY"] = SecretKey },
        })!;
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data ?? "");
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
        await Eventually.Holds(IsReadyAsync, "SeaweedFS accepts writes", () => string.Join('\n', log.TakeLast(20)));
    }

    public async Task KillAsync()
    {
        using var running = Interlocked.Exchange(ref process, null);
        if (running is not null)
        {
            running.Kill();
            await running.WaitForExitAsync();
        }
    }

    /// <summary>Returns the objects under a directory of the bucket, by key. Reads through the filer, so it needs no S3 client.</summary>
    public async Task<SortedDictionary<string, byte[]>> ReadAllAsync(string prefix)
    {
        var objects = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        var folders = new Stack<string>([prefix.TrimEnd('/')]);
        while (folders.TryPop(out var folder))
        {
            using var response = await filer.GetAsync(Escape(folder) + "/?limit=1000000");
            if (response.StatusCode == System.Net.HttpStatusCode.NotFound)
            {
                continue;
            }

            var listing = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
            foreach (var entry in listing.GetProperty("Entries").Deserialize<JsonElement[]>() ?? [])
            {
                var key = entry.GetProperty("FullPath").GetString()![filer.BaseAddress!.AbsolutePath.Length..];
                var isDirectory = entry.GetProperty("Mode").GetUInt32() >> 31 == 1;
                if (isDirectory)
                {
                    folders.Push(key);
                }
                else
                {
                    objects[key] = await filer.GetByteArrayAsync(Escape(key));
                }
            }
        }

        return objects;
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        filer.Dispose();
        directory.Delete(recursive: true);
    }

    private static string Escape(string key) => string.Join('/', key.Split('/').Select(Uri.EscapeDataString));

    private async Task<bool> IsReadyAsync()
    {
        await Task.Delay(100);
        try
        {
            using var gateway = await filer.GetAsync(Url + "/status");
            using var written = await filer.PutAsync("ready", new StringContent("ready"));
            return gateway.IsSuccessStatusCode && written.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
