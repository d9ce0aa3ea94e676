using System.CommandLine;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Inventories;
using ActorBroker.Node.Status;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;
using BrokerOptions = ActorBroker.Model.Options.BrokerOptions;
using DiskCondition = ActorBroker.Model.DiskCondition;

namespace ActorBroker.Cli.Support;

/// <summary><c>doctor</c>: what is wrong with a cluster and with a node on this machine, and what to do.</summary>
internal sealed class DoctorCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly NodeDirectories node = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<int?> watch = CommonOptions.Number(
        "--watch-ms", "The longest time to watch groups that may be stuck, in milliseconds. Default: 40000, as in the console.");
    private readonly Option<string?> connectUrl = ConnectRestClient.UrlOption(
        "Check connectors through this worker, which also finds skipped records. By default, Connect's status topic is read.");

    public static Command Build(CommandContext context)
    {
        var self = new DoctorCommand(context);
        var command = new Command(
            "doctor", "Check a cluster, and optionally a local node, and suggest fixes. The command fails if it finds a problem.")
        {
            self.watch, self.connectUrl, self.access, self.json,
        };
        self.node.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var found = new List<Finding>();
        var options = node.IsGiven(arguments) ? node.Load(arguments) : null;
        var report = options?.Storage.DataDirs.Select(StatusSocket.Ask).FirstOrDefault(static answer => answer is not null);
        if (options is not null)
        {
            found.AddRange(Node(options, report));
            found.AddRange(report?.Phase == NodePhase.Serving ? [] : Losses(options));
        }

        var settings = access.Settings(arguments).Admin();
        try
        {
            await LookAsync(settings, arguments, options, found, cancellation);
        }
        catch (KafkaException problem)
        {
            found.Add(Finding.Problem(
                $"failed to query the cluster at {settings.BootstrapServers}: {problem.Message.TrimEnd('.')}",
                "Start its nodes, or specify other brokers with --bootstrap-server. Nodes that run but do not serve log what they wait "
                + "for. If most controllers have lost their disks, that takes storage recover-metadata (docs/operations/damage.md)"));
        }

        if (report is not null && !ServiceChecks.IsReported(report.NodeId, found))
        {
            found.AddRange(ServiceChecks.Of((report.ServiceProblems ?? []).Select(problem => (report.NodeId, problem))));
        }

        context.EndProgress();
        Show(HealthVerdict.Of(found), arguments.GetValue(json));
        return found.Exists(static one => one.Level == FindingLevel.Problem) ? ExitCode.Failed : ExitCode.Ok;
    }

    /// <summary>The node of this machine, which need not run.</summary>
    private static IEnumerable<Finding> Node(BrokerOptions options, NodeReport? report)
    {
        if (report is null)
        {
            yield return Finding.Problem(
                $"no node is running in {string.Join(", ", options.Storage.DataDirs)}", "Start the node. If it exits, check its log");
        }
        else if (report.Phase != NodePhase.Serving)
        {
            yield return Finding.Warning(
                $"node {report.NodeId} is not serving clients yet: it has been in phase {report.Phase} for {report.PhaseSeconds:F0} s",
                "Run actorbroker status --wait to follow its progress");
        }

        foreach (var directory in report?.Directories.Where(static directory => directory.Strays > 0) ?? [])
        {
            yield return Finding.Warning(
                $"{directory.Path} has {directory.Strays} unused stray replica(s), totalling {directory.StrayBytes} bytes",
                "Inspect the directories that end in -stray, then delete them");
        }

        foreach (var finding in NodeChecks.Of(options, NodeChecks.MaxOpenFilesOf(report?.Process), NodeChecks.FreeBytes))
        {
            yield return finding;
        }
    }

    /// <summary>Returns the losses for which a node waits for the operator's consent.</summary>
    private static IEnumerable<Finding> Losses(BrokerOptions options)
    {
        var files = RealFileSystem.Instance;

        // --data-dir names only one of the directories.
        var paths = options.Storage.DataDirs is [var only]
            ? [.. DirectoryRoster.Read(files, [only]).Directories.Select(static one => one.Path).Union([only])]
            : options.Storage.DataDirs;
        if (options.Storage.DataDirs is [var given] && DirectoryRoster.Read(files, [given]).Directories is [_, _, ..] used
            && used.All(one => one.Path != Path.TrimEndingDirectorySeparator(Path.GetFullPath(given))))
        {
            yield return Finding.Warning(
                $"the node's other directories were not checked, because it last used {given} at another path",
                "Run actorbroker doctor with the node's --config, where the node runs");
            yield break;
        }

        var volumes = new NodeVolumes(files, paths);
        foreach (var missing in volumes.FindMissing())
        {
            yield return Finding.Problem($"the volume that the node used at {missing.Path} is missing", volumes.Advice);
        }

        foreach (var path in paths.Where(path => new OriginMarker(files, path).IsCopy))
        {
            yield return Finding.Warning(
                $"{path} was restored from a copy, so its controller cannot complete a majority of several",
                "A single controller needs no action. Otherwise start all others. "
                + $"Or stop this node and run {volumes.AcceptCommand} if one of them is lost");
        }
    }

    /// <summary>Runs the common checks, and those that depend on this machine's network or take a while.</summary>
    private async Task LookAsync(
        ClientOptions settings, ParseResult arguments, BrokerOptions? local, List<Finding> found, CancellationToken cancellation)
    {
        context.Progress("checking brokers");
        await using var admin = new KafkaAdmin(settings, inTurn: true);
        var cluster = await admin.DescribeClusterAsync(cancellation);
        var isEncrypted = settings.Security?.Tls is not null;
        var unreachable = await AddressHealth.RunAsync(cluster.Brokers, isEncrypted, TimeProvider.System, cancellation);
        found.AddRange(unreachable);
        var brokers = await BrokerChecks.ReadSettledAsync(admin, cancellation);
        var topics = await admin.ListTopicsAsync(includeInternal: true, cancellation);
        var worker = arguments.GetValue(connectUrl);
        if (await FindLostMajorityAsync(admin, cancellation) is { } lostMajority)
        {
            found.Add(lostMajority);
            found.Add(Finding.Warning(
                "the remaining checks were skipped, because nodes without metadata do not respond",
                "Run the command again once the cluster has a controller"));
            return;
        }

        var checkup = new ClusterCheckup(admin, cluster, topics, brokers)
        {
            Consumer = worker is null ? () => access.Settings(arguments).With("enable.auto.commit", false).Consumer() : null,
            AssumedInventory = local is null ? null : Inventory.Of(local),
            SkipsBrokers = unreachable.Any(static one => one.Level == FindingLevel.Problem),
        };
        if (brokers.Any(static broker => broker.Disk == DiskCondition.Hung))
        {
            found.AddRange(checkup.Immediate([]));
            found.AddRange(await new ClusterHealth(admin, cluster, topics, []).SettingsAsync(cancellation));
            found.Add(Finding.Warning(
                "the remaining checks were skipped, because they could wait for the hung disk",
                "Run the command again once the disk has recovered, or its broker is stopped"));
            return;
        }

        context.Progress("checking disks, transactions and services");
        var report = await checkup.RunAsync(TimeProvider.System, cancellation);
        cancellation.ThrowIfCancellationRequested();
        found.AddRange([.. checkup.Immediate(report.Disks), .. report.Findings, .. report.Skipped.Select(static check => check.Finding)]);
        found.AddRange(worker is null ? [] : await ConnectChecks.OfWorkerAsync(worker, settings, cancellation));
        var groups = new GroupHealth(admin);
        if (!checkup.SkipsBrokers && await groups.LookAsync(cancellation) is { Count: > 0 } before)
        {
            var limit = arguments.GetValue(watch) is { } ms ? TimeSpan.FromMilliseconds(ms) : GroupHealth.StuckAfter;
            context.Progress($"watching {before.Count} group(s) for up to {limit.TotalSeconds:F0} s");
            List<Finding> stuck;
            var watched = TimeSpan.Zero;
            do
            {
                var pause = TimeSpan.FromSeconds(Math.Min(5, (limit - watched).TotalSeconds));
                await Task.Delay(pause, cancellation);
                watched += pause;
                stuck = [.. GroupHealth.Compare(before, await groups.LookAsync(cancellation), watched)];
            }
            while (stuck.Count > 0 && limit - watched >= TimeSpan.FromMilliseconds(1));

            found.AddRange(stuck);
        }
    }

    private static async Task<Finding?> FindLostMajorityAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(TimeSpan.FromSeconds(2));
        try
        {
            return ClusterHealth.FindLostMajority(await admin.DescribeQuorumAsync(timeout.Token));
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            // The check of the controllers repeats the request, and reports its error.
            return null;
        }
    }

    private void Show(Finding[] found, bool asJson)
    {
        if (asJson)
        {
            context.Json(found);
            return;
        }

        foreach (var one in found)
        {
            context.Line($"{(one.Level == FindingLevel.Problem ? "PROBLEM" : "WARNING")}  {char.ToUpperInvariant(one.What[0])}{one.What[1..]}.");
            context.Line($"         {one.Advice}.");
        }

        if (found.Length == 0)
        {
            context.Line("Nothing is wrong.");
        }
    }
}
