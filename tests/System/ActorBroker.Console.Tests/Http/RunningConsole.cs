using System.Diagnostics;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.Tests.Http;

/// <summary>The program with its console, in a process of its own, for all tests that share it.</summary>
public sealed class RunningConsole : IAsyncLifetime
{
    private readonly DirectoryInfo directory = Scratch.Create("console-");
    private readonly StringBuilder log = new();
    private readonly HttpClient http = new() { Timeout = Eventually.Deadline };
    private Process? process;
    private int last;

    public string Bootstrap { get; } = $"127.0.0.1:{FreePorts.One()}";

    public Uri Address { get; } = new($"http://127.0.0.1:{FreePorts.One()}");

    public long ResidentBytes
    {
        get
        {
            process!.Refresh();
            return process.WorkingSet64;
        }
    }

    public async Task InitializeAsync()
    {
        string[] arguments =
        [
            "start", "--data-dir", directory.FullName, "--listener", $"PLAINTEXT://{Bootstrap}", "--set", $"console.listener={Address.Authority}", "--set", "group.initial.rebalance.delay.ms=0",
            "--set", "offsets.topic.num.partitions=2", "--set", "transaction.state.log.num.partitions=2", "--set", "message.max.bytes=120000000", "--set", "console.masking=[\"masked*:value.card.number\"]",
        ];
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "actorbroker")) { RedirectStandardOutput = true, RedirectStandardError = true };
        Array.ForEach(arguments, start.ArgumentList.Add);
        process = Process.Start(start)!;
        process.OutputDataReceived += Note;
        process.ErrorDataReceived += Note;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        await Eventually.Holds(IsReadyAsync, details: () => $"{log}");
        http.DefaultRequestHeaders.Add("X-CSRF-Token", (await GetAsync("/session"))["csrf"]!.GetValue<string>());
    }

    public async Task DisposeAsync()
    {
        process!.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        http.Dispose();
        directory.Delete(recursive: true);
    }

    public string NewName(string what) => $"{what}-{Interlocked.Increment(ref last)}";

    public async Task<string> NewTopicAsync(int partitions = 1, string name = "topic")
    {
        var topic = NewName(name);
        await SendAsync("POST", "/topics", new { name = topic, partitions });
        return topic;
    }

    public KafkaProducer Producer() => new(new ProducerOptions { BootstrapServers = Bootstrap, MaxRequestBytes = 120_000_000, BufferMemoryBytes = 240_000_000 });

    /// <exception cref="InvalidOperationException">The answer is a problem.</exception>
    public Task<JsonNode> GetAsync(string path) => SendAsync("GET", path, null);

    /// <exception cref="InvalidOperationException">The answer is a problem.</exception>
    public async Task<JsonNode> SendAsync(string method, string path, object? body)
    {
        var (status, answer) = await TryAsync(method, path, body);
        return status == 200 ? answer : throw new InvalidOperationException($"{method} {path}: {status} {answer}");
    }

    public async Task<(int Status, JsonNode Answer)> TryAsync(string method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), Api(path)) { Content = body is null ? null : body as HttpContent ?? JsonContent.Create(body, body.GetType(), options: JsonSerializerOptions.Web) };
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    /// <summary>The response as it comes.</summary>
    public Task<HttpResponseMessage> OpenAsync(string path, CancellationToken cancellation = default) => http.GetAsync(Api(path), HttpCompletionOption.ResponseHeadersRead, cancellation);

    private Uri Api(string path) => new(Address, "/api/v1" + path);

    private void Note(object sender, DataReceivedEventArgs line)
    {
        lock (log)
        {
            log.AppendLine(line.Data);
        }
    }

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(Address, "/health/ready"));
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}

[CollectionDefinition(Name)]
public sealed class ConsoleCollection : ICollectionFixture<RunningConsole>
{
    public const string Name = "console";
}
