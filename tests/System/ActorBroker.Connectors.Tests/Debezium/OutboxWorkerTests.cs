using System.Net.Http.Json;
using System.Text.Json;
using ActorBroker.Connectors.Tests.Postgres;
using ActorBroker.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Outbox;

namespace ActorBroker.Connectors.Tests.Debezium;

public sealed class OutboxWorkerTests(CdcServer server) : CdcTestBase(server)
{
    [Fact]
    public async Task The_sample_ships_each_committed_order_and_no_other()
    {
        await SqlAsync("DROP TABLE t");
        await using var kafka = await StartNodeAsync("order.events");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddJsonFile(SampleFile("appsettings.json")).AddInMemoryCollection(
            [new("ConnectionStrings:Shop", Server.ConnectionString(Database)), new("Kafka:bootstrap.servers", kafka.BootstrapServers)]);
        builder.Services.AddShop(builder.Configuration);
        using var host = builder.Build();
        await using var scope = host.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
        var desk = scope.ServiceProvider.GetRequiredService<OrderDesk>();
        await db.Database.EnsureCreatedAsync();
        await desk.PlaceAsync("kettle", default);
        await host.StartAsync();
        var settings = JsonSerializer.Deserialize<Dictionary<string, string?>>(await File.ReadAllTextAsync(SampleFile("connector.json")))!;
        (settings["database.port"], settings["database.dbname"]) = ($"{Server.Port}", Database);
        await CreateAsync(kafka, settings);
        await Eventually.Holds(() => db.Shipments.AnyAsync());

        await using (await db.Database.BeginTransactionAsync())
        {
            await desk.PlaceAsync("rolled back", default);
        }

        await db.Outbox.ExecuteDeleteAsync();
        var order = await desk.PlaceAsync("teapot", default);
        await Eventually.Holds(() => db.Shipments.AnyAsync(shipment => shipment.OrderId == order.Id));
        await host.StopAsync();

        Assert.Equal(["kettle", "teapot"], await db.Shipments.Select(shipment => shipment.Item).Order().ToListAsync());
        var (events, row) = (await kafka.RecordsAsync("order.events"), await db.Outbox.SingleAsync());
        Assert.Equal((2, $"{order.Id}", row.CreatedAt.ToUnixTimeMilliseconds()), (events.Count, events[1].KeyText, events[1].TimestampMs));
    }

    [Fact]
    public async Task Sharded_outboxes_deliver_their_bytes_while_heartbeats_use_the_delegate()
    {
        await SqlAsync("""
            CREATE TABLE outbox_1 (id int PRIMARY KEY, aggregatetype text, aggregateid text, payload bytea);
            CREATE TABLE outbox_2 (LIKE outbox_1 INCLUDING ALL);
            INSERT INTO outbox_1 VALUES (1, 'scan', 'a', '\x00ff'); INSERT INTO outbox_2 VALUES (1, 'scan', 'b', '\x01fe')
            """);
        await using var kafka = await StartNodeAsync("outbox.event.scan", "__debezium-heartbeat.p");
        Set("connector.class=PostgresConnector", "heartbeat.interval.ms=100", "transforms=merge,outbox",
            "transforms.merge.type=io.debezium.transforms.ByLogicalTableRouter", @"transforms.merge.topic.regex=(.*)_\d",
            "transforms.merge.topic.replacement=$1", "transforms.outbox.type=io.debezium.transforms.outbox.EventRouter",
            "value.converter=io.debezium.converters.ByteBufferConverter", "value.converter.delegate.converter.type=JsonConverter",
            "value.converter.delegate.converter.type.schemas.enable=false");
        await CreateAsync(kafka, Settings);

        await kafka.ExpectAsync("outbox.event.scan", static record => record.Offset == 1, Eventually.Deadline, committed: true);
        var heartbeat = await kafka.ExpectAsync("__debezium-heartbeat.p", static _ => true, Eventually.Deadline, committed: true);

        var events = await kafka.RecordsAsync("outbox.event.scan", committed: true);
        Assert.Equal(["00FF", "01FE"], events.Select(static record => Convert.ToHexString(record.Value!.Value.Span)));
        Assert.StartsWith("""{"ts_ms":""", heartbeat.ValueText);
    }

    private static string SampleFile(string name) => Path.Combine(AppContext.BaseDirectory, "OutboxSample", name);

    private static Task<TestKafka> StartNodeAsync(params string[] topics) => TestKafka.StartAsync(options =>
    {
        options.Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Http = true;
        Array.ForEach(topics, topic => options.Topic(topic));
    });

    private static async Task CreateAsync(TestKafka kafka, Dictionary<string, string?> settings)
    {
        using var http = new HttpClient { BaseAddress = kafka.Nodes[0].HttpAddress };
        using var created = await http.PutAsJsonAsync("connect/connectors/outbox/config", settings);
        Assert.True(created.IsSuccessStatusCode, await created.Content.ReadAsStringAsync());
    }
}
