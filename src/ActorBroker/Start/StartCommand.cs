using ActorBroker.Configuration;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Options;
using ActorBroker.Node;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;
using ActorBroker.Services;
using ActorBroker.Storage;

namespace ActorBroker.Start;

/// <summary>Runs a node until it is asked to stop.</summary>
internal static class StartCommand
{
    /// <summary>Runs until SIGTERM, SIGINT or <paramref name="cancellation"/>; the result is the process's exit code.</summary>
    public static Task<int> RunAsync(IReadOnlyList<string> args, CancellationToken cancellation) => RunAsync(args, null, cancellation);

    /// <param name="opened">Called when the node has opened its logs.</param>
    public static async Task<int> RunAsync(IReadOnlyList<string> args, Action? opened, CancellationToken cancellation)
    {
        StartPreload.Begin();
        LoadedOptions loaded;
        SettingSources sources;
        IDisposable? zooKeeperClaim;
        try
        {
            sources = StartArguments.Parse(args);
            loaded = MemoryDefaults.Apply(OptionsLoader.Load(sources));
            zooKeeperClaim = loaded.ZooKeeper?.Claim();
        }
        catch (OptionsException error)
        {
            await Console.Error.WriteLineAsync("actorbroker cannot start with these settings:", CancellationToken.None);
            foreach (var problem in error.Problems)
            {
                await Console.Error.WriteLineAsync($"  {problem}", CancellationToken.None);
            }

            if (ImageCommands.IsImage)
            {
                await Console.Error.WriteLineAsync(
                    "To set a key such as cluster.cookie, use the variable ACTORBROKER__CLUSTER__COOKIE.", CancellationToken.None);
            }

            return ExitCode.Usage;
        }

        using var claim = zooKeeperClaim;
        var noDumps = loaded.Options.CrashDumpDirectory is { } dumps ? CrashDumps.Enable(dumps) : null;
        using var log = new ConsoleLog(Console.Out, loaded.Options.LogLevel, loaded.Options.LogFormat);
        var settings = log.CreateLogger("settings");
        foreach (var warning in loaded.Warnings)
        {
            StartTrace.OddSetting(settings, warning);
        }

        if (noDumps is not null)
        {
            StartTrace.OddSetting(settings, noDumps);
        }

        foreach (var finding in NodeChecks.Of(loaded.Options, NodeChecks.MaxOpenFilesOf(process: null), NodeChecks.FreeBytes))
        {
            StartTrace.Off(settings, finding.What, finding.Advice);
        }

        BrokerNode? node = null;
        try
        {
            await RunAsync(loaded, sources, log, OnOpened, cancellation).ConfigureAwait(false);
            return ExitCode.Ok;
        }
        catch (Exception error) when (node is { Ready.IsCompletedSuccessfully: false } && error is not ListenerException
            && loaded.FindAkkaTuning() is [_, ..] tuning)
        {
            // Akka.NET's exceptions rarely name a key, and no check can foresee every combination of values.
            var reason = (error is IOException ? error : RootOf(error)).Message.TrimEnd('.');
            var keys = string.Join(", ", tuning.Select(static setting => $"{setting.Name} ({setting.Place})"));
            var logger = log.CreateLogger("ActorBroker");
            StartTrace.FailureDetails(logger, error);
            StartTrace.CannotRun(logger, $"{reason}. The cause may be one of these settings of Akka.NET: {keys}");
            return ExitCode.Failed;

            static Exception RootOf(Exception outer) => outer.InnerException is { } inner ? RootOf(inner) : outer;
        }
        catch (Exception e) when (e is LogDirectoryException or ListenerException or IOException or UnauthorizedAccessException)
        {
            StartTrace.CannotRun(log.CreateLogger("ActorBroker"), e.Message + ImageBanner.AdviceFor(e));
            return ExitCode.Failed;
        }

        void OnOpened(BrokerNode started)
        {
            node = started;
            opened?.Invoke();
        }
    }

    /// <inheritdoc cref="NodeEnvironment.DescribeSettings"/>
    internal static Func<IReadOnlyList<EffectiveSetting>, IReadOnlyList<EffectiveSetting>> DescribeSettingsOf(LoadedOptions loaded) =>
        akka => SettingsDescription.Of(loaded, akka);

    private static async Task RunAsync(
        LoadedOptions loaded, SettingSources sources, ConsoleLog log, Action<BrokerNode> opened, CancellationToken cancellation)
    {
        var options = loaded.Options;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var signals = new Signals(stop.Cancel);
        await using var services = new NodeServices(options, ServiceCatalog.Of(options), TimeProvider.System, log)
        {
            Hazards =
            [
                .. loaded.Hazards,
                .. NodeChecks.OfSettings(options).Select(static finding => (finding.What, finding.Advice)),
            ],
        };
        using var guard = new GarbageGuard(services.Memory);
        var environment = new NodeEnvironment
        {
            Loggers = log,
            LogLevels = log.Levels,
            Settings = () => WithLevels(SettingsComparison.Compare(loaded, sources), options.LogLevel, log.Levels),
            DescribeSettings = DescribeSettingsOf(loaded),
        };
        await using var node = await BrokerNode.StartAsync(options, services.Attach(environment)).ConfigureAwait(false);
        services.Follow(node);
        opened(node);
        _ = SystemdNotifier.FromEnvironment(log)?.ReportAsync(services.WaitUntilReadyAsync(stop.Token), stop.Token);
        using var memory = new BurstMemory();
        signals.OnUser(() => StartTrace.Actors(log.CreateLogger("ActorBroker"), node.DescribeActors()));
        await using var stopping = stop.Token.Register(() => _ = StopAsync(services, node)).ConfigureAwait(false);
        if (ImageCommands.IsImage)
        {
            _ = AnnounceInImageAsync(loaded, node, services, log, stop.Token);
        }
        else if (options.LogFormat == LogFormat.Plain)
        {
            _ = node.Ready.ContinueWith(_ => StartBanner.Write(Console.Out, options, node.ClusterId, node.Listeners, services.Url),
                CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        }

        await node.Ended.ConfigureAwait(false);
    }

    private static async Task AnnounceInImageAsync(
        LoadedOptions loaded, BrokerNode node, NodeServices services, ConsoleLog log, CancellationToken stop)
    {
        var options = loaded.Options;
        var hasClients = options.Node.Roles.HasFlag(NodeRoles.Broker);
        _ = ImageHealth.ServeAsync(
            () => node.Ready.IsCompletedSuccessfully && (!hasClients || node.Listeners.Count > 0) && !services.IsImporting,
            () => services.Url, stop);
        await services.WaitUntilReadyAsync(stop).ConfigureAwait(false);
        if (hasClients && loaded.FirstTopics.Count > 0)
        {
            await ImageTopicCreator.RunAsync(loaded, node, log.CreateLogger("Image"), stop).ConfigureAwait(false);
        }

        // Tools wait for this line, whatever the log level is.
        log.SetLevel("Image", LogSeverity.Info);
        StartTrace.Ready(log.CreateLogger("Image"), ImageBanner.ReadyMarkers(loaded));
        if (options.LogFormat == LogFormat.Plain)
        {
            ImageBanner.Write(Console.Out, options, node.ClusterId, node.Listeners, services.Url);
        }
    }

    private static async Task StopAsync(NodeServices services, BrokerNode node)
    {
        await services.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await node.StopAsync().ConfigureAwait(false);
    }

    /// <summary>With the levels of loggers that were set at run time: they do not outlive the process.</summary>
    private static SettingsReport WithLevels(SettingsReport report, LogSeverity started, LogLevels levels) => report with
    {
        Settings =
        [
            .. report.Settings,
            .. levels.All.Where(logger => logger.Value != started)
                .Select(logger => new SettingReport($"level of the logger {logger.Key}", Text(started), Text(logger.Value), Text(started), null) { IsChanged = true }),
        ],
    };

    private static string Text(LogSeverity level) => level.ToString().ToLowerInvariant();
}
