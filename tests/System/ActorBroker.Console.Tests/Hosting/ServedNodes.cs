using System.Net;
using System.Net.Http.Json;
using System.Net.Security;
using System.Text.Json;
using ActorBroker.Start;

namespace ActorBroker.Console.Tests.Hosting;

/// <summary>The program in this process, once or as a cluster, with consoles on free ports.</summary>
public class ServedNodes(int count = 1) : IAsyncLifetime
{
    private readonly DirectoryInfo directory = count == 1 ? Scratch.Create("console-") : Scratch.CreateWithFreeSpace("console-");
    private readonly SortedDictionary<int, (CancellationTokenSource Stop, Task<int> Ended)> nodes = [];
    private readonly int[] clients = FreePorts.Some(count);
    private readonly int[] consoles = FreePorts.Some(count);
    private readonly int[] controllers = FreePorts.Some(count);

    /// <summary>As <c>--set</c> takes them.</summary>
    protected virtual string[] Settings => [];

    protected virtual string Protocol => "PLAINTEXT";

    /// <summary>The addresses of all nodes for clients.</summary>
    public string Bootstrap => string.Join(',', clients.Select(static port => $"127.0.0.1:{port}"));

    public async Task InitializeAsync()
    {
        for (var id = 1; id <= count; id++)
        {
            nodes[id] = Start(id);
        }

        for (var id = 1; id <= count; id++)
        {
            await AwaitReadyAsync(id);
        }
    }

    /// <summary>A browser at the console of a node.</summary>
    /// <param name="tls">How it speaks TLS; null for plain text.</param>
    public Browser Open(int id = 1, SslClientAuthenticationOptions? tls = null) => new(new Uri($"{(tls is null ? "http://127.0.0.1" : "https://localhost")}:{consoles[id - 1]}"), tls);

    /// <summary>Stops a node as SIGTERM does.</summary>
    public async Task StopAsync(int id)
    {
        Assert.True(nodes.Remove(id, out var node));
        await node.Stop.CancelAsync();
        Assert.Equal(0, await node.Ended.WaitAsync(Eventually.Deadline));
        node.Stop.Dispose();
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(nodes.Keys.ToList().Select(StopAsync));
        directory.Delete(recursive: true);
    }

    private (CancellationTokenSource Stop, Task<int> Ended) Start(int id)
    {
        string[] cluster = count == 1 ? [] :
        [
            $"controller.quorum.voters={string.Join(',', controllers.Select(static (port, i) => $"{i + 1}@127.0.0.1:{port}"))}", "actorbroker.cluster.links.listener=127.0.0.1:0",
            "default.replication.factor=3", "offsets.topic.replication.factor=3",
        ];
        string[] settings =
        [
            $"node.id={id}", $"console.listener=127.0.0.1:{consoles[id - 1]}", "offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2", "group.initial.rebalance.delay.ms=0",
            "connection.failed.authentication.delay.ms=0", "log-level=warning", .. cluster, .. Settings,
        ];
        var stop = new CancellationTokenSource();
        string[] arguments = ["--data-dir", Path.Combine(directory.FullName, $"{id}"), "--listener", $"{Protocol}://127.0.0.1:{clients[id - 1]}", .. settings.SelectMany(static setting => new[] { "--set", setting })];
        return (stop, Task.Run(() => StartCommand.RunAsync(arguments, stop.Token)));
    }

    private async Task AwaitReadyAsync(int id)
    {
        // For the nodes that speak TLS, whoever they are: it is only asked whether they are ready.
        var handler = new SocketsHttpHandler { SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = static (_, _, _, _) => true } };
        using var http = new HttpClient(handler) { BaseAddress = new Uri($"{(Settings.Contains("console.tls=true") ? "https" : "http")}://127.0.0.1:{consoles[id - 1]}") };
        await Eventually.Holds(
            async () =>
            {
                if (nodes[id].Ended.IsCompleted)
                {
                    // Awaiting rethrows the exception of a node that ended without an exit code.
                    var exitCode = await nodes[id].Ended;
                    Assert.Fail($"Node {id} exited with code {exitCode} before it was ready. See the console output for the reason.");
                }

                try
                {
                    return (await http.GetAsync("/health/ready")).StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            $"node {id} is ready");
    }
}

/// <summary>Asks a console as its page does: keeps cookies, and shows what only the page knows.</summary>
public sealed class Browser(Uri address, SslClientAuthenticationOptions? tls = null) : IDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { CookieContainer = new CookieContainer(), SslOptions = tls ?? new SslClientAuthenticationOptions() }) { BaseAddress = address };

    /// <summary>With no header but those that a test gives.</summary>
    public HttpClient Http => http;

    public async Task<JsonElement> GetAsync(string path)
    {
        using var response = await http.GetAsync($"/api/v1{path}");
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"GET {path}: {(int)response.StatusCode} {text}");
        return JsonElement.Parse(text);
    }

    /// <summary>The status, and what came with it.</summary>
    public async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(string method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"/api/v1{path}") { Content = body is null ? null : JsonContent.Create(body) };
        if (method != "GET")
        {
            request.Headers.Add("X-CSRF-Token", (await GetAsync("/session")).GetProperty("csrf").GetString());
        }

        using var response = await http.SendAsync(request);
        return (response.StatusCode, JsonElement.Parse(await response.Content.ReadAsStringAsync()));
    }

    public void Dispose() => http.Dispose();
}
