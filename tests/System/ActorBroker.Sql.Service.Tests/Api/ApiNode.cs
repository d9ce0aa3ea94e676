using ActorBroker.Testing;

namespace ActorBroker.Sql.Service.Tests.Api;

/// <summary>A node with the stream ORDERS, which has two rows.</summary>
public sealed class ApiNode : IAsyncLifetime
{
    public const string Orders = """
        CREATE STREAM orders (id INT KEY, item STRING) WITH (KAFKA_TOPIC='orders', VALUE_FORMAT='JSON', PARTITIONS=1);
        INSERT INTO orders VALUES (1, 'tea');
        INSERT INTO orders VALUES (2, 'jam');
        """;

    public DirectoryInfo Files { get; } = Scratch.Create("sql-api-");

    public TestKafka Kafka { get; private set; } = null!;

    public SqlHttpClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Kafka = await TestKafka.StartAsync(options => options.Config("sql.service-id", "shop_")
            .Config("connect.allowed-paths", Files.FullName).Config("sql.max-result-rows", "5").Http = true);
        Client = SqlHttpClient.Of(Kafka);
        await Client.RunAsync(Orders);
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await Kafka.DisposeAsync();
        Files.Delete(recursive: true);
    }
}

[CollectionDefinition(nameof(ApiNode))]
public sealed class ApiCollection : ICollectionFixture<ApiNode>;
