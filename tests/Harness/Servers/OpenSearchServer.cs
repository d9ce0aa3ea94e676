using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>A single OpenSearch node on free loopback ports, without TLS or authentication.</summary>
public sealed class OpenSearchServer : IAsyncDisposable
{
    public const int MaxRequestBytes = 1 << 20;

    /// <summary>Copies only the HTTP and script modules, to start faster. OpenSearch refuses to run as root.</summary>
    private const string Script = """
        set -e
        mkdir modules plugins logs tmp
        cp -rL "$0"/{agent,bin,config,lib} .
        cp -rL "$0"/modules/{transport-netty4,lang-painless} modules
        sed -i '/G1\|Xlog/d' config/jvm.options
        [[ $EUID == 0 ]] || exec bin/opensearch "$@"
        chown -R nobody .
        exec setpriv --reuid=nobody --regid=nogroup --clear-groups bin/opensearch "$@"
        """;

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("opensearch-");
    private readonly int[] ports = FreePorts.Some(2);
    private readonly ConcurrentQueue<string?> log = new();
    private Process? process;

    public string Url => $"http://127.0.0.1:{ports[0]}";

    public async Task StartAsync()
    {
        var package = $"{Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers"}/opensearch";
        string[] arguments =
        [
            "-c", Script, $"{package}/libexec/opensearch", "-Ediscovery.type=single-node", "-Enetwork.host=127.0.0.1",
            $"-Ehttp.port={ports[0]}", $"-Etransport.port={ports[1]}", $"-Ehttp.max_content_length={MaxRequestBytes}b",
            "-Ecluster.routing.allocation.disk.threshold_enabled=false",
        ];
        process = Process.Start(new ProcessStartInfo("bash", arguments)
        {
            WorkingDirectory = directory.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["OPENSEARCH_JAVA_HOME"] = $"{package}/lib/jvm",
                ["OPENSEARCH_JAVA_OPTS"] = "-Xms384m -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-AlwaysPreTouch",
                ["OPENSEARCH_TMPDIR"] = $"{directory.FullName}/tmp",
                ["TMPDIR"] = $"{directory.FullName}/tmp",
            },
        })!;
        process.OutputDataReceived += (_, line) => log.Enqueue(line.Data);
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        for (var waited = Stopwatch.StartNew(); !await IsReadyAsync(http); await Task.Delay(250))
        {
            if (process.HasExited || waited.Elapsed.TotalMinutes > 6)
            {
                throw new InvalidOperationException($"OpenSearch did not start:\n{string.Join('\n', log.TakeLast(30))}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var running = process;
        running?.Kill(entireProcessTree: true);
        await (running?.WaitForExitAsync() ?? Task.CompletedTask);
        directory.Delete(recursive: true);
    }

    private async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using var response = await http.GetAsync($"{Url}/_cluster/health?wait_for_status=yellow");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
