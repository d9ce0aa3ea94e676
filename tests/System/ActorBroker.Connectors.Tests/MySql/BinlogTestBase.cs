using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MySql;
using ActorBroker.Harness.Servers;
using MySqlConnector;

namespace ActorBroker.Connectors.Tests.MySql;

[CollectionDefinition(nameof(BinlogServers))]
public sealed class BinlogServers : ICollectionFixture<BinlogServers>, IAsyncLifetime
{
    private static readonly string[] Common =
    [
        "--log-bin=binlog", "--server-id=1", "--binlog-format=ROW", "--character-set-server=utf8mb4", "--default-time-zone=+05:30",
        "--max-allowed-packet=64M",
    ];

    public MySqlServer MySql { get; } = new([.. Common, "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--mysql-native-password=ON"]);

    public MariaDbServer MariaDb { get; } = new(Common);

    public Task InitializeAsync() => Task.WhenAll(MySql.RestartAsync(), MariaDb.RestartAsync());

    public async Task DisposeAsync()
    {
        await MySql.DisposeAsync();
        await MariaDb.DisposeAsync();
    }
}

/// <summary>Gives each test a database with the table <c>t (id, v)</c>, and a connector that starts at the first read.</summary>
[Collection(nameof(BinlogServers))]
[Trait("Category", "Server")]
public abstract class BinlogTestBase(BinlogServers servers, bool isMariaDb) : IAsyncLifetime
{
    private readonly Queue<ConnectRecord> unread = [];

    protected string Database { get; } = $"d{Guid.NewGuid():N}"[..12];

    protected bool IsMariaDb => isMariaDb;

    protected BinlogServers Servers => servers;

    protected ForegroundServer Server => isMariaDb ? servers.MariaDb : servers.MySql;

    protected Dictionary<string, string?> Settings { get; } = [];

    protected PluginContext Context { get; set; } = new();

    protected SourceHarness Source { get; private set; } = null!;

    protected Dictionary<string, object?> Partition { get; } = new() { ["server"] = "p" };

    private int Port => isMariaDb ? servers.MariaDb.Port : servers.MySql.Port;

    public async Task InitializeAsync()
    {
        Set("database.hostname=127.0.0.1", $"database.port={Port}", "database.user=root", "topic.prefix=p", "include.schema.changes=false",
            $"database.include.list={Database}", "schema.history.internal.kafka.topic=history", "tombstones.on.delete=false",
            "schema.history.internal.store.only.captured.databases.ddl=true");
        Source = new(CreateConnector);
        await RunAsync($"CREATE DATABASE {Database}; USE {Database}; CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(20))");
    }

    public async Task DisposeAsync() => await Source.DisposeAsync();

    protected static string Show(object? value) => value switch
    {
        null => "null",
        byte[] bytes => Convert.ToHexString(bytes),
        ConnectStruct row => string.Join('|', row.Values.ToArray().Select(Show)),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    protected static ConnectStruct Envelope(ConnectRecord record) => (ConnectStruct)record.Value.Value!;

    protected static ConnectStruct Row(ConnectRecord record) => (ConnectStruct)(Envelope(record)["after"] ?? Envelope(record)["before"])!;

    protected SourceConnector CreateConnector() => PluginHarness.Create<MySqlCdcConnector>(Settings, Context);

    protected void Set(params string[] settings) =>
        Array.ForEach(settings, setting => Settings[setting.Split('=')[0]] = setting.Split('=', 2)[1]);

    /// <summary>Runs statements in one new session.</summary>
    protected Task<object?> SqlAsync(string sql) => RunAsync($"USE {Database}; {sql}");

    /// <summary>Waits until the snapshot of the empty tables is finished.</summary>
    protected async Task StartAsync() => Assert.Empty((await Source.ReadBatchAsync())!.Records);

    protected async Task RestartAsync()
    {
        await Source.CommitAsync();
        await Source.StopAsync();
    }

    protected async Task<ConnectRecord[]> TakeAsync(int count)
    {
        foreach (var record in await Source.ReadAsync(count - unread.Count))
        {
            unread.Enqueue(record);
        }

        return [.. Enumerable.Range(0, count).Select(_ => unread.Dequeue())];
    }

    /// <summary>Compares the next changes, given as the operation and the row.</summary>
    protected async Task ExpectAsync(params string[] changes) =>
        Assert.Equal(changes, (await TakeAsync(changes.Length)).Select(static record => $"{Envelope(record)["op"]} {Show(Row(record))}"));

    protected async Task ExpectFailureAsync(string text) =>
        Assert.Contains(text, (await Assert.ThrowsAsync<PermanentConnectException>(() => TakeAsync(1))).Message);

    private async Task<object?> RunAsync(string sql)
    {
        await using var connection = new MySqlConnection(
            $"Server=127.0.0.1;Port={Port};User=root;Pooling=false;AllowUserVariables=true;DefaultCommandTimeout=300");
        await connection.OpenAsync();
        await using var command = new MySqlCommand(sql, connection);
        await using var reader = await command.ExecuteReaderAsync();
        object? last = null;
        do
        {
            last = await reader.ReadAsync() ? reader.GetValue(0) : last;
        }
        while (await reader.NextResultAsync());
        return last;
    }
}
