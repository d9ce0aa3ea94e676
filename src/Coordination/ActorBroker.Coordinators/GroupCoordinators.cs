using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Coordinators;

/// <summary>Groups of all types, whose records are in <c>__consumer_offsets</c>.</summary>
/// <param name="beginStates">Has the states of a share group's partitions made, and tells the group of it.</param>
public sealed class GroupCoordinators(ClusterState cluster, LocalPartitions partitions, LiveOptions live, Clocks clocks, Action<BeginShareStates, IActorRef>? beginStates = null)
    : PartitionCoordinators<GroupRecord, GroupReply>(cluster, partitions, live.Started.Node.Id, Setup(cluster, live, beginStates), clocks)
{
    private static readonly IGroupAssignor[] Assignors = [new UniformAssignor(), new RangeAssignor()];

    private readonly string feedPrefix = live.Started.Queues.FeedGroupPrefix;

    /// <summary>Returns whether a feed stores its position in a group. The feed counts as a member, and deletes the group itself.</summary>
    internal bool IsOfFeed(string groupId) => groupId.StartsWith(feedPrefix, StringComparison.Ordinal);

    private static CoordinatorSetup<GroupRecord, GroupReply> Setup(ClusterState cluster, LiveOptions live, Action<BeginShareStates, IActorRef>? beginStates)
    {
        var (options, resolver, topics, settings) = (live.Started, new ExpressionResolver(cluster), new ClusterTopics(cluster), new LiveGroupSettings(cluster, live));
        string[] ownedPrefixes = [options.Queues.FeedGroupPrefix, Inventory.QueryPrefixOf(options.Sql)];
        var limits = Settings(options.Groups) with
        {
            Renames = new TopicRenames(cluster),
            IsOwned = id => Array.Exists(ownedPrefixes, prefix => id.StartsWith(prefix, StringComparison.Ordinal))
                || cluster.Image.ConfigOf(ConfigResource.Group(id)).GetValueOrDefault(GroupConfigs.Owner) is { Length: > 0 },
        };
        return new(TopicName.ConsumerOffsets, new GroupKind(limits, KindsOf(topics, settings, options)), GroupRecordCodec.Instance)
        {
            Tasks = (task, _, group) =>
            {
                if (task is BeginShareStates begin)
                {
                    beginStates?.Invoke(begin, group);
                }
                else
                {
                    resolver.Start((ResolveExpressions)task, group);
                }
            },
            WriteTimeout = TimeSpan.FromMilliseconds(options.Groups.OffsetsCommitTimeoutMs),
            SweepInterval = DurationLimit.ToTimeSpan(options.Groups.OffsetsRetentionCheckIntervalMs),
            RestInterval = TimeSpan.FromSeconds(4),
            LoadBufferBytes = options.Groups.OffsetsLoadBufferBytes,
            LoadRetryMaxPause = TimeSpan.FromMilliseconds(options.Groups.OffsetsLoadRetryMaxPauseMs),
        };
    }

    private static ModernGroupKind[] KindsOf(ClusterTopics topics, LiveGroupSettings settings, BrokerOptions options) =>
        [ConsumerGroups(topics, settings, options), ShareGroups(topics, settings, options.ShareGroups), new StreamsGroupKind(topics, settings.OfStreamsGroup)];

    private static ConsumerGroupKind ConsumerGroups(ClusterTopics topics, LiveGroupSettings settings, BrokerOptions options) =>
        new(topics, [.. options.Groups.Consumer.Assignors.Select(static name => Assignors.First(assignor => assignor.Name == name))], settings.OfConsumerGroup);

    private static ShareGroupKind ShareGroups(ClusterTopics topics, LiveGroupSettings settings, ShareOptions options) =>
        new(new ShareGroupSettings(settings.OfShareGroup) { MaxSize = options.MaxSize, InitializeRetryMs = options.InitializeRetryIntervalMs }, topics);

    private static GroupSettings Settings(GroupOptions options) => new()
    {
        MinSessionTimeoutMs = options.MinSessionTimeoutMs,
        MaxSessionTimeoutMs = options.MaxSessionTimeoutMs,
        InitialRebalanceDelayMs = options.InitialRebalanceDelayMs,
        NewMemberJoinTimeoutMs = options.NewMemberJoinTimeoutMs,
        MaxSize = options.MaxSize,
        OffsetMetadataMaxBytes = options.OffsetMetadataMaxBytes,
        OffsetsRetentionMs = options.OffsetsRetentionMs,
    };
}
