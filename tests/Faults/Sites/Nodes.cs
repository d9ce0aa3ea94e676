using System.Diagnostics;
using System.Globalization;
using System.Net;
using ActorBroker.Client;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>Nodes that <c>deploy/local-cluster</c> runs in a directory, each with the program that it is told.</summary>
/// <param name="count">How many; one is alone, more are a cluster.</param>
/// <param name="port">Of the first one.</param>
/// <param name="config">The settings file of all programs; null for that of this checkout.</param>
internal sealed class Nodes(string directory, int count, int port, string? config = null)
{
    public const string HttpSetting = "console.listener=127.0.0.1:{port+300}";

    public const string AmqpSetting = "amqp.listener=127.0.0.1:{port+310}";

    public const string MqttSetting = "mqtt.listener=127.0.0.1:{port+310}";

    private const string LocalCluster = "deploy/local-cluster";

    /// <summary>The program with which each node was started last.</summary>
    private readonly Dictionary<int, string> programs = [];

    private Launcher launcher = new(LocalCluster, directory, port, [], count);

    /// <summary>Gets or sets the time after which a wait has stalled. It suits a busy machine, and measures nothing.</summary>
    public static TimeSpan Limit { get; set; } = TimeSpan.FromMinutes(3);

    /// <summary>Gets the nodes' IP address, in which <c>{id}</c> is a node's id.</summary>
    public string Host { get; init; } = "127.0.0.1";

    /// <inheritdoc cref="Launcher.NetworkNamespace"/>
    public string? NetworkNamespace { get; init; }

    /// <summary>Gets the script that starts and signals the nodes.</summary>
    public string Script { get; init; } = LocalCluster;

    /// <summary>Gets the user who administers the cluster.</summary>
    public Credentials Operator { get; init; } = Credentials.Anonymous;

    /// <inheritdoc cref="Launcher.StartOptions"/>
    public List<string> StartOptions { get; } = [];

    /// <summary>Gets the settings that precede a site's own on every node.</summary>
    public List<string> BaseSettings { get; } = [];

    public IEnumerable<int> Ids => Enumerable.Range(1, count);

    public string Bootstrap => string.Join(',', Ids.Select(id => $"{HostOf(id)}:{port + id - 1}"));

    public string Directory => directory;

    public int Count => count;

    /// <summary>Gets the first node's AMQP port, if the nodes were started with <see cref="AmqpSetting"/>.</summary>
    public int AmqpPort => port + 310;

    /// <summary>A port of a first node: those of the others, and those at which nodes talk to each other, are free as well.</summary>
    public static int FreePort() => FreePorts.With(1, 2, 101, 102, 103, 201, 202, 203, 300, 301, 302, 310, 311, 312);

    /// <summary>Returns a node's MQTT port, if the nodes were started with <see cref="MqttSetting"/>.</summary>
    public int MqttPort(int id) => port + 309 + id;

    /// <summary>Returns a node's HTTP address, if the nodes were started with the port of <see cref="HttpSetting"/>.</summary>
    public Uri HttpAddressOf(int id) => new($"{(Operator.Kafka?.Tls is null ? "http" : "https")}://{HostOf(id)}:{port + 299 + id}");

    public string HostOf(int id) => Host.Replace("{id}", $"{id}", StringComparison.Ordinal);

    public IPEndPoint EndPointOf(int id) => new(IPAddress.Parse(HostOf(id)), port + id - 1);

    /// <summary>Returns the address at which a node listens for the other nodes.</summary>
    public IPEndPoint ClusterEndPointOf(int id) => new(IPAddress.Parse(HostOf(id)), port + 100 + id);

    public LaunchedProcess ProcessOf(int id) =>
        new(int.Parse(File.ReadAllText(Path.Combine(directory, $"{id}.pid")), CultureInfo.InvariantCulture));

    public KafkaAdmin CreateAdmin() => new(new ClientOptions { BootstrapServers = Bootstrap, Security = Operator.Kafka });

    public string DataOf(int id) => launcher.DataDirectoryOf(id);

    /// <summary>Returns one of the first node's settings as <c>key=value</c>.</summary>
    public string SettingOf(string key) =>
        File.ReadLines(Path.Combine(directory, "1.settings")).Last(line => line.StartsWith($"{key}=", StringComparison.Ordinal));

    public string LogOf(int id) => File.ReadAllText(launcher.LogFileOf(id));

    /// <summary>Starts all, and waits until they are a whole cluster.</summary>
    public Task StartAsync(string program, params IEnumerable<string> settings)
    {
        Launch(program, settings);
        return AwaitWholeAsync();
    }

    /// <summary>Starts all nodes, and does not wait for them.</summary>
    public void Launch(string program, IEnumerable<string> settings)
    {
        launcher = new Launcher(Script, directory, port, [.. BaseSettings, .. settings], count)
        {
            Executable = program,
            ConfigFile = config,
            Host = Host,
            NetworkNamespace = NetworkNamespace,
            StartOptions = StartOptions,
        };
        launcher.Start();
        foreach (var id in Ids)
        {
            programs[id] = program;
        }
    }

    /// <summary>Starts one more node in the cluster. It does not become one of <see cref="Ids"/>.</summary>
    public void Add(int id, string program, IEnumerable<string> settings)
    {
        var common = BaseSettings.Select(setting => setting.Replace("{id}", $"{id}", StringComparison.Ordinal));
        string[] shared = [SettingOf("controller.quorum.voters"), SettingOf("cluster.cookie"), .. common];
        var sets = shared.Concat(settings).SelectMany(static setting => new[] { "--set", setting });
        programs[id] = program;
        Run(program, Script, ["add", "--dir", directory, "--node", $"{id}", "--port", $"{port + id - 1}", .. sets]);
    }

    /// <summary>Restarts a node with a program, by the operators' script, which waits for a healthy cluster before and after.</summary>
    public void Roll(int id, string program)
    {
        programs[id] = program;
        Run(
            program,
            "deploy/rolling-restart",
            [
                "--bootstrap-server", Bootstrap, "--nodes", string.Join(',', Ids), "--wait-ms", $"{Limit.TotalMilliseconds}",
                "--restart", $"if [ {{}} = {id} ]; then {StopAndStart(id)}; fi", .. Operator.Arguments,
            ]);
    }

    /// <summary>Restarts a node with a program, and does not check the other nodes.</summary>
    public void Replace(int id, string program)
    {
        programs[id] = program;
        Run(program, "bash", ["-c", StopAndStart(id)]);
    }

    /// <summary>Starts nodes again with their programs, as soon as they have exited.</summary>
    public void Restart(params IEnumerable<int> ids)
    {
        foreach (var id in ids)
        {
            Run(programs[id], Script, ["restart", "--dir", directory, "--node", $"{id}"]);
        }
    }

    /// <summary>Freezes all nodes before it kills them, so that none reacts to the loss of another.</summary>
    public void Kill()
    {
        foreach (var signal in new[] { "STOP", "KILL" })
        {
            for (var id = 1; id <= count; id++)
            {
                launcher.Signal(id, signal);
            }
        }
    }

    /// <summary>Kills the first node, and starts it again after an action on its files.</summary>
    public void Crash(Action whileDown)
    {
        launcher.Kill();
        whileDown();
        launcher.Restart();
    }

    /// <inheritdoc cref="Launcher.Signal"/>
    public void Signal(int id, string signal) => launcher.Signal(id, signal);

    public void Stop() => launcher.Stop();

    /// <summary>Done when a condition holds.</summary>
    /// <exception cref="TimeoutException">It does not in time.</exception>
    public static async Task Await(string what, Func<Task<bool>> condition)
    {
        var clock = Stopwatch.StartNew();
        while (!await IsSo(condition))
        {
            if (clock.Elapsed > Limit)
            {
                throw new TimeoutException($"not within {Limit.TotalSeconds} s: {what}");
            }

            await Task.Delay(50);
        }
    }

    private Task AwaitWholeAsync() => Await("all nodes are up", async () =>
    {
        await using var admin = CreateAdmin();
        return (await admin.DescribeClusterAsync()).Brokers.Count == count;
    });

    /// <summary>Nodes that start answer with errors at first.</summary>
    private static async Task<bool> IsSo(Func<Task<bool>> condition)
    {
        try
        {
            return await condition();
        }
        catch (KafkaException)
        {
            return false;
        }
    }

    private string StopAndStart(int id) =>
        $"{LocalCluster} kill --dir '{directory}' --node {id} --signal TERM 2>&1; {LocalCluster} restart --dir '{directory}' --node {id}";

    private static void Run(string program, string command, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(command, arguments) { RedirectStandardOutput = true, Environment = { ["ACTORBROKER"] = program } };
        using var process = Process.Start(start) ?? throw new InvalidOperationException($"{command} did not start");
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{command} ended with {process.ExitCode}: {output}");
        }
    }
}
