using System.Diagnostics;
using System.Net;
using System.Text.Json;

namespace ActorBroker.Harness;

/// <summary>One node, or a cluster of which the first one is meant where none is named, driven through deploy/local-cluster or any program with the same verbs.</summary>
public sealed class Launcher(string program, string directory, int port, IReadOnlyList<string> settings, int nodes = 1)
{
    /// <summary>Gets the build of ActorBroker that the nodes run, or null for the launcher's default.</summary>
    public string? Executable { get; init; }

    /// <summary>Gets the configuration file of a new cluster, or null for the launcher's default.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>Gets the nodes' IP address, in which <c>{id}</c> is a node's id, or null for 127.0.0.1.</summary>
    public string? Host { get; init; }

    /// <summary>Gets the name of the nodes' network namespace, in which <c>{id}</c> is a node's id, or null for the caller's.</summary>
    public string? NetworkNamespace { get; init; }

    /// <summary>Gets further options of the launcher's <c>start</c> command.</summary>
    public IReadOnlyList<string> StartOptions { get; init; } = [];

    /// <summary>Where the node listens.</summary>
    public IPEndPoint Address => AddressOf(1);

    /// <summary>All nodes' processes since the last start, in the order of their ids.</summary>
    public IReadOnlyList<LaunchedProcess> Processes { get; private set; } = [];

    /// <summary>The broker's process id since the last start.</summary>
    public int ProcessId => Processes[0].Id;

    /// <summary>Where it writes its log.</summary>
    public string LogFile => LogFileOf(1);

    /// <summary>Where it keeps its partitions.</summary>
    public string DataDirectory => DataDirectoryOf(1);

    public string DataDirectoryOf(int id) => Path.Combine(directory, $"data-{id}");

    public IPEndPoint AddressOf(int id) =>
        new(Host is null ? IPAddress.Loopback : IPAddress.Parse(Host.Replace("{id}", $"{id}", StringComparison.Ordinal)), port + id - 1);

    public string LogFileOf(int id) => Path.Combine(directory, $"{id}.log");

    public void Start()
    {
        string[] config = ConfigFile is null ? [] : ["--config", ConfigFile];
        string[] host = Host is null ? [] : ["--host", Host];
        string[] network = NetworkNamespace is null ? [] : ["--netns", NetworkNamespace];
        var sets = settings.SelectMany(static setting => new[] { "--set", setting });
        Spawned(Run("start", ["--port", $"{port}", "--nodes", $"{nodes}", .. config, .. host, .. network, .. StartOptions, .. sets]));
    }

    public void Restart() => Restart(1);

    public void Restart(int id) => Spawned(Run("restart", "--node", $"{id}"));

    /// <summary>Sends a signal, such as STOP, to a node.</summary>
    public void Signal(int id, string signal) => Run("kill", "--node", $"{id}", "--signal", signal);

    /// <summary>kill -9, and waits until the process is gone.</summary>
    public void Kill()
    {
        Signal(1, "KILL");
        var clock = Stopwatch.StartNew();
        while (IsAlive && clock.Elapsed < TimeSpan.FromSeconds(10))
        {
            Thread.Yield();
        }
    }

    /// <inheritdoc cref="LaunchedProcess.IsAlive"/>
    public bool IsAlive => Processes[0].IsAlive;

    /// <inheritdoc cref="LaunchedProcess.ResidentMiB"/>
    public double ResidentMiB => Processes[0].ResidentMiB;

    /// <summary>SIGTERM, and SIGKILL after ten seconds.</summary>
    public void Stop() => Run("stop");

    private void Spawned(string json)
    {
        using var document = JsonDocument.Parse(json);
        Processes = [.. document.RootElement.GetProperty("nodes").EnumerateArray().Select(node => new LaunchedProcess(node.GetProperty("pid").GetInt32()))];
    }

    private string Run(string verb, params string[] arguments)
    {
        // Standard error is not redirected: the broker inherits nothing of ours, and the launcher's own words reach the terminal.
        var start = new ProcessStartInfo(program, [verb, "--dir", directory, .. arguments]) { RedirectStandardOutput = true };
        if (Executable is not null)
        {
            start.Environment["ACTORBROKER"] = Executable;
        }

        using var process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{program} {verb} ended with {process.ExitCode}");
    }
}
