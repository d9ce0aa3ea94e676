using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text.Json;
using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Machine;

namespace ActorBroker.Faults.Registry;

/// <summary>
/// Clients that register schemas through random nodes, retry elsewhere after a failure, and read each id back from
/// another node. They compete for subjects and for schemas, and permanently delete some schemas to provoke id reuse.
/// </summary>
internal sealed class RegistryLoad : IDisposable
{
    public const int Clients = 32;
    public const int Port = 8081;

    private const int PageSize = 1_000;
    private const int MaxThinkTimeMs = 2_000;
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(1);

    private readonly BrokerCluster cluster;
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly CancellationTokenSource stopping = new();
    private readonly SemaphoreSlim burst = new(0);
    private readonly Task[] clients;
    private long started;
    private long acknowledged;
    private long failures;

    public RegistryLoad(BrokerCluster cluster, Random random)
    {
        this.cluster = cluster;
        clients = [.. Enumerable.Range(0, Clients).Select(_ => RunClientAsync(new Random(random.Next())))];
    }

    public RegistryHistory History { get; } = new();

    /// <summary>Gets the number of acknowledged registrations.</summary>
    public long Acknowledged => Interlocked.Read(ref acknowledged);

    /// <summary>Gets the number of requests that got a server error or no response.</summary>
    public long Failures => Interlocked.Read(ref failures);

    private string LastFailure { get; set; } = "no request has failed";

    /// <summary>Wakes all clients, and returns while most of their registrations are still in flight.</summary>
    public void Burst()
    {
        var target = Acknowledged + (Clients / 4);
        burst.Release(Math.Max(1, (2 * Clients) - burst.CurrentCount));
        Patience.Await("registrations are acknowledged", BrokerCluster.Patient, () =>
        {
            ThrowIfAnomalous();
            return Acknowledged >= target;
        }, () => LastFailure);
    }

    /// <summary>Waits until one of the nodes acknowledges a schema that no client sent before the call.</summary>
    public void AwaitWrite(IReadOnlyList<int> nodes)
    {
        var number = Interlocked.Increment(ref started);
        var attempt = 0;
        var write = RegisterAsync($"kept-probe-{number}", SchemaOf($"probe {number}"), () => nodes[attempt++ % nodes.Count]);
        Patience.Await("a new schema is acknowledged", BrokerCluster.Patient, () => write.IsCompleted, () => LastFailure);
        History.Add(write.GetAwaiter().GetResult().Seen);
    }

    /// <summary>Compares every version on every node with the whole history.</summary>
    public void CheckAllNodes()
    {
        var expected = History.GetVersions();
        var check = Task.WhenAll(cluster.Ids.Select(async node => History.AddListing(node, expected, await ListAsync(node))));
        Patience.Await("every node lists its schemas", BrokerCluster.Patient, () => check.IsCompleted, () => LastFailure);
        check.GetAwaiter().GetResult();
        ThrowIfAnomalous();
    }

    public void Stop()
    {
        stopping.Cancel();
        Task.WaitAll(clients);
    }

    public void Dispose()
    {
        Stop();
        http.Dispose();
        burst.Dispose();
        stopping.Dispose();
    }

    /// <summary>Returns canonical Avro. The schemas differ only in their documentation, so all are compatible.</summary>
    private static string SchemaOf(string doc) => $$"""{"type":"record","name":"R","doc":"{{doc}}","fields":[]}""";

    private void ThrowIfAnomalous()
    {
        if (History.GetAnomalies() is { Length: > 0 } anomalies)
        {
            throw new FaultException($"{anomalies.Length} anomalies: {string.Join("; ", anomalies.Take(5))}");
        }
    }

    private async Task RunClientAsync(Random random)
    {
        try
        {
            while (true)
            {
                await burst.WaitAsync(random.Next(MaxThinkTimeMs), stopping.Token);
                var number = Interlocked.Increment(ref started);
                await (number % 8 == 0 ? RegisterAndDeleteAsync(number, AnyNode) : RegisterAndReadAsync(number, AnyNode));
            }
        }
        catch (Exception error)
        {
            if (error is not OperationCanceledException)
            {
                History.AddAnomaly(error.Message);
            }
        }

        int AnyNode() => 1 + random.Next(cluster.Size);
    }

    private async Task RegisterAndReadAsync(long number, Func<int> chooseNode)
    {
        // Two consecutive registrations send the same schema to different subjects.
        var (node, seen) = await RegisterAsync($"kept-{number / 64}-{number % 4}", SchemaOf($"kept {number / 2}"), chooseNode);
        History.Add(seen);
        var other = (node % cluster.Size) + 1;
        if (await SendAsync(other, HttpMethod.Get, $"schemas/ids/{seen.Id}", FirstTimeout, null, stopping.Token) is { } read)
        {
            History.AddId(seen.Id, read.GetProperty("schema").GetString()!);
        }
    }

    private async Task RegisterAndDeleteAsync(long number, Func<int> chooseNode)
    {
        var (node, seen) = await RegisterAsync($"deleted-{number}", SchemaOf($"deleted {number}"), chooseNode);
        History.AddId(seen.Id, seen.Schema);
        await SendAsync(node, HttpMethod.Delete, $"subjects/{seen.Subject}", FirstTimeout, null, stopping.Token);
        await SendAsync(node, HttpMethod.Delete, $"subjects/{seen.Subject}?permanent=true", FirstTimeout, null, stopping.Token);
    }

    private async Task<(int Node, SeenVersion Seen)> RegisterAsync(string subject, string schema, Func<int> chooseNode)
    {
        for (var timeout = FirstTimeout; ; timeout += Backoff)
        {
            var node = chooseNode();
            if (await SendAsync(node, HttpMethod.Post, $"subjects/{subject}/versions", timeout, schema, stopping.Token) is { } entry)
            {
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
            if (await SendAsync(node, HttpMethod.Get, path, 20 * FirstTimeout, null, CancellationToken.None) is { } page)
            {
                listed.AddRange(page.Deserialize<SeenVersion[]>(JsonSerializerOptions.Web)!);
                count = page.GetArrayLength();
            }
        }

        return listed;
    }

    /// <summary>Returns the response, or null after a backoff if the outcome is unknown.</summary>
    /// <exception cref="FaultException">The node rejected the request, which no fault justifies.</exception>
    private async Task<JsonElement?> SendAsync(
        int node, HttpMethod method, string path, TimeSpan timeout, string? schema, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        using var request = new HttpRequestMessage(method, $"http://{cluster.Network.AddressOf(node)}:{Port}/{path}");
        request.Content = schema is null ? null : JsonContent.Create(new { schema });
        try
        {
            using var response = await http.SendAsync(request, deadline.Token);
            var body = await response.Content.ReadAsStringAsync(deadline.Token);

            // A deletion finds nothing if it was retried on its way, or if the soft deletion before it failed.
            if (response.IsSuccessStatusCode || (method == HttpMethod.Delete && response.StatusCode == HttpStatusCode.NotFound))
            {
                return JsonElement.Parse(body);
            }

            var failure = $"node {node}: {method} {path}: {body}";
            LastFailure = response.StatusCode >= HttpStatusCode.InternalServerError ? failure : throw new FaultException(failure);
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or IOException or OperationCanceledException)
        {
            LastFailure = $"node {node}: {method} {path}: {error.Message}";
        }

        await Task.Delay(Backoff, cancellation);
        Interlocked.Increment(ref failures);
        return null;
    }
}
