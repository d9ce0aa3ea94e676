using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

internal sealed record ConsumerMember(string Id, MemberDetails Details, CurrentAssignment Current);

/// <summary>What the log has of a consumer group. Records come in any order that compaction leaves: a member's assignment may be before the member.</summary>
internal sealed record ConsumerGroupLog : IGroupLogState<ConsumerGroupLog>
{
    public static ConsumerGroupLog Empty { get; } = new();

    /// <summary>In which a group begins, and for which it has a target without any being written. Kafka writes neither of them.</summary>
    private const int FirstEpoch = 1;

    /// <summary>Null before another epoch than the first one is written.</summary>
    public GroupEpoch? Group { get; private init; }

    public TargetAssignmentEpoch? Target { get; private init; }

    /// <summary>By member id.</summary>
    public ImmutableSortedDictionary<string, ConsumerMember> Members { get; private init; } = ImmutableSortedDictionary.Create<string, ConsumerMember>(StringComparer.Ordinal);

    /// <summary>The member that has a static identity.</summary>
    public ImmutableDictionary<string, string> StaticMembers { get; private init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>The target assignment, by member id.</summary>
    public ImmutableDictionary<string, PartitionSet> Targets { get; private init; } = ImmutableDictionary<string, PartitionSet>.Empty;

    public ImmutableDictionary<string, ResolvedExpression> Expressions { get; private init; } = ImmutableDictionary<string, ResolvedExpression>.Empty;

    /// <summary>How many members subscribe to a topic by its name.</summary>
    public ImmutableDictionary<string, int> NameReaders { get; private init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>How many members subscribe by a regular expression.</summary>
    public ImmutableDictionary<string, int> ExpressionReaders { get; private init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>Who has a partition, or has not given it up yet.</summary>
    public ImmutableDictionary<TopicIdPartition, string> Owners { get; private init; } = ImmutableDictionary<TopicIdPartition, string>.Empty;

    /// <summary>How many members have nothing to give up or to get, by the epoch that they are in.</summary>
    public ImmutableDictionary<int, int> Settled { get; private init; } = ImmutableDictionary<int, int>.Empty;

    public bool IsEmpty => Group is null && Target is null && Members.IsEmpty && Targets.IsEmpty && Expressions.IsEmpty;

    public int Epoch => Group?.Value ?? FirstEpoch;

    public int TargetEpoch => Target?.Value ?? FirstEpoch;

    /// <summary>The names of all topics that members subscribe to, by name or by an expression that is resolved.</summary>
    public IEnumerable<string> SubscribedTopics => NameReaders.Keys.Concat(ExpressionReaders.Keys.SelectMany(TopicsOf)).Distinct();

    public PartitionSet TargetOf(string memberId) => Targets.GetValueOrDefault(memberId, PartitionSet.Empty);

    /// <summary>The names of the topics that a member subscribes to; there may be none of such a name.</summary>
    public IEnumerable<string> TopicsOf(MemberDetails details) => details.HasExpression ? details.TopicNames.Union(TopicsOf(details.TopicExpression!)) : details.TopicNames;

    public ConsumerMember? StaticMember(string instanceId) => StaticMembers.TryGetValue(instanceId, out var memberId) ? Members[memberId] : null;

    public ConsumerGroupLog Apply(ModernGroupRecord record) => record switch
    {
        ConsumerGroupRecord.Group group => this with { Group = group.Value },
        ConsumerGroupRecord.TargetEpoch target => this with { Target = target.Value },
        ConsumerGroupRecord.Member member => WithDetails(member.MemberId, member.Value),
        ConsumerGroupRecord.Current current => WithCurrent(current.MemberId, current.Value ?? CurrentAssignment.None, isTombstone: current.Value is null),
        ConsumerGroupRecord.Target { Value: { } value } target => this with { Targets = Targets.SetItem(target.MemberId, value) },
        ConsumerGroupRecord.Target target => this with { Targets = Targets.Remove(target.MemberId) },
        ConsumerGroupRecord.Expression { Value: { } value } expression => this with { Expressions = Expressions.SetItem(expression.Text, value) },
        ConsumerGroupRecord.Expression expression => this with { Expressions = Expressions.Remove(expression.Text) },
        ConsumerGroupRecord.TopicsTombstone => this,
        _ => throw new ArgumentException("Not a consumer group record.", nameof(record)),
    };

    private IEnumerable<string> TopicsOf(string expression) => Expressions.TryGetValue(expression, out var resolved) ? resolved.Topics : [];

    private ConsumerGroupLog WithDetails(string memberId, MemberDetails? details)
    {
        var before = Members.GetValueOrDefault(memberId);
        var instances = StaticMembers;
        if (before?.Details.InstanceId is { } old && instances.GetValueOrDefault(old) == memberId)
        {
            instances = instances.Remove(old);
        }

        if (details?.InstanceId is { } instance)
        {
            instances = instances.SetItem(instance, memberId);
        }

        var changed = details is null ? WithCurrent(memberId, CurrentAssignment.None, isTombstone: true) : this;
        var member = details is null ? null : new ConsumerMember(memberId, details, before?.Current ?? CurrentAssignment.None);
        return changed with
        {
            StaticMembers = instances,
            Members = member is null ? Members.Remove(memberId) : Members.SetItem(memberId, member),
            Settled = changed.SettledWith(memberId, member),
            NameReaders = Count(Count(NameReaders, before?.Details.TopicNames ?? [], -1), details?.TopicNames ?? [], 1),
            ExpressionReaders = Count(Count(ExpressionReaders, ExpressionOf(before?.Details), -1), ExpressionOf(details), 1),
        };
    }

    private ConsumerGroupLog WithCurrent(string memberId, CurrentAssignment current, bool isTombstone)
    {
        if (!Members.TryGetValue(memberId, out var member))
        {
            if (isTombstone)
            {
                return this;
            }

            member = new ConsumerMember(memberId, MemberDetails.None, CurrentAssignment.None);
        }

        var owners = Owners.ToBuilder();
        foreach (var partition in member.Current.Assigned.Concat(member.Current.Revoking))
        {
            if (owners.TryGetValue(partition, out var owner) && owner == memberId)
            {
                owners.Remove(partition);
            }
        }

        foreach (var partition in current.Assigned.Concat(current.Revoking))
        {
            owners[partition] = memberId;
        }

        var changed = member with { Current = current };
        return this with { Members = Members.SetItem(memberId, changed), Owners = owners.ToImmutable(), Settled = SettledWith(memberId, changed) };
    }

    /// <param name="changed">Null for a member that goes.</param>
    private ImmutableDictionary<int, int> SettledWith(string memberId, ConsumerMember? changed) =>
        Count(Count(Settled, EpochOfSettled(Members.GetValueOrDefault(memberId)), -1), EpochOfSettled(changed), 1);

    private static ImmutableArray<int> EpochOfSettled(ConsumerMember? member) => member is { Current.State: MemberState.Stable } ? [member.Current.Epoch] : [];

    private static ImmutableArray<string> ExpressionOf(MemberDetails? details) => details is { HasExpression: true } ? [details.TopicExpression!] : [];

    private static ImmutableDictionary<TKey, int> Count<TKey>(ImmutableDictionary<TKey, int> counts, ImmutableArray<TKey> keys, int change)
        where TKey : notnull
    {
        foreach (var key in keys)
        {
            var count = counts.GetValueOrDefault(key) + change;
            counts = count == 0 ? counts.Remove(key) : counts.SetItem(key, count);
        }

        return counts;
    }
}
