using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>Consumer groups of the new protocol (KIP-848), as a <see cref="GroupKind"/> is told of them.</summary>
/// <param name="assignors">What members can choose from; the first one is taken where they do not mind.</param>
/// <param name="settingsOf">What is set for a group now. Safe for any thread.</param>
public sealed class ConsumerGroupKind(ITopicCatalog topics, IReadOnlyList<IGroupAssignor> assignors, Func<string, ConsumerGroupSettings> settingsOf) : ModernGroupKind
{
    public override GroupType Type => GroupType.Consumer;

    internal override ModernGroup Create(string groupId, CoordinatorEffects<GroupRecord, GroupReply> effects) =>
        new ConsumerGroup(groupId, topics, assignors, () => settingsOf(groupId), effects);

    internal override IReadOnlyList<GroupRecord>? Upgrade(string groupId, GroupSnapshot classic, ModernGroupRequest request, out GroupReply? refusal)
    {
        var settings = settingsOf(groupId);
        refusal = settings.Migration.HasFlag(MigrationPolicy.Upgrade) && classic.ProtocolType == ClassicGroup.ConsumerProtocolType && classic.Members.Count <= settings.MaxSize
            ? null : request.Refuse(CoordinatorError.GroupIdNotFound);
        if (refusal is not null)
        {
            return null;
        }

        List<ConsumerGroupRecord> members = [];
        foreach (var member in classic.Members)
        {
            if (ConsumerSubscription.Read(member.Subscription.Span) is not { } subscription
                || ConsumerAssignment.Read(member.Assignment.Span, out var hasUserData) is not { } assigned || hasUserData)
            {
                refusal = request.Refuse(CoordinatorError.GroupIdNotFound);
                return null;
            }

            members.AddRange(RecordsOf(groupId, classic, member, subscription, assigned));
        }

        var topicsHash = topics.HashOf(members.Aggregate(ConsumerGroupLog.Empty, static (group, record) => group.Apply(record)).SubscribedTopics
            .Order(StringComparer.Ordinal).Select(topics.Find).OfType<CatalogTopic>());
        return
        [
            .. members.OfType<ConsumerGroupRecord.Member>(),
            new ConsumerGroupRecord.Group(groupId, new GroupEpoch(classic.Generation, topicsHash)),
            .. members.OfType<ConsumerGroupRecord.Target>(),
            new ConsumerGroupRecord.TargetEpoch(groupId, new TargetAssignmentEpoch(classic.Generation, ComputedAtMs: 0)), // the next one need not wait
            .. members.OfType<ConsumerGroupRecord.Current>(),
        ];
    }

    /// <summary>A member is meant to have what it has.</summary>
    private IEnumerable<ConsumerGroupRecord> RecordsOf(string groupId, GroupSnapshot classic, MemberSnapshot member, ConsumerSubscription subscription, IEnumerable<TopicPartition> assigned)
    {
        var partitions = PartitionSet.Of(assigned.Select(partition => (topics.Find(partition.Topic)?.Id, partition.Partition)).Where(static partition => partition.Id is not null)
            .Select(static partition => new TopicIdPartition(partition.Id!.Value, partition.Partition)));
        yield return new ConsumerGroupRecord.Member(groupId, member.MemberId, new MemberDetails(
            member.GroupInstanceId, subscription.RackId, member.ClientId, member.ClientHost, MemberDetails.Sorted(subscription.Topics), null, member.RebalanceTimeoutMs, null,
            new ClassicMember(member.SessionTimeoutMs, [new GroupProtocol(classic.Protocol ?? "", member.Subscription)])));
        yield return new ConsumerGroupRecord.Target(groupId, member.MemberId, partitions);
        yield return new ConsumerGroupRecord.Current(groupId, member.MemberId, new CurrentAssignment(
            classic.Generation, classic.Generation, MemberState.Stable, partitions, PartitionSet.Empty, partitions.ToImmutableDictionary(static partition => partition, _ => classic.Generation)));
    }
}
