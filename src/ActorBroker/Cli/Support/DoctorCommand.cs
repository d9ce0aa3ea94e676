using System.CommandLine;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Options;
using ActorBroker.Cli.Transactions;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Node.Status;
using DiskCondition = ActorBroker.Model.DiskCondition;

namespace ActorBroker.Cli.Support;

/// <summary><c>doctor</c>: what is wrong with a cluster and with a node on this machine, and what to do.</summary>
internal sealed class DoctorCommand(CommandContext context)
{
    /// <summary>Minutes, as for <c>transactions --find-hanging</c>: what wrote later may still be ended.</summary>
    private const int LongestTransactionMinutes = 15;

    private readonly ClusterAccess access = new();
    private readonly NodeDirectories node = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<int?> watch = CommonOptions.Number(
        "--watch-ms", "How long to watch groups that may be stuck, in milliseconds. Skipped if there are none. Default: 10000.");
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
        if (node.IsGiven(arguments))
        {
            found.AddRange(Node(arguments));
        }

        var settings = access.Settings(arguments).Admin();
        try
        {
            await using var admin = new KafkaAdmin(settings, inTurn: true);
            var watched = TimeSpan.FromMilliseconds(arguments.GetValue(watch) ?? 10_000);
            if (await LookAsync(admin, settings.Security?.Tls is not null, watched, found, cancellation))
            {
                found.AddRange(await CheckConnectorsAsync(admin, settings, arguments, cancellation));
            }
        }
        catch (KafkaException problem)
        {
            found.Add(Finding.Problem(
                $"failed to query the cluster at {settings.BootstrapServers}: {problem.Message.TrimEnd('.')}",
                "Start its nodes, or specify other brokers with --bootstrap-server"));
        }

        context.EndProgress();
        Show([.. found.OrderBy(static one => one.Level)], arguments.GetValue(json));
        return found.Exists(static one => one.Level == FindingLevel.Problem) ? ExitCode.Failed : ExitCode.Ok;
    }

    /// <summary>The node of this machine, which need not run.</summary>
    private IEnumerable<Finding> Node(ParseResult arguments)
    {
        var options = node.Load(arguments);
        var report = options.Storage.DataDirs.Select(StatusSocket.Ask).FirstOrDefault(static answer => answer is not null);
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

        foreach (var problem in report?.ServiceProblems ?? [])
        {
            yield return ServiceChecks.Of(report!.NodeId, problem);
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

    /// <returns>False if further requests could wait for a hung disk.</returns>
    private async Task<bool> LookAsync(
        KafkaAdmin admin, bool isEncrypted, TimeSpan watched, List<Finding> found, CancellationToken cancellation)
    {
        context.Progress("checking brokers");
        var cluster = await admin.DescribeClusterAsync(cancellation);
        var unreachable = await AddressHealth.RunAsync(cluster.Brokers, isEncrypted, TimeProvider.System, cancellation);
        found.AddRange(unreachable);
        var brokers = await BrokerChecks.ReadSettledAsync(admin, cancellation);
        var topics = await admin.ListTopicsAsync(includeInternal: true, cancellation);
        found.AddRange(BrokerChecks.Judge(brokers, topics));
        if (brokers.Any(static broker => broker.Disk == DiskCondition.Hung))
        {
            var reduced = new ClusterHealth(admin, cluster, topics, []) { Brokers = brokers };
            found.AddRange(reduced.Replicas());
            found.AddRange(await reduced.SettingsAsync(cancellation));
            found.Add(Finding.Warning(
                "the remaining checks were skipped, because they could wait for the hung disk",
                "Run the command again once the disk has recovered, or its broker is stopped"));
            return false;
        }

        // The rest asks all brokers, and would fail at the first that cannot be reached.
        var directories = unreachable.Any(static one => one.Level == FindingLevel.Problem) ? [] : await admin.DescribeLogDirsAsync(cancellation: cancellation);
        var health = new ClusterHealth(admin, cluster, topics, directories) { Brokers = brokers };
        found.AddRange(await health.ControllersAsync(TimeProvider.System, cancellation));
        found.AddRange(health.Replicas());
        found.AddRange(await health.UpgradeAsync(cancellation));
        found.AddRange(await health.SettingsAsync(cancellation));
        found.AddRange(await ClusterLinkHealth.RunAsync(admin, cancellation));
        if (directories.Count == 0)
        {
            return true;
        }

        found.AddRange(await health.AuthenticationAsync(cancellation));
        var unreported = cluster.Brokers.Where(broker => !ServiceChecks.IsReported(broker.NodeId, found));
        found.AddRange(await ServiceChecks.OfBrokersAsync(admin, unreported, cancellation));
        found.AddRange(await TieringHealth.RunAsync(admin, cluster.Brokers, cancellation));
        context.Progress("checking disks and transactions");
        found.AddRange(await new DiskHealth(admin, topics, directories).RunAsync(TimeProvider.System, cancellation));
        var search = new HangingTransactionSearch(admin, TimeSpan.FromMinutes(LongestTransactionMinutes));
        var (led, _) = await search.PartitionsAsync(null, null, null, cancellation);
        found.AddRange((await search.RunAsync(led, cancellation)).Select(static one => Finding.Problem(
            $"a transaction is hanging in {one.Partition}: read_committed consumers are blocked at offset "
            + $"{one.Producer.TransactionStartOffset}",
            $"Run actorbroker transactions --abort --topic {one.Partition.Topic} --partition {one.Partition.Partition} "
            + $"--start-offset {one.Producer.TransactionStartOffset} to abort it")));

        var groups = new GroupHealth(admin);
        if (await groups.LookAsync(cancellation) is { Count: > 0 } before)
        {
            context.Progress($"watching {before.Count} group(s) for {watched.TotalSeconds:F0} s");
            await Task.Delay(watched, cancellation);
            found.AddRange(GroupHealth.Compare(before, await groups.LookAsync(cancellation), watched));
        }

        return true;
    }

    private async Task<List<Finding>> CheckConnectorsAsync(
        KafkaAdmin admin, ClientOptions settings, ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(connectUrl) is { } url)
        {
            return await ConnectChecks.OfWorkerAsync(url, settings, cancellation);
        }

        var name = (node.IsGiven(arguments) ? node.Load(arguments).Connect : new()).StatusTopic;
        if ((await admin.ListTopicsAsync(includeInternal: true, cancellation)).FirstOrDefault(one => one.Name == name) is not { } topic)
        {
            return [];
        }

        context.Progress("checking connectors");
        var consumer = access.Settings(arguments).With("enable.auto.commit", false).Consumer();
        return await ConnectChecks.OfStatusTopicAsync(consumer, topic, cancellation);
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
