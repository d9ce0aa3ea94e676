using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Streams.Runtime.Tests;

/// <summary>Two instances with web servers and standby tasks, of which the second uses RocksDB.</summary>
public sealed class QueryCluster : IAsyncLifetime
{
    public static readonly string[] Words = ["", "a", "a/b c&ä", "ab", "abc", "b", "c", "d", "e", "f", "g", "h"];
    public static readonly long StartMs = DateTimeOffset.UtcNow.ToUnixTimeSeconds() * 1000;

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("queries-");
    private readonly List<WebApplication> servers = [];
    private TestKafka kafka = null!;

    public List<StreamsApplication> Instances { get; } = [];

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Gets or sets what the instances do instead of responding to each other.</summary>
    public Action<HttpContext>? PeerFault { get; set; }

    public static StreamTopology Topology()
    {
        var builder = new StreamBuilder();
        var words = builder.Stream<string, string>("words");
        var (groups, hour) = (words.GroupByKey(), TimeSpan.FromHours(1));
        groups.Count("counts");
        groups.WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(1), hour)).Count("windows");
        groups.WindowedBy(SessionWindows.Of(TimeSpan.FromSeconds(2), hour)).Count("sessions");
        words.ToTable(new Materialized<string>("versions") { HistoryRetention = hour });
        builder.Table<int, Product>("products", "products");
        builder.GlobalTable<string, string>("settings", "settings");
        return builder.Build();
    }

    public Uri Address(int instance, string path) => new($"http://127.0.0.1:{Instances[instance].Options.Endpoint!.Port}/stores/{path}");

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(options => options.Topic("words", 2).Topic("products", 2).Topic("settings", 2)
            .Config("group.streams.min.heartbeat.interval.ms", "100").Config("group.streams.heartbeat.interval.ms", "100")
            .Config("group.streams.assignment.interval.ms", "0").Config("group.streams.initial.rebalance.delay.ms", "0")
            .Config("group.streams.num.standby.replicas", "1"));
        await StartInstanceAsync(StoreEngine.InMemory);
        await StartInstanceAsync(new RocksDbStoreEngine());
        await Eventually.Holds(() => Instances.TrueForAll(IsBalanced));
        await ProduceAsync();

        // Every copy has all data, so that no test depends on timing.
        (string Store, int Rows)[] sizes =
            [("counts", 12), ("windows", 36), ("sessions", 24), ("versions", 36), ("products", 2400), ("settings", 2)];
        await Eventually.Holds(() => Instances.TrueForAll(
            instance => IsBalanced(instance) && sizes.All(size => LocalRows(instance, size.Store) == size.Rows)));
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(Instances.Select(instance => instance.StopAsync()));
        await Task.WhenAll(servers.Select(server => server.DisposeAsync().AsTask()));
        await kafka.DisposeAsync();
        Http.Dispose();
        root.Delete(recursive: true);
    }

    private static bool IsBalanced(StreamsApplication instance)
    {
        (string Store, int Partition)[] tasks = [("counts", 0), ("counts", 1), ("products", 0), ("products", 1)];
        return tasks.Count(task => instance.FindState(task.Store, task.Partition) is { IsCurrent: true }) == 2
            && tasks.All(task => instance.OwnersOf(task.Store, task.Partition) is ({ } active, [_])
                && active.Equals(instance.Options.Endpoint) == instance.FindState(task.Store, task.Partition)?.IsCurrent);
    }

    private static int? LocalRows(StreamsApplication instance, string store) => Enumerable.Range(0, 2)
        .Sum(partition => instance.FindState(store, partition)?.State.Query(store, new() { Limit = int.MaxValue }, default).Count);

    private async Task ProduceAsync()
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        var words = from delayMs in new[] { 0, 1000, 9000 }
                    from word in Words
                    select new ProducerRecord("words", Utf8(word), Utf8($"v{delayMs}"), null, StartMs + delayMs);

        // Both partitions have each product, as if its producers disagreed about the partitioner.
        var products = Enumerable.Range(0, 2400).Select(
            index => new ProducerRecord("products", StreamSerdes.Int32.Serialize(index / 2), Utf8("""{"name":"tea"}"""), index % 2));
        var records = words.Concat(products).Append(new ProducerRecord("settings", Utf8("mode"), Utf8("fast")));
        await Task.WhenAll(records.Select(record => producer.ProduceAsync(record)));

        static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
    }

    private async Task StartInstanceAsync(StoreEngine engine)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = (IPEndPoint)socket.LocalEndPoint!;
        var instance = new StreamsApplication(Topology(), new StreamsOptions
        {
            ApplicationId = "queries",
            BootstrapServers = kafka.BootstrapServers,
            CommitInterval = TimeSpan.FromMilliseconds(50),
            Endpoint = new DnsEndPoint("127.0.0.1", address.Port),
            Stores = engine,
            StateDirectory = engine is RocksDbStoreEngine ? root.FullName : null,
        });
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(address)).UseSockets(sockets => sockets.CreateBoundListenSocket = _ => socket);
        builder.Services.AddRouting().AddSingleton(instance);
        var server = builder.Build();
        server.Use((context, next) =>
            HttpMethods.IsPost(context.Request.Method) && PeerFault is { } fault ? Task.Run(() => fault(context)) : next(context));
        server.MapStreamQueries(configure: options => options.HttpClient = Http);
        server.MapStreamQueries("/public", options => options.Stores = ["sessions"]);
        Instances.Add(instance);
        servers.Add(server);
        await server.StartAsync();
        await instance.StartAsync();
    }

    public sealed record Product(string Name);
}
