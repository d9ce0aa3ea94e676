using System.Net;
using ActorBroker.Configuration;
using ActorBroker.Node;
using ActorBroker.Start;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests;

/// <summary>A node in this process, on a free port, with data directories that go with it.</summary>
public sealed class RunningNode : IAsyncLifetime
{
    private readonly DirectoryInfo directory = Scratch.Create("node");
    private BrokerNode? node;

    public IPEndPoint EndPoint { get; } = new(IPAddress.Loopback, FreePorts.One());

    public string Address => EndPoint.ToString();

    public string DataDirectory => directory.FullName;

    /// <summary>Besides those that tests want anyway, as <c>--set</c> takes them.</summary>
    public string[] Settings { get; init; } = [];

    /// <summary>What the node takes from the process.</summary>
    public NodeEnvironment Environment { get; init; } = new();

    /// <summary>The name of the listener, which is also its security protocol.</summary>
    public string Listener { get; init; } = "PLAINTEXT";

    /// <summary>What the node says; null for nowhere.</summary>
    internal ConsoleLog? Log { get; init; }

    /// <summary>The data directories in <see cref="DataDirectory"/>; none: that itself is the only one.</summary>
    public IReadOnlyList<string> SubDirectories { get; init; } = [];

    /// <summary>Where the node answers for its metrics, when its settings say so.</summary>
    public Uri MetricsAddress => new($"http://127.0.0.1:{node!.MetricsPort}/metrics");

    /// <summary>A look at the node from inside.</summary>
    internal NodeParts Parts => node!.Parts!;

    public async Task InitializeAsync()
    {
        var sources = new SettingSources
        {
            DataDir = DataDirectory,
            Listeners = [$"{Listener}://{Address}"],
            Sets =
            [
                "group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2",

                // The audit topic would appear at any moment after a test's first change, and alter what the test counts.
                "audit.default-topic=false", .. Settings,
            ],
        };
        var loaded = OptionsLoader.Load(sources);
        var options = loaded.Options;
        if (SubDirectories.Count > 0)
        {
            options = options with { Storage = options.Storage with { DataDirs = [.. SubDirectories.Select(name => Path.Combine(DataDirectory, name))] } };
        }

        node = await BrokerNode.StartAsync(options, Environment with
        {
            Loggers = Log is { } log ? log : Environment.Loggers,
            LogLevels = Log?.Levels,
            Settings = () => SettingsComparison.Compare(loaded, sources),
        });
        await node.Ready.WaitAsync(Eventually.Deadline);
    }

    public async Task DisposeAsync()
    {
        await Stop();
        directory.Delete(recursive: true);
    }

    /// <summary>Stops the node in order and starts it again on its data.</summary>
    public async Task Restart()
    {
        await Stop();
        await InitializeAsync();
    }

    /// <summary>Restarts the node, and lets a test work on its directories in between.</summary>
    public async Task Restart(Func<Task> whileStopped)
    {
        await Stop();
        try
        {
            await whileStopped();
        }
        finally
        {
            await InitializeAsync();
        }
    }

    /// <summary>Runs a command against the node.</summary>
    internal Task<Cli.CommandRun> Run(string input, params string[] args) => Cli.CommandRun.Of(input, [.. args, "--bootstrap-server", Address]);

    private async Task Stop()
    {
        await node!.StopAsync().WaitAsync(Eventually.Deadline);
        await node.DisposeAsync();
    }
}
