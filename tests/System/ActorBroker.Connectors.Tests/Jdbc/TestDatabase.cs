using System.Data.Common;
using ActorBroker.Harness.Servers;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;

namespace ActorBroker.Connectors.Tests.Jdbc;

/// <summary>A database that the tests of a class share, each with its own tables.</summary>
public abstract class TestDatabase : IAsyncLifetime
{
    public TestCertificates Certificates { get; } = new();

    public abstract string Url { get; }

    /// <summary>Gets what precedes a table's name in its qualified name.</summary>
    public abstract string Qualifier { get; }

    /// <summary>Gets the type of a timestamp with microseconds and no zone.</summary>
    public virtual string Timestamp => "DATETIME(6)";

    public virtual string Blob => "BLOB";

    public abstract string Serial { get; }

    public abstract Task InitializeAsync();

    public virtual Task DisposeAsync()
    {
        Certificates.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>Runs a script on a new connection, and leaves that open.</summary>
    public async Task<DbConnection> OpenAsync(string script)
    {
        var connection = Connect();
        await RunAsync(connection, script);
        return connection;
    }

    /// <summary>Returns the rows, separated by semicolons, with bars between the columns.</summary>
    public async Task<string> SqlAsync(string script)
    {
        await using var connection = Connect();
        return await RunAsync(connection, script);
    }

    public static async Task<string> RunAsync(DbConnection connection, string script)
    {
        await (connection.State == System.Data.ConnectionState.Open ? Task.CompletedTask : connection.OpenAsync());
        await using var command = connection.CreateCommand();
        command.CommandText = script;
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string>();
        do
        {
            while (await reader.ReadAsync())
            {
                rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(index => Show(reader.GetValue(index)))));
            }
        }
        while (await reader.NextResultAsync());
        return string.Join(';', rows);
    }

    /// <summary>Makes the database unavailable, and returns the action that ends the outage.</summary>
    public abstract Task<Func<Task>> InterruptAsync();

    protected abstract DbConnection Connect();

    private static string Show(object value) => value switch
    {
        DBNull => "null",
        bool flag => flag ? "1" : "0",
        byte[] bytes => Convert.ToHexString(bytes),
        DateTime time => $"{time:yyyy-MM-dd HH:mm:ss.FFFFFF}".Replace(" 00:00:00", ""),
        DateOnly date => $"{date:yyyy-MM-dd}",
        TimeOnly time => $"{time:HH:mm:ss.FFFFFF}",
        TimeSpan time => Show(TimeOnly.FromTimeSpan(time)),
        _ => $"{value}",
    };
}

public sealed class SqliteTestDatabase : TestDatabase
{
    public string Folder { get; } = Scratch.Create("sqlite-").FullName;

    public override string Url => $"jdbc:sqlite:{Folder}/test.db?busy_timeout=1000";

    public override string Qualifier => "";

    public override string Serial => "INTEGER PRIMARY KEY";

    public override Task InitializeAsync() => SqlAsync("PRAGMA journal_mode = WAL");

    public override async Task<Func<Task>> InterruptAsync() => (await OpenAsync("BEGIN IMMEDIATE")).CloseAsync;

    protected override DbConnection Connect() => new SqliteConnection($"Data Source={Folder}/test.db;Pooling=false");
}

public sealed class PostgresTestDatabase : TestDatabase
{
    private PostgresServer server = null!;

    public override string Url => $"jdbc:postgresql://127.0.0.1:{server.Port}/postgres?user=postgres";

    public override string Qualifier => "public.";

    public override string Timestamp => "TIMESTAMP";

    public override string Blob => "BYTEA";

    public override string Serial => "SERIAL PRIMARY KEY";

    public override async Task InitializeAsync()
    {
        // The connector must not depend on the server's zone or formats.
        server = await PostgresServer.StartAsync("timezone=Asia/Kathmandu", "datestyle=German", "bytea_output=escape");
        using var certificate = Certificates.Issue("CN=postgres");
        await server.WriteFileAsync("server.crt", certificate.ExportCertificatePem());
        await server.WriteFileAsync("server.key", TestCertificates.KeyOf(certificate));
        await server.WriteFileAsync("pg_hba.conf", "host all postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n");
        await SqlAsync("ALTER SYSTEM SET ssl = on");
        await server.RestartAsync();
    }

    public override async Task DisposeAsync()
    {
        await server.DisposeAsync();
        await base.DisposeAsync();
    }

    public override async Task<Func<Task>> InterruptAsync()
    {
        await server.KillAsync();
        return server.RestartAsync;
    }

    protected override DbConnection Connect() =>
        new NpgsqlConnection(server.ConnectionString("postgres") + ";SSL Mode=Disable;GSS Encryption Mode=Disable;Timezone=UTC");
}

public sealed class MySqlTestDatabase : TestDatabase
{
    public override string Url => $"jdbc:mysql://127.0.0.1:{Server.Port}/test?user=root";

    public override string Qualifier => "test.";

    public override string Serial => "INT AUTO_INCREMENT PRIMARY KEY";

    // A hash join would compute most of the tests' endless query before it sends a row.
    private MySqlServer Server { get; } =
        new("--default-time-zone=+05:45", "--sql-mode=ANSI_QUOTES,NO_BACKSLASH_ESCAPES", "--optimizer-switch=block_nested_loop=off");

    private string Login => $"Server=127.0.0.1;Port={Server.Port};User=root;Pooling=false";

    public override async Task InitializeAsync()
    {
        await Server.RestartAsync();
        await using var connection = new MySqlConnection(Login);
        await RunAsync(connection, "CREATE DATABASE IF NOT EXISTS test");
    }

    public override async Task DisposeAsync()
    {
        await Server.DisposeAsync();
        await base.DisposeAsync();
    }

    public override async Task<Func<Task>> InterruptAsync()
    {
        await Server.KillAsync();
        return Server.RestartAsync;
    }

    protected override DbConnection Connect() => new MySqlConnection($"{Login};Database=test");
}

public sealed class MariaDbTestDatabase : TestDatabase
{
    private MariaDbServer server = null!;

    public override string Url => $"jdbc:mysql://127.0.0.1:{server.Port}/test?user=root";

    public override string Qualifier => "test.";

    public override string Serial => "INT AUTO_INCREMENT PRIMARY KEY";

    public override Task InitializeAsync()
    {
        // The connector must not depend on the server's zone, nor on a strict SQL mode.
        using var certificate = Certificates.Issue("CN=mariadb");
        var identity = Certificates.WriteKeyStore("server.pem", certificate);
        server = new(
            "--default-time-zone=+05:45", "--sql-mode=ANSI_QUOTES,NO_BACKSLASH_ESCAPES", "--max-allowed-packet=4M", "--local-infile",
            $"--ssl-cert={identity}", $"--ssl-key={identity}");
        return server.RestartAsync();
    }

    public override async Task DisposeAsync()
    {
        await server.DisposeAsync();
        await base.DisposeAsync();
    }

    public override async Task<Func<Task>> InterruptAsync()
    {
        await server.KillAsync();
        return server.RestartAsync;
    }

    protected override DbConnection Connect() =>
        new MySqlConnection($"Server=127.0.0.1;Port={server.Port};User=root;Database=test;Pooling=false;SslMode=Disabled");
}
