using System.Globalization;
using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>
/// Sets and clears reassignment throttles. The rates are broker settings, and the throttled replicas are topic
/// settings.
/// </summary>
public sealed class MoveThrottle(KafkaAdmin admin)
{
    private const string LeaderRate = "leader.replication.throttled.rate";
    private const string FollowerRate = "follower.replication.throttled.rate";
    private const string DirectoryRate = "replica.alter.log.dirs.io.max.bytes.per.second";
    private const string LeaderReplicas = "leader.replication.throttled.replicas";
    private const string FollowerReplicas = "follower.replication.throttled.replicas";

    /// <summary>Throttles the given reassignments.</summary>
    /// <param name="moves">The partitions, with their current and target replicas.</param>
    /// <param name="bytesPerSecond">The maximum rate between brokers; null for no limit.</param>
    /// <param name="directoryBytesPerSecond">
    /// The maximum rate between the log directories of a broker; null for no limit.
    /// </param>
    public async Task SetAsync(
        IReadOnlyCollection<(TopicPartition Partition, IReadOnlyList<int> From, IReadOnlyList<int> To)> moves, long? bytesPerSecond, long? directoryBytesPerSecond, CancellationToken cancellation)
    {
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>();
        if (bytesPerSecond is not null)
        {
            foreach (var topic in moves.GroupBy(static move => move.Partition.Topic))
            {
                var sources = topic.SelectMany(static move => move.From.Select(broker => $"{move.Partition.Partition}:{broker}"));
                var targets = topic.SelectMany(static move => move.To.Except(move.From).Select(broker => $"{move.Partition.Partition}:{broker}"));
                changes.Add(ConfigResource.Topic(topic.Key), [Set(LeaderReplicas, string.Join(',', sources)), Set(FollowerReplicas, string.Join(',', targets))]);
            }
        }

        ConfigChange[] rates =
        [
            .. bytesPerSecond is { } rate ? [Set(LeaderRate, rate), Set(FollowerRate, rate)] : Array.Empty<ConfigChange>(),
            .. directoryBytesPerSecond is { } directoryRate ? [Set(DirectoryRate, directoryRate)] : Array.Empty<ConfigChange>(),
        ];
        foreach (var broker in rates.Length == 0 ? [] : moves.SelectMany(static move => move.From.Concat(move.To)).Distinct())
        {
            changes.Add(ConfigResource.Broker(broker), rates);
        }

        await ChangeAsync(changes, cancellation).ConfigureAwait(false);
    }

    /// <summary>Removes the throttles from the given brokers and topics.</summary>
    public async Task ClearAsync(IReadOnlyCollection<int> brokers, IReadOnlyCollection<string> topics, CancellationToken cancellation)
    {
        var resources = brokers.Select(static broker => ConfigResource.Broker(broker)).Concat(topics.Select(ConfigResource.Topic));
        string[] names = [LeaderRate, FollowerRate, DirectoryRate, LeaderReplicas, FollowerReplicas];
        var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>();
        foreach (var described in await admin.DescribeConfigsAsync(resources, cancellation: cancellation).ConfigureAwait(false))
        {
            ConfigChange[] set =
            [
                .. described.Entries.Where(entry => names.Contains(entry.Name) && entry.Source is (ConfigSource.DynamicBrokerConfig or ConfigSource.TopicConfig))
                    .Select(static entry => new ConfigChange(entry.Name, ConfigOperation.Delete)),
            ];
            if (set.Length > 0)
            {
                changes.Add(described.Resource, set);
            }
        }

        await ChangeAsync(changes, cancellation).ConfigureAwait(false);
    }

    private async Task ChangeAsync(Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> changes, CancellationToken cancellation)
    {
        foreach (var result in changes.Count == 0 ? [] : await admin.AlterConfigsAsync(changes, cancellation: cancellation).ConfigureAwait(false))
        {
            result.ThrowIfFailed();
        }
    }

    private static ConfigChange Set(string name, object value) => new(name, ConfigOperation.Set, Convert.ToString(value, CultureInfo.InvariantCulture));
}
