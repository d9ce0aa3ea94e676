using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Sessions;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>
/// Builds the overview for one user, while a page requests it. Replicas and brokers are checked every two seconds, and disks, settings
/// and services every ten; both less often in a large cluster. Whatever is denied or unavailable is left out.
/// </summary>
internal sealed class OverviewReader(ConsoleUser user, ConsoleServices services)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly KafkaAdmin admin = user.Admin;
    private readonly TimeProvider time = services.Time;
    private readonly Shared<Overview> overview =
        new(services.Time, TimeSpan.FromSeconds(1.5), static overview => TimeSpan.FromMilliseconds(0.1 * overview.Partitions));
    private readonly Shared<Slow> slow = new(services.Time, TimeSpan.FromSeconds(10), static slow => slow.ExtraLifetime);
    private Slow lastSlow = new(new(), [], "");
    private IReadOnlyList<BrokerCondition> lastHealth = [];

    /// <summary>The timestamp of the first of the consecutive reads that found an unconfirmed clock.</summary>
    private long? unconfirmedSince;

    public Task<Overview> GetAsync() => overview.GetAsync(ReadAsync);

    /// <summary>When each log directory is full; as old as half a minute.</summary>
    public async Task<IReadOnlyList<DirectoryForecast>> DisksAsync()
    {
        await GetAsync().ConfigureAwait(false);
        return lastSlow.Report.Disks;
    }

    /// <summary>Returns the health of the brokers that report it, with the overview's findings about each.</summary>
    internal async Task<Dictionary<int, NodeCondition>> ConditionsAsync()
    {
        var problems = (await GetAsync().ConfigureAwait(false)).Problems;
        return lastHealth.ToDictionary(static health => health.Node.Value, health => new NodeCondition(
            health.Disk.ToString().ToLowerInvariant(), health.SyncLatencyMs, health.IsDemoted, health.Clock.ToString().ToLowerInvariant(),
            health.ClockOffsetMs, [.. problems.Where(problem => problem.Link == LinkToNode(health.Node.Value))]));
    }

    private async Task<Overview> ReadAsync()
    {
        using var patience = time.Timeout(Patience);
        var cluster = await admin.DescribeClusterAsync(patience.Token).ConfigureAwait(false);
        var topics = await admin.ListTopicsAsync(includeInternal: true, patience.Token).ConfigureAwait(false);
        var health = lastHealth = await TryAsync(() => BrokerChecks.ReadAsync(admin, patience.Token)).ConfigureAwait(false) ?? [];
        var quorum = await TryAsync(() => admin.DescribeQuorumAsync(patience.Token)).ConfigureAwait(false);
        var groups = await TryAsync(() => admin.ListGroupsAsync(cancellation: patience.Token)).ConfigureAwait(false);
        lastSlow = await TryAsync(() => slow.GetAsync(() => ReadSlowAsync(cluster, topics))).ConfigureAwait(false) ?? lastSlow;

        var partitions = topics.SelectMany(static topic => topic.Partitions.Select(partition => (topic.Name, State: partition))).ToArray();
        var immediate = new ClusterCheckup(admin, cluster, topics, WithoutStartingClocks(health)).Immediate(lastSlow.Report);
        var findings = HealthVerdict.Of([.. immediate, .. lastSlow.Report.Findings]);
        findings = findings is [] ? lastSlow.Unchecked : findings;
        var userTopics = topics.Count(topic => !services.IsInternal(topic));
        var offline = partitions.Count(static one => one.State.Leader < 0);
        return new Overview(
            findings.Length == 0 ? "ok" : LevelOf(findings[0]), SentenceOf(findings, cluster.Brokers.Count, userTopics), [.. findings.Select(Of)],
            quorum?.LeaderId is >= 0 and var leader ? leader : null, lastSlow.MetadataVersion, [.. services.Node.Nodes.Select(static one => new OverviewNode(one.Id, one.IsAlive, one.Roles, one.Rack, one.Listeners.Count > 0 ? one.Listeners[0].Address : ""))],
            quorum is null ? null : Of(quorum), userTopics, partitions.Length, groups?.Count ?? 0,
            partitions.Count(static one => one.State.Isr.Count < one.State.Replicas.Count), offline,
            partitions.Count(one => lastSlow.Report.MinInSync.TryGetValue(one.Name, out var least)
                && one.State.Isr.Count < Math.Min(least, one.State.Replicas.Count)),
            [.. lastSlow.Report.Disks.Select(Of)]);
    }

    /// <summary>Treats unconfirmed clocks as confirmed until <see cref="BrokerChecks.ConfirmationTimeout"/> has passed.</summary>
    private IReadOnlyList<BrokerCondition> WithoutStartingClocks(IReadOnlyList<BrokerCondition> brokers)
    {
        unconfirmedSince = brokers.Any(IsUnconfirmed) ? unconfirmedSince ?? time.GetTimestamp() : null;
        return unconfirmedSince is { } since && time.GetElapsedTime(since) < BrokerChecks.ConfirmationTimeout
            ? [.. brokers.Select(static broker => IsUnconfirmed(broker) ? broker with { Clock = ClockCondition.Confirmed } : broker)]
            : brokers;

        static bool IsUnconfirmed(BrokerCondition broker) => broker.Clock == ClockCondition.Unconfirmed;
    }

    private async Task<Slow> ReadSlowAsync(ClusterDescription cluster, IReadOnlyList<TopicDescription> topics)
    {
        using var reading = time.Timeout(Patience);
        var reports = await ClusterReports.ReadAsync(admin, cluster.Brokers, reading.Token).ConfigureAwait(false);
        using var patience = time.Timeout(Patience);
        var checkup = new ClusterCheckup(admin, cluster, topics, lastHealth)
        {
            Consumer = user.Consumer,
            AssumedInventory = services.Inventory,
        };
        var describing = TryAsync(() => admin.Features.DescribeAsync(patience.Token));
        var report = await checkup.RunAsync(reports, time, patience.Token).ConfigureAwait(false);
        var features = await describing.ConfigureAwait(false);

        // A single failure is normal while a leader moves. After two, the overview must not call the cluster healthy.
        var failing = report.Skipped.Where(check => !check.IsDenied && lastSlow.Report.Skipped.Any(last => last.Subject == check.Subject));
        return new Slow(
            report, [.. report.Describe(failing.Select(static check => check with { Level = FindingLevel.Warning }))],
            features?.FirstOrDefault(static feature => feature.Name == "metadata.version")
                ?.Level.ToString(CultureInfo.InvariantCulture) ?? "")
        {
            ExtraLifetime = TimeSpan.FromMilliseconds(Math.Min(20_000, 10L * topics.Sum(static topic => topic.Partitions.Count))),
        };
    }

    /// <returns>Null for what the user may not see, or nobody answers for now.</returns>
    private static async Task<T?> TryAsync<T>(Func<Task<T>> get)
        where T : class
    {
        try
        {
            return await get().ConfigureAwait(false);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return null;
        }
    }

    internal static string LevelOf(Finding finding) => finding.Level == FindingLevel.Problem ? "critical" : "warning";

    private static string SentenceOf(Finding[] findings, int nodes, int topics) => findings switch
    {
        [] => $"The cluster is healthy: {Count(nodes, "node")}, {Count(topics, "topic")}, all replicas in sync.",
        [var only] => $"{Capital(only.What)}.",
        _ => $"{Capital(findings[0].What)}. {Count(findings.Length - 1, "more issue")} found.",
    };

    private static string Count(int count, string what) => $"{count.ToString(CultureInfo.InvariantCulture)} {what}{(count == 1 ? "" : "s")}";

    internal static string Capital(string text) => text.Length == 0 ? text : char.ToUpperInvariant(text[0]) + text[1..];

    private static OverviewProblem Of(Finding finding) =>
        new(LevelOf(finding), $"{Capital(finding.What)}.", $"{finding.Advice}.", finding switch
    {
        { Topic: { } topic } => $"/topics/{Uri.EscapeDataString(topic)}",
        { Broker: { } broker } => LinkToNode(broker),
        { Subject: (InventoryObject.Connector, var name) } => $"/connectors/{Uri.EscapeDataString(name)}",
        { Subject: (InventoryObject.Query, var id) } => $"/queries/running?id={Uri.EscapeDataString(id)}",
        { Subject: (InventoryObject.Link, var name) } => $"/links/{Uri.EscapeDataString(name)}",
        { Subject: (FindingSubject.Group, var name) } => $"/groups/{Uri.EscapeDataString(name)}",
        _ => null,
    });

    private static string LinkToNode(int id) => $"/nodes/{id}";

    private static OverviewQuorum Of(QuorumDescription quorum)
    {
        var end = quorum.Voters.Select(static voter => voter.LogEndOffset).DefaultIfEmpty().Max();
        return new OverviewQuorum(
            [.. quorum.Voters.Select(voter => new OverviewVoter(voter.NodeId, Math.Max(0, end - voter.LogEndOffset), voter.LastCaughtUpTimestamp > 0 ? voter.LastCaughtUpTimestamp : null))], quorum.LeaderEpoch, quorum.HighWatermark);
    }

    private OverviewDisk Of(DirectoryForecast disk) => new(
        disk.Directory.BrokerId, disk.Directory.Path, Math.Max(0, disk.Directory.TotalBytes - disk.Directory.UsableBytes), Math.Max(0, disk.Directory.TotalBytes), FullAtOf(disk, time), disk.Directory.Error != ErrorCode.None);

    /// <summary>Milliseconds since 1970; null for never.</summary>
    internal static long? FullAtOf(DirectoryForecast disk, TimeProvider time) =>
        disk.TimeUntilFull is { } left && left < TimeSpan.FromDays(3650) ? (time.GetUtcNow() + left).ToUnixTimeMilliseconds() : null;

    /// <param name="Unchecked">The checks that keep failing.</param>
    private sealed record Slow(CheckupReport Report, Finding[] Unchecked, string MetadataVersion)
    {
        /// <summary>Gets the time by which a large cluster delays the next checkup.</summary>
        public TimeSpan ExtraLifetime { get; init; }
    }
}
