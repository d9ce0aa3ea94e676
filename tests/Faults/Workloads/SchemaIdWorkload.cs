using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Clients that register schemas through random nodes, retry elsewhere after a failure, and read each id back from another node. They
/// compete for subjects and for schemas, and permanently delete some schemas to provoke id reuse. A lane is a node.
/// </summary>
internal sealed class SchemaIdWorkload(Run run, BrokerCluster cluster) : Workload("schema-ids")
{
    private const int Clients = 32;
    private const int PageSize = 1_000;
    private const int MaxThinkTimeMs = 2_000;
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(1);

    private readonly Random seeds = new(run.Random.Next());
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly RegistryHistory registry = new();
    private readonly SemaphoreSlim burst = new(0);
    private CancellationToken stopping;
    private long started;
    private long acknowledged;
    private int reported;

    protected override Promise Promise => new() { HasReceivers = false };

    /// <summary>Needs the site <c>registries</c>.</summary>
    [Workloads("schema-ids")]
    public static Workload[] Create(Run run, BrokerCluster cluster) => [new SchemaIdWorkload(run, cluster)];

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => available;

    public override Task CreateAsync() => Task.CompletedTask;

    public override Task RunAsync(CancellationToken stop)
    {
        stopping = stop;
        return Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => RunClientAsync(new Random(seeds.Next()))));
    }

    /// <summary>Wakes all clients, and returns while most of their registrations are still in flight.</summary>
    public override async Task BeforeStepAsync()
    {
        var target = Interlocked.Read(ref acknowledged) + (Clients / 4);
        burst.Release(Math.Max(1, (2 * Clients) - burst.CurrentCount));
        for (var waitedMs = 0; History.Position > 0 && Interlocked.Read(ref acknowledged) < target && waitedMs < 5_000; waitedMs += 2)
        {
            await Task.Delay(2);
        }
    }

    /// <summary>Compares every version on every node with all that the registry has told its clients.</summary>
    public override async Task CheckAsync(bool isFinal)
    {
        var expected = registry.GetVersions();
        try
        {
            await Task.WhenAll(cluster.Nodes.Ids.Select(async node => registry.AddListing(node, expected, await ListAsync(node))))
                .WaitAsync(run.Timeout);
        }
        finally
        {
            var anomalies = registry.GetAnomalies();
            Array.ForEach(anomalies[reported..], Fail);
            reported = anomalies.Length;
        }
    }

    /// <summary>Returns canonical Avro. The schemas differ only in their documentation, so all are compatible.</summary>
    private static string SchemaOf(string doc) => $$"""{"type":"record","name":"R","doc":"{{doc}}","fields":[]}""";

    private async Task RunClientAsync(Random random)
    {
        try
        {
            while (true)
            {
                await burst.WaitAsync(random.Next(MaxThinkTimeMs), stopping);
                var number = Interlocked.Increment(ref started);
                await (number % 8 == 0 ? RegisterAndDeleteAsync(number, random) : RegisterAndReadAsync(number, random));
            }
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            Fail(error.Message);
        }
    }

    private async Task RegisterAndReadAsync(long number, Random random)
    {
        // Two consecutive registrations send the same schema to different subjects.
        var (node, seen) = await RegisterAsync($"kept-{number / 64}-{number % 4}", SchemaOf($"kept {number / 2}"), random);
        registry.Add(seen);
        if (await SendAsync((node % cluster.Nodes.Count) + 1, HttpMethod.Get, $"schemas/ids/{seen.Id}", FirstTimeout) is { } read)
        {
            registry.AddId(seen.Id, read.GetProperty("schema").GetString()!);
        }
    }

    private async Task RegisterAndDeleteAsync(long number, Random random)
    {
        var (node, seen) = await RegisterAsync($"deleted-{number}", SchemaOf($"deleted {number}"), random);
        registry.AddId(seen.Id, seen.Schema);
        await SendAsync(node, HttpMethod.Delete, $"subjects/{seen.Subject}", FirstTimeout);
        await SendAsync(node, HttpMethod.Delete, $"subjects/{seen.Subject}?permanent=true", FirstTimeout);
    }

    private async Task<(int Node, SeenVersion Seen)> RegisterAsync(string subject, string schema, Random random)
    {
        for (var timeout = FirstTimeout; ; timeout += Backoff)
        {
            var node = 1 + random.Next(cluster.Nodes.Count);
            var attempt = History.Send(node);
            if (await SendAsync(node, HttpMethod.Post, $"subjects/{subject}/versions", timeout, schema) is { } entry)
            {
                History.Acknowledge(attempt);
                Interlocked.Increment(ref acknowledged);
                return (node, new(subject, entry.GetProperty("version").GetInt32(), entry.GetProperty("id").GetInt32(), schema));
            }
        }
    }

    /// <summary>These subjects only grow, so concurrent writes can repeat an entry on the next page, but cannot hide one.</summary>
    private async Task<List<SeenVersion>> ListAsync(int node)
    {
        List<SeenVersion> listed = [];
        for (var count = PageSize; count == PageSize;)
        {
            var path = $"schemas?subjectPrefix=kept-&offset={listed.Count}&limit={PageSize}";
            if (await SendAsync(node, HttpMethod.Get, path, 20 * FirstTimeout) is { } page)
            {
                listed.AddRange(page.Deserialize<SeenVersion[]>(JsonSerializerOptions.Web)!);
                count = page.GetArrayLength();
            }
        }

        return listed;
    }

    /// <summary>Returns the response, or null after a backoff if the outcome is unknown.</summary>
    /// <exception cref="AnomalyException">The node rejected the request, which no fault justifies.</exception>
    private async Task<JsonElement?> SendAsync(int node, HttpMethod method, string path, TimeSpan timeout, string? schema = null)
    {
        using var deadline = new CancellationTokenSource(timeout);
        using var request = new HttpRequestMessage(method, $"http://{cluster.Nodes.HostOf(node)}:{BrokerCluster.RegistryPort}/{path}");
        request.Content = schema is null ? null : JsonContent.Create(new { schema });
        try
        {
            using var response = await http.SendAsync(request, deadline.Token);
            var body = await response.Content.ReadAsStringAsync(deadline.Token);

            // A deletion finds nothing if it was retried on its way, or if the soft deletion before it failed.
            return response.IsSuccessStatusCode || (method == HttpMethod.Delete && response.StatusCode == HttpStatusCode.NotFound)
                ? JsonElement.Parse(body)
                : throw (response.StatusCode >= HttpStatusCode.InternalServerError
                    ? new HttpRequestException(body)
                    : new AnomalyException($"node {node} rejected {method} {path}: {body}"));
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or IOException or OperationCanceledException)
        {
            LogError($"{method} {path} on node {node}", error);
        }

        await Task.Delay(Backoff, stopping);
        return null;
    }
}
