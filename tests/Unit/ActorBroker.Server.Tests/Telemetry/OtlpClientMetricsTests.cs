using System.Net;
using System.Text;
using System.Threading.Channels;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;
using ActorBroker.Server.Access;
using ActorBroker.Server.Telemetry;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Server.Tests.Telemetry;

public sealed class OtlpClientMetricsTests : IAsyncLifetime
{
    /// <summary>A MetricsData with a ResourceMetrics that has a resource without attributes and a schema_url "s".</summary>
    private static readonly byte[] Metrics = [0x0a, 0x05, 0x0a, 0x00, 0x1a, 0x01, (byte)'s'];

    private readonly HttpListener listener = new();
    private readonly Channel<(string? Header, string? Type, byte[] Body)> received = Channel.CreateUnbounded<(string?, string?, byte[])>();
    private readonly Queue<HttpStatusCode> answers = [];
    private readonly Uri endpoint = new($"http://127.0.0.1:{FreePorts.One()}/v1/metrics");
    private Task serving = Task.CompletedTask;

    public Task InitializeAsync()
    {
        listener.Prefixes.Add(endpoint.GetLeftPart(UriPartial.Authority) + "/");
        listener.Start();
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        listener.Abort();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [Fact]
    public async Task A_push_reaches_the_end_point_with_who_the_client_is()
    {
        serving = ServeAsync();
        await using var metrics = Start();

        metrics.Receive(Push(Metrics));

        var (header, type, body) = await received.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);
        Assert.Equal(("secret", "application/x-protobuf"), (header, type));
        Assert.Equal(0x0a, body[0]);
        Assert.Equal(Metrics[2..], body.AsSpan(3, Metrics.Length - 2).ToArray());
        var text = Encoding.UTF8.GetString(body);
        Assert.All(["client_id", "payments-7", "client_software_name", "principal", "User:ANONYMOUS", "broker_id"], part => Assert.Contains(part, text));
    }

    [Fact]
    public async Task An_end_point_that_is_busy_gets_the_same_metrics_again()
    {
        answers.Enqueue(HttpStatusCode.ServiceUnavailable);
        serving = ServeAsync();
        await using var metrics = Start();

        metrics.Receive(Push(Metrics));

        var first = await received.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);
        var second = await received.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);
        Assert.Equal(first.Body, second.Body);
    }

    [Fact]
    public async Task An_end_point_that_hangs_costs_no_time_and_no_more_memory_than_allowed()
    {
        await using var metrics = Start(queueMaxBytes: 10_000);

        for (var i = 0; i < 1_000; i++)
        {
            metrics.Receive(Push(Metrics));
        }

        Assert.InRange(metrics.WaitingBytes, 1, 10_000);
    }

    [Fact]
    public async Task What_is_no_Protobuf_is_refused()
    {
        await using var metrics = Start();

        Assert.Throws<InvalidDataException>(() => metrics.Receive(Push([0x0a, 0x7f, 1])));
    }

    private OtlpClientMetrics Start(int queueMaxBytes = 1_000_000) => new(
        new ClientMetricsOptions { OtlpEndpoint = endpoint, QueueMaxBytes = queueMaxBytes, OtlpHeaders = new Dictionary<string, Secret> { ["api-key"] = new("secret") } },
        new NodeId(1), NullLogger.Instance, TimeProvider.System) { Pause = TimeSpan.FromMilliseconds(1), EndTimeout = TimeSpan.Zero };

    private static ClientMetricsPush Push(byte[] metrics) =>
        new(Guid.NewGuid(), "payments-7", "apache-kafka-java", null, Principal.Anonymous, new IPEndPoint(IPAddress.Loopback, 7), IsLast: false, metrics);

    private async Task ServeAsync()
    {
        while (true)
        {
            var context = await listener.GetContextAsync();
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            context.Response.StatusCode = (int)(answers.TryDequeue(out var answer) ? answer : HttpStatusCode.OK);
            context.Response.Close();
            await received.Writer.WriteAsync((context.Request.Headers["api-key"], context.Request.ContentType, body.ToArray()));
        }
    }
}
