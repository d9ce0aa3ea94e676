using System.Collections.Immutable;
using ActorBroker.Engine;
using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Quotas;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Server.Tests.Network;

/// <summary>Connections that are not read from for a while; the time moves only when the tests say so.</summary>
public sealed class MutingTests
{
    private const int ThrottleMs = 100_000;

    private static readonly LimitOptions NeverIdle = new() { ConnectionsMaxIdleMs = -1 };

    [Fact]
    public async Task After_a_throttled_answer_the_next_request_waits_without_memory_until_the_time_is_over()
    {
        await using var server = new TestServer(handlers: new ThrottlingHandler(ThrottleMs));
        using var client = await server.ConnectAsync();
        await client.SendAsync(TestClient.Heartbeat(1));
        Assert.Equal(1, await client.ReceiveCorrelationIdAsync());

        await client.SendAsync(TestClient.Echo("later", 2));

        await Eventually.Holds(() => server.Host.PausedCount == 1 && server.Buffers.BuffersInUse == 0, "the connection waits");
        server.Time.Advance(TimeSpan.FromMilliseconds(ThrottleMs - 1));
        Assert.Equal(1, server.Host.PausedCount);
        server.Time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal("later", await client.ReceiveEchoAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_muted_connection_ends_when_its_client_goes_away(bool isEncrypted)
    {
        using var certificates = new TestCertificates();
        await using var server = new TestServer(NeverIdle, listener: isEncrypted ? TlsListeners.Create(certificates) : null, handlers: new ThrottlingHandler(int.MaxValue));
        var client = await TestClient.ConnectAsync(server.Address, tls: isEncrypted ? certificates.ClientOptions() : null);
        await client.SendAsync(TestClient.Heartbeat(1));
        await client.ReceiveCorrelationIdAsync();

        client.Dispose();

        await IsLeftAlone(server);
    }

    [Fact]
    public async Task It_also_ends_when_the_client_left_a_request_behind()
    {
        await using var server = new TestServer(NeverIdle, handlers: new ThrottlingHandler(int.MaxValue));
        var client = await server.ConnectAsync();
        await client.SendAsync(TestClient.Heartbeat(1));
        await client.ReceiveCorrelationIdAsync();
        await client.SendAsync(TestClient.Echo("nobody hears it", 2));
        await Eventually.Holds(() => server.Host.PausedCount == 1, "the connection waits");

        client.Dispose();

        await IsLeftAlone(server);
        Assert.Equal(0, server.Host.PausedCount);
    }

    [Fact]
    public async Task A_node_that_stops_does_not_wait_for_muted_connections()
    {
        await using var server = new TestServer(handlers: new ThrottlingHandler(ThrottleMs));
        using var client = await server.ConnectAsync();
        await client.SendAsync(TestClient.Heartbeat(1));
        await client.ReceiveCorrelationIdAsync();
        await client.SendAsync(TestClient.Echo("too late", 2));
        await Eventually.Holds(() => server.Host.PausedCount == 1, "the connection waits");

        await server.Host.StopAsync(TimeSpan.FromHours(1)).WaitAsync(TestServer.Deadline);

        await client.IsClosedByServerAsync();
        Assert.Equal(0, server.Host.PausedCount);
    }

    [Fact]
    public async Task A_client_that_keeps_threads_busy_is_throttled_for_a_window_at_most()
    {
        var busy = new BusyHandler();
        await using var server = new TestServer(NeverIdle, quotas: Quotas(new ClientQuotaChanged(new QuotaEntity("ANONYMOUS", null), "request_percentage", 1)), handlers: busy);
        busy.Time = server.Time;
        using var client = await server.ConnectAsync();

        // A tenth of a second is one percent of ten.
        Assert.Equal(0, await Beat(client));
        Assert.Equal(1_000, await Beat(client));
    }

    [Fact]
    public async Task An_append_on_the_request_thread_counts_towards_the_request_quota()
    {
        var handler = new SlowAppendHandler();
        var quotas = Quotas(new ClientQuotaChanged(new QuotaEntity("ANONYMOUS", null), "request_percentage", 1));
        await using var server = new TestServer(NeverIdle, quotas: quotas, handlers: handler);
        handler.Time = server.Time;
        using var client = await server.ConnectAsync();

        // A thread that recently had a slow run leaves appends to the pool, so this may take several requests.
        await Eventually.Holds(async () =>
        {
            await client.SendAsync(TestClient.Frame(new ProduceRequest { Acks = 1 }, 7, 1));
            return (await client.ReceiveAsync<ProduceResponse>(7)).ThrottleTimeMs > 0;
        });
    }

    /// <summary>The node looks every second whether clients are still there.</summary>
    private static Task IsLeftAlone(TestServer server) => Eventually.Holds(
        () =>
        {
            server.Time.Advance(TimeSpan.FromSeconds(1));
            return server.Host.ConnectionCount == 0;
        },
        "the connection is gone");

    private static NodeQuotas Quotas(params ImmutableArray<MetadataEvent> events)
    {
        var quotas = new NodeQuotas(new QuotaOptions());
        quotas.Follow(new ClusterState("c", events.Aggregate(ClusterImage.Empty, static (image, change) => image.Apply(change))));
        return quotas;
    }

    private static async Task<int> Beat(TestClient client)
    {
        await client.SendAsync(TestClient.Frame(new HeartbeatRequest { GroupId = "g" }, 4, 1));
        return (await client.ReceiveAsync<HeartbeatResponse>(4)).ThrottleTimeMs;
    }

    /// <summary>Completes a request in a mailbox run, which takes a second if it is on the request's thread.</summary>
    private sealed class SlowAppendHandler() : ApiHandler<ProduceRequest>(7, 7)
    {
        private readonly ExecutorService executor = new NearbyExecutor(Config.Empty, null!).Produce("replicas");

        public ManualTime? Time { get; set; }

        public override IReadOnlyList<Need> Needs => [];

        protected override void Handle(RequestContext context, ProduceRequest request)
        {
            var requestThread = Environment.CurrentManagedThreadId;
            executor.Execute(new ActionRunnable(() =>
            {
                Time!.Advance(TimeSpan.FromSeconds(Environment.CurrentManagedThreadId == requestThread ? 1 : 0));
                context.Complete(new ProduceResponse());
            }));
        }
    }

    /// <summary>Works for a tenth of a second.</summary>
    private sealed class BusyHandler() : ApiHandler<HeartbeatRequest>(0, 4)
    {
        public ManualTime? Time { get; set; }

        public override IReadOnlyList<Need> Needs => [];

        protected override void Handle(RequestContext context, HeartbeatRequest request)
        {
            Time!.Advance(TimeSpan.FromMilliseconds(100));
            context.Complete(new HeartbeatResponse());
        }
    }
}
