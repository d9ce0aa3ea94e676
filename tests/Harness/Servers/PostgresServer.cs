using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>
/// The installed PostgreSQL on a free port of 127.0.0.1, with logical decoding enabled. The superuser is
/// <see cref="User"/> and needs no password.
/// </summary>
public sealed class PostgresServer : IAsyncDisposable
{
    public const string User = "postgres";

    private const string Installations = "/usr/lib/postgresql";

    private static readonly string[] DefaultSettings =
    [
        "listen_addresses=127.0.0.1", "unix_socket_directories=", "wal_level=logical", "fsync=off", "shared_buffers=32MB",
        "dynamic_shared_memory_type=mmap", "max_replication_slots=100", "max_wal_senders=40", "timezone=UTC",
    ];

    private readonly ConcurrentQueue<string> log = new();
    private readonly string[] settings;
    private Process? server;
    private int databases;

    private PostgresServer(string[] settings) => this.settings = [.. DefaultSettings, $"port={Port}", .. settings];

    public int Port { get; } = FreePorts.One();

    /// <summary>Gets the data directory. It is outside <see cref="Scratch"/>, which the server's user may not enter.</summary>
    public string DataDirectory { get; } = Path.Combine(Path.GetTempPath(), $"postgres-tests-{Guid.NewGuid():N}");

    /// <summary>Creates a database cluster and starts the server.</summary>
    /// <param name="settings">Server settings, each as <c>name=value</c>.</param>
    public static async Task<PostgresServer> StartAsync(params string[] settings)
    {
        var postgres = new PostgresServer(settings);
        await RunAsync(Tool("initdb"), "", ["-N", "-A", "trust", "-U", User, "-E", "UTF8", "--locale=C", "-D", postgres.DataDirectory]);
        await postgres.RestartAsync();
        return postgres;
    }

    /// <summary>Returns the path of one of PostgreSQL's programs, such as <c>pgbench</c>.</summary>
    public static string Tool(string name) => Directory.Exists(Installations)
        ? Path.Combine(Directory.GetDirectories(Installations).Max()!, "bin", name)
        : throw new InvalidOperationException("PostgreSQL is not installed. Run tests/Suites/Connectors/run, which installs it.");

    /// <summary>Returns a connection string for Npgsql.</summary>
    public string ConnectionString(string database) => $"Host=127.0.0.1;Port={Port};Username={User};Database={database};Pooling=false";

    /// <summary>Creates an empty database and returns its name.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        var name = $"db{Interlocked.Increment(ref databases)}";
        await SqlAsync("postgres", $"CREATE DATABASE {name} STRATEGY FILE_COPY");
        return name;
    }

    /// <summary>Runs a script with <c>psql</c> and returns a line for each row, with <c>|</c> between the columns.</summary>
    public Task<string> SqlAsync(string database, string script) =>
        RunAsync(Tool("psql"), script, ["-XqAt", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", $"{Port}", "-U", User, database]);

    /// <summary>Writes a file into the data directory, readable only by the server's user.</summary>
    public Task WriteFileAsync(string name, string content) =>
        RunAsync("sh", content, ["-c", "umask 077; cat >\"$0\"", Path.Combine(DataDirectory, name)]);

    /// <summary>Sends SIGKILL to the server and all its backends.</summary>
    public async Task KillAsync()
    {
        using var running = Interlocked.Exchange(ref server, null);
        if (running is not null)
        {
            running.Kill(entireProcessTree: true);
            await running.WaitForExitAsync();
        }
    }

    /// <summary>Kills the server if it is running, starts it, and waits until it accepts connections.</summary>
    public async Task RestartAsync()
    {
        await KillAsync();
        await Eventually.Holds(TryStartAsync, "PostgreSQL starts", () => string.Join('\n', log.TakeLast(10)));
    }

    public async ValueTask DisposeAsync()
    {
        if (server is { HasExited: false })
        {
            // Unlike SIGKILL, this releases the shared memory segment.
            await RunAsync(Tool("pg_ctl"), "", ["stop", "-m", "immediate", "-D", DataDirectory]);
        }

        await KillAsync();
        Directory.Delete(DataDirectory, recursive: true);
    }

    // The server exits immediately while a killed backend is still attached to the shared memory.
    private async Task<bool> TryStartAsync()
    {
        await KillAsync();
        var ready = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        server = Spawn(Tool("postgres"), ["-D", DataDirectory, .. settings.Select(setting => "--" + setting)]);
        server.ErrorDataReceived += (_, line) =>
        {
            log.Enqueue(line.Data ?? "");
            if (line.Data is null || line.Data.Contains("ready to accept connections", StringComparison.Ordinal))
            {
                ready.TrySetResult(line.Data is not null);
            }
        };
        server.BeginErrorReadLine();
        return await ready.Task.WaitAsync(Eventually.Deadline);
    }

    private static async Task<string> RunAsync(string program, string input, string[] arguments)
    {
        using var process = Spawn(program, arguments);
        var output = process.StandardOutput.ReadToEndAsync();
        var errors = process.StandardError.ReadToEndAsync();
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? (await output).TrimEnd('\n')
            : throw new InvalidOperationException($"{program} failed: {await errors}");
    }

    private static Process Spawn(string program, string[] arguments) => Process.Start(new ProcessStartInfo(program, arguments)
    {
        // PostgreSQL does not run as root.
        UserName = Environment.IsPrivilegedProcess ? User : "",
        WorkingDirectory = "/",
        Environment = { ["LC_ALL"] = "C", ["PGCLIENTENCODING"] = "UTF8", ["PGSSLMODE"] = "disable" },
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;
}
