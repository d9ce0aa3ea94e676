using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>MySQL from conda-forge on a free port of 127.0.0.1. The user <c>root</c> has no password.</summary>
public sealed class MySqlServer(params string[] options) : ForegroundServer("ready for connections")
{
    public int Port { get; } = FreePorts.One();

    public string AuthorityFile => $"{Folder}/data/ca.pem";

    protected override async Task<ProcessStartInfo> PrepareAsync()
    {
        var servers = Environment.GetEnvironmentVariable("CONNECTOR_SERVERS") ?? "/var/tmp/actorbroker-servers";
        var program = $"{servers}/mysql-server/bin/mysqld";
        string[] common =
        [
            "--no-defaults", $"--datadir={Folder}/data", $"--tmpdir={Folder}", $"--user={Environment.UserName}", "--performance-schema=OFF",
            "--innodb-redo-log-capacity=64M", "--innodb-flush-log-at-trx-commit=2", "--innodb-flush-method=nosync", "--sync-binlog=0",
        ];
        if (!Directory.Exists($"{Folder}/data"))
        {
            await RunAsync(new(program, [.. common, "--initialize-insecure"]));
        }

        return new(program, [.. common, "--mysqlx=OFF", $"--socket={Folder}/s", "--bind-address=127.0.0.1", $"--port={Port}", .. options]);
    }
}
