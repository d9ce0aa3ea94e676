using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MongoDb;
using ActorBroker.Harness.Servers;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.Tests.MongoDb;

/// <summary>A replica set or a sharded cluster, with a client for the test.</summary>
public abstract class MongoDeployment(string uri)
{
    public string Uri { get; } = uri;

    public MongoClient Client { get; } =
        new(uri + "&heartbeatFrequencyMS=500&serverSelectionTimeoutMS=120000&w=majority&wtimeoutMS=120000");
}

/// <summary>A replica set whose elections take about a second.</summary>
public sealed class MongoReplicaSet : MongoDeployment, IAsyncDisposable
{
    private MongoReplicaSet(MongoDbServer[] members)
        : base($"mongodb://{string.Join(',', members.Select(static member => $"127.0.0.1:{member.Port}"))}/?replicaSet=rs") =>
        Members = members;

    public MongoDbServer[] Members { get; }

    public static async Task<MongoReplicaSet> StartAsync(int size, params string[] options)
    {
        var members = Enumerable.Range(0, size).Select(_ => new MongoDbServer(options)).ToArray();
        await Task.WhenAll(members.Select(static member => member.RestartAsync()));
        var hosts = string.Join(',', members.Select(static (member, id) => $"{{_id: {id}, host: '127.0.0.1:{member.Port}'}}"));
        var timing = "{electionTimeoutMillis: 2000, heartbeatIntervalMillis: 300}";
        var first = new MongoClient($"mongodb://127.0.0.1:{members[0].Port}/?directConnection=true");
        await RunAsync(first, "admin", $"{{replSetInitiate: {{_id: 'rs', members: [{hosts}], settings: {timing}}}}}");
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(first.Cluster);
        var set = new MongoReplicaSet(members);
        await RunAsync(set.Client, "admin", "{ping: 1}");

        // A member that loses its source during the initial sync stays unavailable, and majority writes then wait for it.
        await Eventually.Holds(async () => (await RunAsync(set.Client, "admin", "{replSetGetStatus: 1}"))["members"].AsBsonArray
            .All(static member => member["stateStr"].AsString is "PRIMARY" or "SECONDARY"));
        return set;
    }

    public static Task<BsonDocument> RunAsync(IMongoClient client, string database, string command) =>
        client.GetDatabase(database).RunCommandAsync<BsonDocument>(BsonDocument.Parse(command));

    public async ValueTask DisposeAsync()
    {
        ClusterRegistry.Instance.UnregisterAndDisposeCluster(Client.Cluster);
        foreach (var member in Members)
        {
            await member.DisposeAsync();
        }
    }
}

/// <summary>The tests of this collection run one at a time, because they inject failures into the server.</summary>
[CollectionDefinition(nameof(SharedMongo))]
public sealed class SharedMongo : ICollectionFixture<SharedMongo>, IAsyncLifetime
{
    public MongoReplicaSet Set { get; private set; } = null!;

    /// <summary>Gets the authority of the server. TLS is optional, and requires a client certificate.</summary>
    public TestCertificates Certificates { get; } = new();

    public async Task InitializeAsync() => Set = await MongoReplicaSet.StartAsync(
        1, "--setParameter", "enableTestCommands=1", "--tlsMode", "allowTLS", "--tlsCAFile", Certificates.RootFile,
        "--tlsCertificateKeyFile", Certificates.WriteKeyStore("server.pem", Certificates.Issue("CN=server")));

    public async Task DisposeAsync()
    {
        await Set.DisposeAsync();
        Certificates.Dispose();
    }
}

/// <summary>Gives each test a database, and a source for it that starts at the first read.</summary>
[Collection(nameof(SharedMongo))]
[Trait("Category", "Server")]
public abstract class MongoTestBase : IAsyncLifetime
{
    protected MongoTestBase(SharedMongo mongo)
        : this(mongo.Set)
    {
    }

    protected MongoTestBase(MongoDeployment deployment)
    {
        Set = deployment;
        Settings = new() { ["mongodb.connection.string"] = Set.Uri, ["topic.prefix"] = "p", ["database.include.list"] = Database };
        Source = new(() => PluginHarness.Create<MongoCdcConnector>(Settings));
    }

    protected static Dictionary<string, object?> Partition { get; } = new() { ["server_id"] = "p" };

    protected MongoDeployment Set { get; set; }

    protected string Database { get; } = $"d{Guid.NewGuid():N}";

    protected Dictionary<string, string?> Settings { get; }

    protected SourceHarness Source { get; }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Source.DisposeAsync();

    protected static object? Member(ConnectRecord record, string name) => ((ConnectStruct)record.Value.Value!)[name];

    /// <summary>Returns the operation and the key, such as <c>c 1</c>, or <c>- 1</c> for a tombstone.</summary>
    protected static string Summary(ConnectRecord record) =>
        $"{(record.Value.Value is null ? "-" : Member(record, "op"))} {((ConnectStruct)record.Key.Value!)["id"]}";

    protected IMongoCollection<BsonDocument> Collection(string name = "c") =>
        Set.Client.GetDatabase(Database).GetCollection<BsonDocument>(name);

    protected Task<BsonDocument> RunAsync(string command) => MongoReplicaSet.RunAsync(Set.Client, Database, command);

    protected Task InsertAsync(params string[] documents) => Collection().InsertManyAsync(documents.Select(BsonDocument.Parse));

    protected Task InsertIdsAsync(IEnumerable<int> ids) => InsertAsync([.. ids.Select(static id => $"{{_id: {id}}}")]);

    protected Task UpdateAsync(string filter, string update) => RunAsync($"{{update: 'c', updates: [{{q: {filter}, u: {update}}}]}}");

    protected Task DeleteAsync(string filter) => Collection().DeleteManyAsync(BsonDocument.Parse(filter));

    protected async Task ExpectAsync(params string[] summaries) =>
        Assert.Equal(summaries, (await Source.ReadAsync(summaries.Length)).Select(Summary).ToArray());

    /// <summary>Reads the first batch of a source with nothing to snapshot, after which it has a position.</summary>
    protected async Task StartAsync() => Assert.Empty((await Source.ReadBatchAsync())!.Records);

    protected async Task RestartAsync()
    {
        await Source.CommitAsync();
        await Source.StopAsync();
    }

    /// <summary>Makes the server reject commands as during a shutdown, and returns the function that ends the outage.</summary>
    protected Task<Func<Task>> InterruptAsync() =>
        FailAsync("failCommands: ['aggregate', 'getMore', 'update', 'insert', 'delete', 'bulkWrite'], errorCode: 6");

    /// <summary>Makes the connectors' commands fail as specified, until the returned function is called.</summary>
    protected async Task<Func<Task>> FailAsync(string failure)
    {
        var data = $"{{{failure}, appName: 'ActorBroker Connect'}}";
        await MongoReplicaSet.RunAsync(Set.Client, "admin", $"{{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {data}}}");
        return () => MongoReplicaSet.RunAsync(Set.Client, "admin", "{configureFailPoint: 'failCommand', mode: 'off'}");
    }
}
