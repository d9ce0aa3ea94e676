using System.CommandLine;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Inventories;
using ActorBroker.Node.Status;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;
using BrokerOptions = ActorBroker.Model.Options.BrokerOptions;

namespace ActorBroker.Cli.Support;

/// <summary><c>doctor</c>: what is wrong with a cluster and with a node on this machine, and what to do.</summary>
internal sealed class DoctorCommand(CommandContext context)
{
    /// <summary>The time for all requests while a node is out of service. With the start of the process, that is under 10 s.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <summary>How often the timeout restarts while every node keeps responding, because a large cluster takes longer.</summary>
    private const int MaxExtensions = 15;

    private readonly ClusterAccess access = new();
    private readonly NodeDirectories node = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<int?> watch = CommonOptions.Number(
        "--watch-ms",
        "Report groups that make no progress for this many milliseconds, and watch those that may be stuck for up to that long. "
        + "By default, the command does not wait, and reports groups after 40000, and sinks after 300000.")
        .AsDuration();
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
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);

        // A frozen local node must not delay the checks of the cluster.
        var local = Task.Run(() => options is null ? null : CheckLocalNode(options), CancellationToken.None);
        var settings = access.Settings(arguments).Admin();
        try
        {
            await CheckClusterAsync(arguments, options, local, found, deadline);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            var reason = error is KafkaException ? error.Message.TrimEnd('.') : "no response in time";
            found.AddRange(ReportChecks.Of(found is [] && (await local)?.Report is { } own ? [own] : []));
            found.Add(Finding.Problem(
                $"failed to query the cluster at {settings.BootstrapServers}: {reason}",
                "Start its nodes, or specify other brokers with --bootstrap-server. Nodes that run but do not serve log what they wait "
                + "for. If most controllers have lost their disks, that takes storage recover-metadata (docs/operations/damage.md)"));
        }

        cancellation.ThrowIfCancellationRequested();
        found.InsertRange(0, (await local)?.Findings ?? []);
        context.EndProgress();
        var verdict = HealthVerdict.Of(found);
        Show(verdict, arguments.GetValue(json));
        return Array.Exists(verdict, static one => one.Level == FindingLevel.Problem) ? ExitCode.Failed : ExitCode.Ok;
    }

    private static LocalNode CheckLocalNode(BrokerOptions options)
    {
        var status = options.Storage.DataDirs.Select(StatusSocket.Ask).FirstOrDefault(static answer => answer is not null);
        var report = status is null
            ? null
            : options.Storage.DataDirs.Select(StatusSocket.AskForSelfReport).FirstOrDefault(static answer => answer is not null);
        List<Finding> findings =
        [
            .. Node(options, status), .. status?.Phase == NodePhase.Serving ? [] : Losses(options),

            // A node that reports its directories knows whether they are full.
            .. NodeChecks.Of(options, NodeChecks.MaxOpenFilesOf(status?.Process), report is null ? NodeChecks.FreeBytes : static _ => null),
        ];
        report ??= status is null ? null : new SelfReport(status.NodeId) { ServiceProblems = status.ServiceProblems ?? [] };
        return new(report, findings);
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

    /// <summary>Runs the common checks. The findings so far remain if a request fails.</summary>
    private async Task CheckClusterAsync(
        ParseResult arguments, BrokerOptions? options, Task<LocalNode?> local, List<Finding> found, CancellationTokenSource deadline)
    {
        context.Progress("reading the nodes' reports");
        var cancellation = deadline.Token;
        var settings = access.Settings(arguments);
        using var contact = await ClusterContact.OpenAsync(settings, cancellation);
        var (admin, cluster, reports) = (contact.Admin, contact.Cluster, contact.Reports.With((await local)?.Report));
        var isWhole = reports.IsWhole;
        RestartTimeoutIfWhole();

        // These need no further request, so they are reported even if the cluster stops responding.
        found.AddRange([.. contact.Refused, .. ReportChecks.OfMissing(reports, cluster.Brokers).Where(IsNew)]);
        found.AddRange(ReportChecks.Of(reports.Nodes));
        if (await FindLostMajorityAsync(admin, cancellation) is { } lostMajority)
        {
            found.Clear();
            found.Add(lostMajority);
            found.Add(Finding.Warning(
                "the remaining checks were skipped, because nodes without metadata do not respond",
                "Run the command again once the cluster has a controller"));
            return;
        }

        RestartTimeoutIfWhole();
        var brokers = reports.Silent is []
            ? await BrokerChecks.ReadSettledAsync(admin, cancellation)
            : await BrokerChecks.ReadAsync(admin, cancellation);
        var topics = await admin.ListTopicsAsync(includeInternal: true, cancellation);
        if (arguments.GetValue(watch) is > 0 and var watchMs)
        {
            context.Progress("watching groups that may be stuck");
            var time = TimeSpan.FromMilliseconds(watchMs);
            deadline.CancelAfter(time + Timeout);
            var responsive = cluster.Brokers.Where(broker => !reports.Silent.Contains(broker.NodeId)).ToList();
            await LagChecks.WatchAsync(admin, responsive, time, cancellation);
            deadline.CancelAfter(Timeout);
        }

        var worker = arguments.GetValue(connectUrl);
        var checkup = new ClusterCheckup(admin, cluster, topics, brokers)
        {
            Consumer = worker is null ? () => access.Settings(arguments).With("enable.auto.commit", false).Consumer() : null,
            GroupStallMs = arguments.GetValue(watch) is { } ms ? Math.Max(0, ms) : null,
            AssumedInventory = options is null ? null : Inventory.Of(options),
        };

        context.Progress("checking topics, groups and services");
        var checking = checkup.RunAsync(reports, TimeProvider.System, cancellation);
        if (isWhole && checkup.Immediate(new CheckupReport()).All(static finding => finding.Level != FindingLevel.Problem))
        {
            deadline.CancelAfter(Timeout);
            await ExtendWhileResponsiveAsync(checking, settings, deadline);
        }

        var report = await checking;
        found.AddRange([.. checkup.Immediate(report), .. report.Findings.Where(IsNew), .. report.Describe(report.Skipped)]);
        if (settings.Admin().Security?.Tls is not null)
        {
            // Kafka and release 1.0.0 do not report their certificates.
            var earlier = cluster.Brokers.Where(broker => reports.Nodes.Any(node => node.Node == broker.NodeId && node.Version == 0));
            found.AddRange(await AddressHealth.RunAsync([.. earlier], isEncrypted: true, TimeProvider.System, CancellationToken.None));
        }

        found.AddRange(worker is null ? [] : await ConnectChecks.OfWorkerAsync(worker, settings.Admin(), cancellation));

        // A cluster whose nodes all respond is only slow, which must not be reported as an outage.
        void RestartTimeoutIfWhole()
        {
            if (isWhole)
            {
                deadline.CancelAfter(Timeout);
            }
        }

        // A connection attempt gives the precise reason, so it replaces the finding about the same broker's missing response.
        bool IsNew(Finding finding) => finding.Outage is not { Kind: OutageKind.Address, Nodes: [var node] }
            || !contact.Refused.Any(other => other.Outage!.Nodes.Contains(node));
    }

    /// <summary>The requests use other connections than the checks, which would delay them.</summary>
    private static async Task ExtendWhileResponsiveAsync(Task checking, ClientSettings settings, CancellationTokenSource deadline)
    {
        for (var extension = 0; extension < MaxExtensions; extension++)
        {
            if (await Task.WhenAny(checking, Task.Delay(Timeout / 2)) == checking)
            {
                return;
            }

            try
            {
                using var contact = await ClusterContact.OpenAsync(settings, deadline.Token);
                if (!contact.Reports.IsWhole)
                {
                    return;
                }
            }
            catch (Exception error) when (error is KafkaException or OperationCanceledException)
            {
                return;
            }

            deadline.CancelAfter(Timeout);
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

    private sealed record LocalNode(SelfReport? Report, List<Finding> Findings);
}
