using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Balancing;

/// <summary>The planner's input as an admin client sees it.</summary>
/// <param name="Load">The cluster once the running reassignments have completed. It lists every broker that holds a replica.</param>
/// <param name="HasHiddenTopics">Whether brokers store topics that the caller is not authorized to describe.</param>
internal sealed record ObservedCluster(
    ClusterLoad Load, IReadOnlySet<int> Registered, IReadOnlySet<int> Live, BrokerModes Modes,
    IReadOnlyList<PartitionReassignment> Running, bool HasHiddenTopics)
{
    public static async Task<ObservedCluster> ReadAsync(KafkaAdmin admin, CancellationToken cancellation)
    {
        var balancing = new BalancingAdmin(admin);
        var registered = (await admin.DescribeRegisteredBrokersAsync(cancellation)).ToDictionary(static broker => broker.Id);
        var live = registered.Values.Where(static broker => !broker.IsFenced).Select(static broker => broker.Id).ToHashSet();
        var modes = await balancing.DescribeModesAsync(cancellation);
        var directories = await admin.DescribeLogDirsAsync(cancellation: cancellation);
        var traffic = new Dictionary<TopicPartition, long>();
        foreach (var broker in live)
        {
            foreach (var rate in await balancing.DescribeTrafficAsync(broker, cancellation))
            {
                var id = new TopicPartition(rate.Topic, rate.Partition);
                traffic[id] = traffic.GetValueOrDefault(id) + rate.BytesInPerSecond + rate.BytesOutPerSecond;
            }
        }

        var running = await admin.Partitions.ListReassignmentsAsync(cancellation);
        var topics = await admin.ListTopicsAsync(includeInternal: true, cancellation);
        var moving = running.ToDictionary(static move => move.Partition);
        var sizes = directories.SelectMany(static directory => directory.Replicas)
            .ToLookup(static replica => replica.Partition, static replica => replica.SizeBytes);
        PartitionLoad[] partitions =
        [
            .. from topic in topics
               from partition in topic.Partitions
               let id = new TopicPartition(topic.Name, partition.Partition)
               select LoadOf(id, partition, moving.GetValueOrDefault(id), sizes[id].DefaultIfEmpty().Max(), traffic.GetValueOrDefault(id)),
        ];

        var names = topics.Select(static topic => topic.Name).ToHashSet();
        var unlisted = sizes.Select(static size => size.Key.Topic).Except(names).ToList();

        // Kafka and earlier releases do not report hidden topics, but the log directories reveal those on live brokers.
        var hasHiddenTopics = await balancing.HasHiddenTopicsAsync(cancellation)
            || (unlisted.Count > 0 && (await admin.DescribeTopicsAsync(unlisted, cancellation))
                .Any(static topic => topic.Error == ErrorCode.TopicAuthorizationFailed));
        var brokers = registered.Keys.Union(partitions.SelectMany(static partition => partition.Replicas)).Order().Select(id => WithDisks(
            new BrokerLoad(id, registered.GetValueOrDefault(id).Rack, AvailabilityOf(modes.Of(new NodeId(id)), live.Contains(id))),
            [.. directories.Where(directory => directory.BrokerId == id && directory.Error == ErrorCode.None)],
            names));
        return new(new ClusterLoad([.. brokers], partitions), registered.Keys.ToHashSet(), live, modes, running, hasHiddenTopics);
    }

    /// <summary>Returns the load as it is with the given brokers in a mode.</summary>
    public ClusterLoad LoadWith(IReadOnlyList<int> brokers, BrokerMode mode) => Load with
    {
        Brokers = [.. Load.Brokers.Select(broker => brokers.Contains(broker.Id)
            ? broker with { Availability = AvailabilityOf(mode, Live.Contains(broker.Id)) }
            : broker)],
    };

    private static BrokerAvailability AvailabilityOf(BrokerMode mode, bool isLive) => mode switch
    {
        BrokerMode.Draining => isLive ? BrokerAvailability.Draining : BrokerAvailability.Lost,
        BrokerMode.Maintenance => BrokerAvailability.Maintenance,
        _ => isLive ? BrokerAvailability.Active : BrokerAvailability.Offline,
    };

    private static PartitionLoad LoadOf(TopicPartition id, PartitionDescription current, PartitionReassignment? move, long bytes, long rate)
    {
        ImmutableArray<int> replicas = [.. move?.Replicas.Except(move.Removing) ?? current.Replicas];
        ImmutableArray<int> outOfSync = [.. replicas.Except(current.Isr).Except(move?.Adding ?? [])];
        var keepsLeader = current.Leader < 0 || replicas.Contains(current.Leader);
        return new PartitionLoad(id, replicas, bytes)
        {
            Leader = keepsLeader ? current.Leader : replicas.Except(outOfSync).FirstOrDefault(-1),
            OutOfSync = outOfSync,
            BytesPerSecond = rate,
        };
    }

    private static BrokerLoad WithDisks(BrokerLoad broker, LogDirDescription[] directories, HashSet<string> topics)
    {
        var listed = directories.SelectMany(static directory => directory.Replicas)
            .Where(replica => !replica.IsFuture && topics.Contains(replica.Partition.Topic)).Sum(static replica => replica.SizeBytes);
        var space = directories.Select(static one => new DirectorySpace(one.TotalBytes, one.UsableBytes, one.IsCordoned));
        return DirectorySpace.Apply(broker, space, listed);
    }
}
