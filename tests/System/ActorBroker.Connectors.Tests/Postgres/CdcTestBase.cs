using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Postgres;
using ActorBroker.Harness.Servers;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ActorBroker.Connectors.Tests.Postgres;

/// <summary>The tests of this collection run one at a time, because they kill the server and hold transactions open.</summary>
[CollectionDefinition(nameof(CdcServer))]
public sealed class CdcServer : ICollectionFixture<CdcServer>, IAsyncLifetime
{
    public PostgresServer Postgres { get; private set; } = null!;

    // The connector must not depend on the server's output formats.
    public async Task InitializeAsync() => Postgres =
        await PostgresServer.StartAsync("timezone=Asia/Kolkata", "datestyle=German", "bytea_output=escape", "autovacuum=off");

    public async Task DisposeAsync() => await Postgres.DisposeAsync();
}

/// <summary>Gives each test a database with an empty table <c>t (id, v)</c>, and a connector that starts at the first read.</summary>
[Collection(nameof(CdcServer))]
[Trait("Category", "Server")]
public abstract class CdcTestBase(CdcServer server) : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> log = new();
    private NpgsqlConnection? connection;
    private SourceHarness? source;

    protected static Dictionary<string, object?> Partition { get; } = new() { ["server"] = "p" };

    protected PostgresServer Server => server.Postgres;

    protected string Database { get; private set; } = "";

    protected Dictionary<string, string?> Settings { get; } = [];

    protected Dictionary<string, string?> WorkerSettings { get; } = [];

    protected bool IsExactlyOnce { get; set; }

    protected SourceHarness Source => source ??= new(Create) { IsExactlyOnce = IsExactlyOnce };

    protected string Log => string.Join('\n', log);

    public async Task InitializeAsync()
    {
        Database = await Server.CreateDatabaseAsync();
        Set("database.hostname=127.0.0.1", $"database.port={Server.Port}", "database.user=postgres", $"database.dbname={Database}",
            "topic.prefix=p", "slot.name=s", "status.update.interval.ms=20", "retriable.restart.connector.wait.ms=100");
        await SqlAsync("CREATE TABLE t (id int PRIMARY KEY, v text)");
    }

    public async Task DisposeAsync()
    {
        await StopAsync();
        await connection!.DisposeAsync();
        await Server.SqlAsync("postgres", $"DROP DATABASE {Database} WITH (FORCE)");
    }

    protected static ConnectStruct Value(ConnectRecord record) => (ConnectStruct)record.Value.Value!;

    protected static ConnectStruct Part(ConnectRecord record, string name) => (ConnectStruct)Value(record)[name]!;

    protected static string Json(ConnectData data) =>
        Encoding.UTF8.GetString(new ConnectJsonWriter { ReplaceNullWithDefault = false }.Payload(data)).Replace("\"", "");

    /// <summary>Describes records by operation and the row's non-null values, such as <c>c1,a d2 tombstone</c>.</summary>
    protected static string Brief(IEnumerable<ConnectRecord> records) => string.Join(' ', records.Select(Brief));

    private static object? Brief(ConnectRecord record) => Value(record) switch
    {
        null => "tombstone",
        var value when value.Schema.IndexOf("after") < 0 => value[0],
        var value => value["op"] + string.Join(',', ((value["after"] ?? value["before"]) as ConnectStruct)?.Values.ToArray()
            .OfType<object>() ?? []),
    };

    protected void Set(params string[] settings) =>
        Array.ForEach(settings, setting => Settings[setting.Split('=')[0]] = setting.Split('=', 2)[1]);

    protected SourceConnector Create() =>
        PluginHarness.Create<PostgresCdcConnector>(Settings, new() { Logger = new QueueLogger(log), ConnectorSettings = WorkerSettings });

    /// <summary>Runs statements in one transaction and returns the first value.</summary>
    protected async Task<object?> SqlAsync(string sql, NpgsqlConnection? other = null)
    {
        await using var command = new NpgsqlCommand(sql, other ?? (connection ??= await ConnectAsync()));
        return await command.ExecuteScalarAsync();
    }

    protected async Task<NpgsqlConnection> ConnectAsync()
    {
        var opened = new NpgsqlConnection(Server.ConnectionString(Database));
        await opened.OpenAsync();
        return opened;
    }

    protected Task UntilAsync(string condition) => Eventually.Holds(async () => await SqlAsync($"SELECT {condition}") is true, condition);

    /// <summary>Reads and commits the whole snapshot.</summary>
    protected async Task<List<ConnectRecord>> SnapshotAsync()
    {
        var records = new List<ConnectRecord>();
        do
        {
            records.AddRange((await Source.ReadBatchAsync())!.Records);
            await Source.CommitAsync();
        }
        while (Source.GetOffset(Partition)!.ContainsKey("snapshot"));
        return records;
    }

    /// <summary>Runs the statements, and returns all records up to a message that is written after them.</summary>
    protected async Task<List<ConnectRecord>> ChangesAsync(string sql = "SELECT")
    {
        var marker = $"end-{Guid.NewGuid():N}";
        await SqlAsync(sql);

        // The transaction id makes the commit flush the message.
        await SqlAsync($"SELECT pg_logical_emit_message(false, '{marker}', '')::text, txid_current()");
        var records = new List<ConnectRecord>();
        while (!records.Exists(record => IsMarker(record, marker)))
        {
            records.AddRange(await Source.ReadAsync(1));
        }

        return records.FindAll(static record => !IsMarker(record, "end-"));

        static bool IsMarker(ConnectRecord record, string text) => record.Topic == "p.message" && Json(record.Key).Contains(text);
    }

    protected async Task CommitAndStopAsync()
    {
        await Source.CommitAsync();
        await StopAsync();
    }

    protected async Task StopAsync()
    {
        await Source.StopAsync();
        await UntilAsync("NOT EXISTS (SELECT FROM pg_replication_slots WHERE active)");
    }

    protected async Task CrashServerAsync()
    {
        await connection!.DisposeAsync();
        await Server.RestartAsync();
        connection = await ConnectAsync();
    }

    internal sealed class QueueLogger(ConcurrentQueue<string> lines) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format) =>
            lines.Enqueue(format(state, error));
    }
}
