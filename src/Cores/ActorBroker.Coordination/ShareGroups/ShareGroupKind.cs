using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model.Configs;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>What share groups go by.</summary>
/// <param name="ConfigOf">The settings of a group.</param>
public sealed record ShareGroupSettings(Func<string, ShareGroupConfig> ConfigOf)
{
    /// <summary>Kafka: group.share.max.size.</summary>
    public int MaxSize { get; init; } = 200;

    /// <summary>Kafka: group.share.initialize.retry.interval.ms.</summary>
    public int InitializeRetryMs { get; init; } = 30_000;
}

/// <summary>Share groups, for <see cref="GroupKind"/>.</summary>
public sealed class ShareGroupKind(ShareGroupSettings settings, ITopicCatalog topics) : ModernGroupKind
{
    public override GroupType Type => GroupType.Share;

    internal override ModernGroup Create(string groupId, CoordinatorEffects<GroupRecord, GroupReply> effects) => new ShareGroup(groupId, settings, topics, effects);
}
