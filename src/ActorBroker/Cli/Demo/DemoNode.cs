using System.Text.Json;
using ActorBroker.Configuration;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Server.Network;
using ActorBroker.Services;
using ActorBroker.Start;
using ActorBroker.Storage;

namespace ActorBroker.Cli.Demo;

/// <summary>A node on loopback that keeps all its files, including its log, in the demo's directory.</summary>
internal sealed class DemoNode : IAsyncDisposable
{
    // Fewer internal partitions and no rebalance delay shorten the start. Frequent commits keep the lag on the pages current.
    private static readonly string[] FixedSettings =
    [
        "groups.offsets-topic.num-partitions=1", "transactions.state-topic.num-partitions=1", "share-groups.state-topic.num-partitions=1",
        "connect.offset-partitions=1", "connect.status-partitions=1", "connect.offset-flush-interval=1s",
        "groups.initial-rebalance-delay=0", "groups.streams.initial-rebalance-delay=0", "groups.streams.assignment-interval=0",
        "amqp.listener=127.0.0.1:0", "mqtt.listener=127.0.0.1:0", $"mqtt.rules={DemoTill.Rule}",
    ];

    private readonly string logPath;
    private readonly StreamWriter logFile;
    private readonly ConsoleLog log;
    private readonly NodeServices services;
    private readonly NodeEnvironment environment;
    private BrokerNode? node;

    /// <summary>Opens the console's port. A port of 0 selects any free port.</summary>
    public DemoNode(TemporaryDirectory directory, int port, int consolePort)
    {
        // The environment is not a source: its variables could name the directories or the voters of a real cluster.
        var sources = new SettingSources
        {
            DataDir = directory.Add("data"),
            Listeners = [$"127.0.0.1:{port}"],
            Sets =
            [
                .. FixedSettings, $"console.listener=127.0.0.1:{consolePort}", $"sql.state-dir={directory.Add("state")}",
                $"sql.spill-directory={directory.Add("spill")}",
                $"connect.allowed-paths=[\"{JsonEncodedText.Encode(directory.Add("files"))}\"]",
            ],
        };
        var loaded = MemoryDefaults.Apply(OptionsLoader.Load(sources));
        logPath = Path.Combine(directory.FullName, "node.log");
        logFile = new StreamWriter(logPath);
        log = new ConsoleLog(logFile, loaded.Options.LogLevel, LogFormat.Plain);
        environment = new()
        {
            Loggers = log,
            LogLevels = log.Levels,
            Settings = () => SettingsComparison.Compare(loaded, sources),
            DescribeSettings = akka => SettingsDescription.Of(loaded, akka),
        };
        services = new NodeServices(loaded.Options, ServiceCatalog.Of(loaded.Options), TimeProvider.System, log);
    }

    /// <summary>Gets a task that completes when the node stops.</summary>
    public Task Ended => node?.Ended ?? Task.CompletedTask;

    /// <summary>Starts the node, and waits until it serves clients.</summary>
    /// <exception cref="CommandException">A port or the directory cannot be used.</exception>
    public async Task<DemoAddresses> StartAsync(CancellationToken cancellation)
    {
        var console = services.Url ?? throw new CommandException(
            $"failed to listen on {services.Options.Console.Listener}. Choose another port with --console-port.");
        try
        {
            node = await BrokerNode.StartAsync(services.Options, services.Attach(environment));
            services.Follow(node);
            await node.Ready.WaitAsync(cancellation);
            return new DemoAddresses(
                $"127.0.0.1:{node.Listeners[0].AdvertisedPort}", console.TrimEnd('/'), $"{services.AddressOf("amqp.listener")}",
                $"{services.AddressOf("mqtt.listener")}");
        }
        catch (Exception error) when (error is ListenerException or LogDirectoryException)
        {
            throw new CommandException($"failed to start the demo's node: {error.Message}");
        }
    }

    /// <summary>Returns the last lines of the log, which is deleted when the demo ends.</summary>
    public string ReadEndOfLog()
    {
        using var reader = new StreamReader(new FileStream(logPath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return string.Join('\n', reader.ReadToEnd().TrimEnd().Split('\n').TakeLast(20));
    }

    public async ValueTask DisposeAsync()
    {
        await services.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (node is not null)
        {
            await node.DisposeAsync();
        }

        log.Dispose();
        await logFile.DisposeAsync();
    }
}

/// <summary>The addresses of a running demo.</summary>
/// <param name="Console">The console's URL, without a trailing slash.</param>
internal sealed record DemoAddresses(string BootstrapServer, string Console, string Amqp, string Mqtt);
