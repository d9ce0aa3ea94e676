using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using CutLinksEntry = ActorBroker.Model.Configs.CutLinksEntry;

namespace ActorBroker.Diagnosis;

/// <summary>Looks at the controllers, at clocks, and at the replicas of partitions.</summary>
public sealed class ClusterHealth(KafkaAdmin admin, ClusterDescription cluster, IReadOnlyList<TopicDescription> topics, IReadOnlyList<LogDirDescription> directories)
{
    /// <summary>The difference between two clocks that is not reported.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    /// <summary>If more topics than this need the same fix, they share a finding.</summary>
    private const int MaxSimilarFindings = 3;

    private const string Least = "min.insync.replicas";

    /// <summary>Milliseconds without a word of a controller after which it counts as silent.</summary>
    private const int SilentAfterMs = 3_000;

    /// <summary>Gets the health of the brokers' disks and clocks. Empty if the cluster reports none.</summary>
    internal IReadOnlyList<BrokerCondition> Brokers { get; init; } = [];

    /// <summary>Gets the nodes that did not respond to a request for their reports.</summary>
    internal IReadOnlyList<int> Silent { get; init; } = [];

    public async Task<IReadOnlyList<Finding>> ControllersAsync(TimeProvider time, CancellationToken cancellation)
    {
        var sent = time.GetUtcNow();
        var quorum = await admin.DescribeQuorumAsync(cancellation);
        var received = time.GetUtcNow();
        var found = new List<Finding>(await CutLinksAsync(cancellation));
        if (quorum.LeaderId < 0)
        {
            found.Add(FindLostMajority(quorum) ?? Finding.Problem(
                "there is no controller: metadata cannot be changed, and broker failures are not detected",
                "Start the missing controllers; actorbroker cluster lists them") with
            {
                Because = [.. quorum.Voters.Select(static voter => voter.NodeId).Intersect(Silent)],
            });
        }

        if (quorum.Voters.Count == 2)
        {
            found.Add(Finding.Warning(
                "the cluster has two controllers, so it has no majority if either fails",
                "Add a third controller (docs/operations/balancing.md)") with
            {
                Rank = FindingRank.Advisory,
            });
        }

        var last = quorum.Voters.Max(static voter => (long?)voter.LastFetchTimestamp) ?? -1;
        if (last <= 0)
        {
            return found;
        }

        found.AddRange(quorum.Voters.Where(voter => voter.LastFetchTimestamp < last - SilentAfterMs)
            .Where(voter => !Brokers.Any(health => health.Node.Value == voter.NodeId && health.Disk == DiskCondition.Hung))
            .Select(static voter => Finding.Problem(
                $"controller {voter.NodeId} is not responding to the other controllers",
                "Start it, or check the network between the controllers")
                with { Outage = new(OutageKind.Controller, voter.NodeId) }));

        // The controller read its clock at some time during the request, however long that took.
        var reported = DateTimeOffset.FromUnixTimeMilliseconds(last);
        var difference = reported < sent ? reported - sent : reported > received ? reported - received : TimeSpan.Zero;
        if (difference.Duration() > ClockTolerance)
        {
            found.Add(Finding.Warning(
                $"the controller's clock is {Math.Abs(difference.TotalSeconds):F0} s "
                + $"{(difference > TimeSpan.Zero ? "ahead of" : "behind")} this machine's",
                "Synchronise all clocks with NTP; timestamp lookups and retention depend on them"));
        }

        return found;
    }

    /// <summary>Returns the recovery steps if the voters that still have a journal are not a majority; otherwise null.</summary>
    internal static Finding? FindLostMajority(QuorumDescription quorum)
    {
        var emptied = quorum.Voters.Where(static voter => voter.LogEndOffset == 0).Select(static voter => voter.NodeId).ToList();
        var best = quorum.Voters.MaxBy(static voter => voter.LogEndOffset);
        return quorum.LeaderId >= 0 || 2 * emptied.Count < quorum.Voters.Count
            || best is not { LogEndOffset: > 0 } ? null : Finding.Problem(
            $"there is no controller, because controllers {string.Join(", ", emptied)} have returned without their metadata",
            "Mount their earlier disks. If those are lost, stop all nodes, and run actorbroker storage recover-metadata --force "
            + $"on node {best.NodeId} (docs/operations/damage.md)");
    }

    /// <summary>Reports brokers that do not verify the issuer or audience of OAuth tokens.</summary>
    public Task<IEnumerable<Finding>> AuthenticationAsync(CancellationToken cancellation) =>
        OAuthChecks.OfBrokersAsync(admin, cluster.Brokers, cancellation);

    /// <summary>Asks any broker, because reports of cut links reach all members.</summary>
    private async Task<IEnumerable<Finding>> CutLinksAsync(CancellationToken cancellation)
    {
        var described = await admin.DescribeConfigsAsync([new(ConfigResourceType.Broker, "")], [CutLinksEntry.Name], cancellation: cancellation);
        var value = described.SelectMany(static broker => broker.Entries).FirstOrDefault(static entry => entry.Name == CutLinksEntry.Name)?.Value;
        return CutLinksEntry.Parse(value).Select(static link => Finding.Problem(
            $"node {link.Member} and node {link.Waiting} cannot reach each other, so node {link.Waiting} stays out of the cluster",
            $"Check the network and firewalls between them, in both directions. Node {link.Waiting} rejoins automatically")
            with { Outage = new(OutageKind.Link, link.Waiting.Value) });
    }

    /// <summary>The feature whose level says which version's records the metadata have.</summary>
    private const string MetadataVersion = "metadata.version";
    private const string ServicesVersion = "services.version";

    /// <summary>An upgrade that was begun, and not finalised.</summary>
    public async Task<IEnumerable<Finding>> UpgradeAsync(CancellationToken cancellation) => (await admin.Features.DescribeAsync(cancellation))
        .Where(static feature => feature.Name is MetadataVersion or ServicesVersion && feature.Level < feature.MaxLevel)
        .Select(static feature => Finding.Warning(
            $"the cluster's {feature.Name.Replace('.', ' ')} is still at level {feature.Level}, from an earlier release",
            "Once all nodes run this version and you no longer need to roll back, run actorbroker features finalize"));

    public IEnumerable<Finding> Replicas()
    {
        var alive = cluster.Brokers.Select(static broker => broker.NodeId).ToHashSet();
        var partitions = topics.SelectMany(static topic => topic.Partitions.Select(partition => (Name: new TopicPartition(topic.Name, partition.Partition), State: partition))).ToArray();
        var leaderless = partitions.Where(static one => one.State.Leader < 0).ToArray();
        if (leaderless.Length > 0)
        {
            var missing = leaderless.SelectMany(static one => one.State.Replicas).Except(alive).Distinct().Order().ToArray();
            const string Elect = "If the brokers are permanently lost, actorbroker elect --election-type unclean elects out-of-sync "
                + "replicas, which can lose records";
            yield return Finding.Problem(
                $"{leaderless.Length} partition(s) have no leader and are unavailable, including {leaderless[0].Name}",
                missing.Length > 0
                    ? $"Start broker {string.Join(", ", missing)}. {Elect}"
                    : "Check the logs of their brokers. If no complete copy is left, actorbroker elect --election-type unclean "
                        + "--all-topic-partitions accepts the loss") with
            {
                Because = missing is [] ? [.. leaderless.SelectMany(static one => one.State.Replicas).Distinct()] : missing,
                LastResort = missing is [] ? null : Elect,
            };
        }

        foreach (var broker in partitions.SelectMany(static one => one.State.Replicas.Except(one.State.Isr).Select(broker => (broker, one.Name))).GroupBy(static one => one.broker, static one => one.Name).OrderBy(static one => one.Key))
        {
            if (alive.Contains(broker.Key) && Brokers.Any(health => health.Node.Value == broker.Key && health.IsDemoted))
            {
                // The finding about its disk or link explains this.
                continue;
            }

            yield return alive.Contains(broker.Key) ? Lagging(broker.Key, [.. broker]) : Finding.Problem(
                $"broker {broker.Key} is down: {broker.Count()} partition(s) are under-replicated, including {broker.First()}",
                $"Start broker {broker.Key}, with an empty data directory if its disk is lost. If it runs, check its log and its "
                + $"network. Or move its replicas with actorbroker cluster decommission {broker.Key}")
                with { Outage = new(OutageKind.Down, broker.Key) };
        }
    }

    private Finding Lagging(int broker, TopicPartition[] partitions)
    {
        var here = directories.Where(directory => directory.BrokerId == broker).ToArray();
        var lag = here.SelectMany(static directory => directory.Replicas).Where(replica => partitions.Contains(replica.Partition)).Select(static replica => replica.OffsetLag).DefaultIfEmpty().Max();
        var offline = here.FirstOrDefault(static directory => directory.Error != ErrorCode.None);
        return Finding.Warning(
            $"broker {broker} is up but out of sync for {partitions.Length} partition(s), including {partitions[0]}"
            + $"{(lag > 0 ? $"; it lags by up to {lag} records" : "")}",
            offline is not null
                ? $"Its log directory {offline.Path} is offline: repair the disk and restart the broker"
                : "It may still be catching up. If the lag persists, check its log, its disk and its connections to the leaders") with
        {
            Because = [broker],
        };
    }

    /// <summary>Topics that one lost broker stops, or that nobody can write to at all.</summary>
    public async Task<IReadOnlyList<Finding>> SettingsAsync(CancellationToken cancellation) => Settings(await MinInSyncAsync(cancellation));

    /// <summary>How many replicas have to be in sync for acks=all, by topic.</summary>
    public async Task<IReadOnlyDictionary<string, int>> MinInSyncAsync(CancellationToken cancellation)
    {
        var known = new Dictionary<string, int>();
        string[] names = [.. topics.Where(static topic => topic.Partitions.Count > 0).Select(static topic => topic.Name)];
        foreach (var topic in names.Length == 0 ? [] : await admin.DescribeConfigsAsync(names.Select(ConfigResource.Topic), [Least], cancellation: cancellation))
        {
            if (int.TryParse(topic.Entries.FirstOrDefault(static entry => entry.Name == Least)?.Value, out var least))
            {
                known[topic.Resource.Name] = least;
            }
        }

        return known;
    }

    /// <param name="minInSync">By topic.</param>
    public IReadOnlyList<Finding> Settings(IReadOnlyDictionary<string, int> minInSync) =>
    [
        .. topics.Where(topic => minInSync.ContainsKey(topic.Name) && topic.Partitions.Count > 0)
            .Select(topic => Settings(topic, minInSync[topic.Name])).OfType<Finding>()
            .GroupBy(static finding => finding.Advice).SelectMany(static same => Summarize([.. same])),
    ];

    private static Finding[] Summarize(Finding[] similar) => similar.Length <= MaxSimilarFindings ? similar :
    [
        similar[0] with
        {
            What = $"{similar[0].What}. The same applies to {similar.Length - 1} other topics, including {similar[1].Topic}",
            Topic = null,
        },
    ];

    private static Finding? Settings(TopicDescription topic, int least)
    {
        var count = topic.Partitions.Min(static partition => partition.Replicas.Count);

        // As in Kafka, a leader never needs more replicas than the partition has.
        var blocked = topic.Partitions.Count(partition =>
            partition.Leader >= 0 && partition.Isr.Count < Math.Min(least, partition.Replicas.Count));
        var found = blocked > 0
            ? Finding.Problem(
                $"{blocked} partition(s) of {topic.Name} cannot be written to with acks=all: fewer than {least} replicas are in sync "
                + $"({Least})",
                "Restart the missing brokers, or temporarily lower the setting")
            : least > count
            ? Finding.Warning(
                $"writes to {topic.Name} with acks=all get only {count} replica(s), although {Least} is {least}",
                "Add replicas with actorbroker topics alter --replication-factor, or lower the setting")
            : least == count && count > 1
            ? Finding.Warning(
                $"a single broker failure would block writes to {topic.Name} with acks=all: its replication factor is {count}, and {Least} is "
                + $"{least}",
                $"Set {Least} to {count - 1}")
            : null;
        return found is null ? null : found with
        {
            Topic = topic.Name,
            Rank = blocked > 0 ? FindingRank.Normal : FindingRank.Advisory,
            Because = blocked > 0 ? [.. topic.Partitions.SelectMany(static one => one.Replicas.Except(one.Isr)).Distinct()] : [],
        };
    }
}
