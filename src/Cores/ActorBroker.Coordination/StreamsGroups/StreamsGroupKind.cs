using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>Groups of the instances of an application of Kafka Streams (KIP-1071), as a <see cref="GroupKind"/> is told of them.</summary>
/// <param name="settingsOf">What is set for a group now. Safe for any thread.</param>
public sealed class StreamsGroupKind(ITopicCatalog topics, Func<string, StreamsGroupSettings> settingsOf) : ModernGroupKind
{
    public override GroupType Type => GroupType.Streams;

    internal override ModernGroup Create(string groupId, CoordinatorEffects<GroupRecord, GroupReply> effects) => new StreamsGroup(groupId, topics, () => settingsOf(groupId), effects);
}
