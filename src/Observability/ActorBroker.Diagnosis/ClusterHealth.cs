using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using CutLinksEntry = ActorBroker.Model.Configs.CutLinksEntry;

namespace ActorBroker.Diagnosis;

/// <summary>Looks at the controllers, at clocks, and at the replicas of partitions.</summary>
public sealed class ClusterHealth(KafkaAdmin admin, ClusterDescription cluster, IReadOnlyList<TopicDescription> topics, IReadOnlyList<LogDirDescription> directories)
{
    /// <summary>Clocks may differ by this, and an answer may take this long.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(2);

    private const string Least = "min.insync.replicas";

    /// <summary>Milliseconds without a word of a controller after which it counts as silent.</summary>
    private const int SilentAfterMs = 3_000;

    public async Task<IReadOnlyList<Finding>> ControllersAsync(TimeProvider time, CancellationToken cancellation)
    {
        var quorum = await admin.DescribeQuorumAsync(cancellation);
        var now = time.GetUtcNow();
        var found = new List<Finding>(await CutLinksAsync(cancellation));
        if (quorum.LeaderId < 0)
        {
            found.Add(Finding.Problem("there is no controller: nothing can be changed, and lost brokers are not noticed", "Start the missing controllers; actorbroker cluster names them"));
        }

        var last = quorum.Voters.Max(static voter => (long?)voter.LastFetchTimestamp) ?? -1;
        if (last <= 0)
        {
            return found;
        }

        found.AddRange(quorum.Voters.Where(voter => voter.LastFetchTimestamp < last - SilentAfterMs)
            .Select(static voter => Finding.Problem($"controller {voter.NodeId} does not answer the others", "Start it, or look at the network between them")));
        var difference = DateTimeOffset.FromUnixTimeMilliseconds(last) - now;
        if (difference.Duration() > ClockTolerance)
        {
            found.Add(Finding.Warning(
                $"the clock of the controller is {Math.Abs(difference.TotalSeconds):F0} s {(difference > TimeSpan.Zero ? "ahead of" : "behind")} this machine's", "Let all machines have their time from NTP; records are found and deleted by it"));
        }

        return found;
    }

    /// <summary>Asks any broker, because reports of cut links reach all members.</summary>
    private async Task<IEnumerable<Finding>> CutLinksAsync(CancellationToken cancellation)
    {
        var described = await admin.DescribeConfigsAsync([new(ConfigResourceType.Broker, "")], [CutLinksEntry.Name], cancellation: cancellation);
        var value = described.SelectMany(static broker => broker.Entries).FirstOrDefault(static entry => entry.Name == CutLinksEntry.Name)?.Value;
        return CutLinksEntry.Parse(value).Select(static link => Finding.Problem(
            $"node {link.Member} and node {link.Waiting} cannot reach each other, so node {link.Waiting} stays out of the cluster",
            $"Check the network and firewalls between them, in both directions. Node {link.Waiting} rejoins automatically"));
    }

    /// <summary>The feature whose level says which version's records the metadata have.</summary>
    private const string MetadataVersion = "metadata.version";

    /// <summary>An upgrade that was begun, and not finalised.</summary>
    public async Task<IEnumerable<Finding>> UpgradeAsync(CancellationToken cancellation) => (await admin.Features.DescribeAsync(cancellation))
        .Where(static feature => feature.Name == MetadataVersion && feature.Level < feature.MaxLevel)
        .Select(static feature => Finding.Warning(
            $"the cluster's metadata are at level {feature.Level}, that of an earlier version",
            $"When all nodes run this version, and none is to go back, actorbroker features --upgrade --feature {feature.Name}={feature.MaxLevel} finalises the upgrade"));

    public IEnumerable<Finding> Replicas()
    {
        var alive = cluster.Brokers.Select(static broker => broker.NodeId).ToHashSet();
        var partitions = topics.SelectMany(static topic => topic.Partitions.Select(partition => (Name: new TopicPartition(topic.Name, partition.Partition), State: partition))).ToArray();
        var leaderless = partitions.Where(static one => one.State.Leader < 0).ToArray();
        if (leaderless.Length > 0)
        {
            var missing = leaderless.SelectMany(static one => one.State.Replicas).Except(alive).Distinct().Order().ToArray();
            yield return Finding.Problem(
                $"{leaderless.Length} partition(s) have no leader and cannot be used, {leaderless[0].Name} among them",
                missing.Length > 0 ? $"Start broker {string.Join(", ", missing)}. If they are lost for good, actorbroker elect --election-type unclean lets others lead, and loses records" : "Look at the logs of their brokers");
        }

        foreach (var broker in partitions.SelectMany(static one => one.State.Replicas.Except(one.State.Isr).Select(broker => (broker, one.Name))).GroupBy(static one => one.broker, static one => one.Name).OrderBy(static one => one.Key))
        {
            yield return alive.Contains(broker.Key) ? Lagging(broker.Key, [.. broker]) : Finding.Problem(
                $"broker {broker.Key} is not there: {broker.Count()} partition(s) lack its replica, {broker.First()} among them", $"Start broker {broker.Key}, or give its replicas to others with actorbroker reassign");
        }
    }

    private Finding Lagging(int broker, TopicPartition[] partitions)
    {
        var here = directories.Where(directory => directory.BrokerId == broker).ToArray();
        var lag = here.SelectMany(static directory => directory.Replicas).Where(replica => partitions.Contains(replica.Partition)).Select(static replica => replica.OffsetLag).DefaultIfEmpty().Max();
        var offline = here.FirstOrDefault(static directory => directory.Error != ErrorCode.None);
        return Finding.Warning(
            $"broker {broker} is alive and not in sync with {partitions.Length} partition(s), {partitions[0]} among them{(lag > 0 ? $"; it lacks up to {lag} records" : "")}",
            offline is not null ? $"Its log directory {offline.Path} is offline: repair the disk and restart the broker" : "It may still be catching up. If it does not, look at its log, its disk, and the network from the leaders");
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
        [.. topics.Where(topic => minInSync.ContainsKey(topic.Name) && topic.Partitions.Count > 0).Select(topic => Settings(topic, minInSync[topic.Name])).OfType<Finding>()];

    private static Finding? Settings(TopicDescription topic, int least)
    {
        var count = topic.Partitions.Min(static partition => partition.Replicas.Count);
        var blocked = topic.Partitions.Count(partition => partition.Isr.Count < least);
        var found = least > count
            ? Finding.Problem($"nobody can write to {topic.Name} with acks=all: it has {count} replica(s), and {Least} is {least}", "Lower the setting, or add replicas with actorbroker reassign")
            : blocked > 0
            ? Finding.Problem(
                $"{blocked} partition(s) of {topic.Name} cannot be written to with acks=all: fewer than {least} replicas are in sync ({Least})", "Bring the missing brokers back, or lower the setting for the time being")
            : least == count && count > 1
            ? Finding.Warning($"one lost broker stops writing to {topic.Name} with acks=all: it has {count} replicas, and {Least} is {least}", $"Set {Least} to {count - 1}")
            : null;
        return found is null ? null : found with { Topic = topic.Name };
    }
}
