using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>The installed MariaDB on a free port of 127.0.0.1. The user <c>root</c> has no password.</summary>
public sealed class MariaDbServer(params string[] options) : ForegroundServer("ready for connections")
{
    public int Port { get; } = FreePorts.One();

    protected override async Task<ProcessStartInfo> PrepareAsync()
    {
        string[] common =
        [
            "--no-defaults", $"--datadir={Folder}/data", $"--tmpdir={Folder}", "--skip-name-resolve", "--innodb-log-file-size=8M",
            "--innodb-buffer-pool-size=16M", "--innodb-flush-log-at-trx-commit=2", "--debug-no-sync",
            .. Environment.IsPrivilegedProcess ? ["--user=root"] : Array.Empty<string>(),
        ];
        if (!Directory.Exists($"{Folder}/data"))
        {
            // Without --user, the script leaves the ownership of the installation's files alone.
            await RunAsync(new("mariadb-install-db", [.. common.Except(["--user=root"]), "--auth-root-authentication-method=normal"]));
        }

        return new("/usr/sbin/mariadbd", [.. common, $"--socket={Folder}/s", "--bind-address=127.0.0.1", $"--port={Port}", .. options]);
    }
}
