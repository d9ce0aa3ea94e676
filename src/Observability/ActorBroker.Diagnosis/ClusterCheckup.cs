using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>The one list of a cluster's checks, for <c>doctor</c> and the console. A check that fails does not stop the others.</summary>
internal sealed class ClusterCheckup(
    KafkaAdmin admin, ClusterDescription cluster, IReadOnlyList<TopicDescription> topics, IReadOnlyList<BrokerCondition> brokers)
{
    /// <summary>Gets the settings of a consumer for Connect's status topic and the losses; null to skip both.</summary>
    public Func<ConsumerOptions>? Consumer { get; init; }

    /// <summary>Gets the services' names to assume if the brokers do not report them.</summary>
    public Inventory? AssumedInventory { get; init; }

    /// <summary>Gets the time without progress after which a group is reported; null for the brokers' defaults.</summary>
    public int? GroupStallMs { get; init; }

    /// <summary>Returns the findings that need no further request.</summary>
    /// <param name="report">The result of the latest <see cref="RunAsync"/>.</param>
    public IEnumerable<Finding> Immediate(CheckupReport report) => BrokerChecks.Judge(brokers, topics, report.Silent)
        .Concat(HealthOf([.. report.Disks.Select(static disk => disk.Directory)], report.Silent).Replicas());

    /// <summary>Runs the other checks concurrently. Cancellation counts as a timeout of those that have not finished.</summary>
    public async Task<CheckupReport> RunAsync(ClusterReports reports, TimeProvider time, CancellationToken cancellation)
    {
        var health = HealthOf([], reports.Silent);
        var report = new CheckupReport { Silent = reports.Silent };
        var responsive = cluster with { Brokers = [.. cluster.Brokers.Where(broker => !reports.Unreachable.ContainsKey(broker.NodeId))] };
        List<Check> checks =
        [
            new("the controllers", async () => await health.ControllersAsync(time, cancellation)),
            new("the offline partitions", () => LossChecks.RunAsync(admin, topics, cancellation)),
            new("the metadata version", () => AsAdvisoryAsync(health.UpgradeAsync(cancellation))),
            new("the topics' settings", async () => health.Settings(report.MinInSync = await health.MinInSyncAsync(cancellation))),
            new("the topics' owners", () => AsAdvisoryAsync(OwnerChecks.RunAsync(admin, topics, cancellation)), FindingLevel.Warning),
            new("the groups", () => LagChecks.RunAsync(admin, responsive.Brokers, GroupStallMs, cancellation), FindingLevel.Warning),
            new("the cluster links", () => ClusterLinkHealth.RunAsync(admin, cancellation), FindingLevel.Warning),
            new("the listeners", () =>
                AsAdvisoryAsync(new ClusterHealth(admin, responsive, topics, []).AuthenticationAsync(cancellation))),
            new("the replication defaults", () => AsAdvisoryAsync(ReplicationChecks.RunAsync(admin, responsive, cancellation)),
                FindingLevel.Warning),
        ];
        if (reports.IsDenied)
        {
            const string Reason = "the nodes' reports need DescribeConfigs on the cluster";
            checks.Add(new("the nodes", () => throw new KafkaException(ErrorCode.ClusterAuthorizationFailed, Reason), FindingLevel.Warning));
        }

        // These checks query every broker, and would wait for one that is unresponsive or whose disk is hung.
        List<int> blocking =
            [.. reports.Unreachable.Keys, .. brokers.Where(static one => one.Disk == DiskCondition.Hung).Select(static one => one.Node.Value)];
        if (blocking is [])
        {
            var directories = admin.DescribeLogDirsAsync(cancellation: cancellation);
            checks.AddRange(
                new("the disks", () => CheckDisksAsync(directories, reports, report, time, cancellation)),
                new("the transactions", async () =>
                    await directories is [] ? [] : await TransactionChecks.RunAsync(admin, topics, reports.Nodes, time, cancellation)));
        }

        if (Consumer is { } consumer)
        {
            checks.Add(new("the connectors", () => CheckConnectorsAsync(consumer, cancellation), FindingLevel.Warning));
            if (topics.Any(static topic => topic is { Name: LossLog.Topic, Partitions: [{ Leader: >= 0 }] }))
            {
                checks.Add(new("the record of losses", () => LossChecks.OfRecordAsync(consumer(), cancellation), FindingLevel.Warning));
            }
        }

        var results = await Task.WhenAll(checks.Select(check => RunCheckAsync(check, cancellation)));
        report.Findings =
        [
            .. ReportChecks.OfMissing(reports, cluster.Brokers), .. ReportChecks.Of(reports.Nodes),
            .. results.SelectMany(static result => result.Found),
        ];
        report.Skipped = [.. results.Select(static result => result.Skipped).OfType<SkippedCheck>()];
        report.Absent = [.. reports.Silent.Union(blocking)];
        if (blocking is not [])
        {
            report.Skipped = [.. report.Skipped, new("the disks and transactions", "a broker is unresponsive", FindingLevel.Warning)];
        }

        return report;
    }

    private static async Task<(IEnumerable<Finding> Found, SkippedCheck? Skipped)> RunCheckAsync(Check check, CancellationToken cancellation)
    {
        try
        {
            return (await check.Run().WaitAsync(cancellation), null);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException)
        {
            var isDenied = error is KafkaException
            {
                Error: ErrorCode.ClusterAuthorizationFailed or ErrorCode.TopicAuthorizationFailed
                    or ErrorCode.TransactionalIdAuthorizationFailed,
            };
            var reason = error is KafkaException ? error.Message.TrimEnd('.') : "the request timed out";
            return ([], new(check.Subject, reason, check.Level) { IsDenied = isDenied });
        }
    }

    private static async Task<IEnumerable<Finding>> AsAdvisoryAsync(Task<IEnumerable<Finding>> check) =>
        (await check).Select(static finding => finding with { Rank = FindingRank.Advisory });

    private async Task<IEnumerable<Finding>> CheckDisksAsync(
        Task<IReadOnlyList<LogDirDescription>> describing, ClusterReports reports, CheckupReport report, TimeProvider time,
        CancellationToken cancellation)
    {
        // The console lists the directories even if the forecast fails.
        var directories = await describing;
        report.Disks = [.. directories.Select(static directory => new DirectoryForecast(directory, null, 0))];
        var health = new DiskHealth(admin, topics, directories)
        {
            Time = time,
            ReserveOf = directory => reports.Nodes.Where(node => node.Node == directory.BrokerId).SelectMany(static node => node.Directories)
                .FirstOrDefault(status => status.Path == directory.Path)?.MinFreeBytes ?? 0,
        };
        report.Disks = await health.ForecastAsync(cancellation);
        return DiskHealth.Judge(
            [.. report.Disks.Where(disk => !StorageChecks.Covers(reports.Nodes, disk.Directory.BrokerId, disk.Directory.Path))], time);
    }

    private ClusterHealth HealthOf(IReadOnlyList<LogDirDescription> directories, IReadOnlyList<int> silent) =>
        new(admin, cluster, topics, directories) { Brokers = brokers, Silent = silent };

    private async Task<IEnumerable<Finding>> CheckConnectorsAsync(Func<ConsumerOptions> consumer, CancellationToken cancellation)
    {
        var inventory = await InventoryReader.TryReadAsync(admin, cancellation) ?? AssumedInventory ?? Inventory.Of(new());
        var name = inventory.OwnedTopics().First(static owned => owned.Topic.Setting == "connect.status-topic").Topic.Name;
        return topics.FirstOrDefault(topic => topic.Name == name) is { } found
            ? await ConnectorHealth.OfStatusTopicAsync(consumer(), found, cancellation)
            : [];
    }

    /// <param name="Level">The level at which a failure of the check itself is reported.</param>
    private sealed record Check(string Subject, Func<Task<IEnumerable<Finding>>> Run, FindingLevel Level = FindingLevel.Problem);
}
