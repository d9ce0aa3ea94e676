using ActorBroker.Model;

namespace ActorBroker.Coordination.Groups;

/// <summary>Steers a classic group: the members assign as usual, and the coordinator removes the withheld partitions.</summary>
internal sealed class ClassicSteering(ClassicGroup group) : ISteerableMembers
{
    private const string StreamsAssignor = "stream";
    private const string CooperativeAssignor = "cooperative-sticky";

    /// <summary>Members with these assignors read exactly the partitions in their assignment. The last one is that of kafkajs.</summary>
    private static readonly string[] KnownAssignors = ["range", "roundrobin", "sticky", CooperativeAssignor, "RoundRobinAssigner"];

    public string? SteeringObstacle => group.Count == 0 ? null
        : !group.IsConsumerGroup ? $"its members are not consumers, and use the protocol '{group.ProtocolType}'"
        : group.SelectProtocol() switch
        {
            StreamsAssignor => "it is a Kafka Streams application, whose state would not match moved offsets or missing partitions",
            var name when !KnownAssignors.Contains(name) => $"its members use the unknown assignor '{name}'",
            _ when group.State == GroupState.Stable
                && group.Members.Any(static member => AssignmentBytes.Read(member.Assignment.Span, out _) is null) =>
                "its assignments are not in the format of consumers",
            _ => null,
        };

    /// <summary>Returns the partitions that a member still owned when it joined. An eager member has revoked them all.</summary>
    public static IEnumerable<TopicPartition> KeptWhileJoining(IEnumerable<GroupProtocol> protocols) =>
        protocols.Where(static protocol => protocol.Name == CooperativeAssignor)
            .SelectMany(static protocol => ReadOwned(protocol.Metadata.Span));

    /// <summary>Returns the leader's assignments without the withheld partitions.</summary>
    public static IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Restrict(
        ClassicGroup group, IReadOnlyDictionary<string, ReadOnlyMemory<byte>> assignments, PartitionSelection withheld) =>
        withheld.IsEmpty || !group.IsConsumerGroup || group.Protocol == StreamsAssignor
            ? assignments
            : assignments.ToDictionary(static one => one.Key, one => AssignmentBytes.Remove(one.Value, withheld));

    public string? FindReleaseBlocker(PartitionSelection partitions)
    {
        if (group.State is GroupState.PreparingRebalance or GroupState.CompletingRebalance)
        {
            var late = group.Members.FirstOrDefault(member =>
                group.State == GroupState.PreparingRebalance ? member.AwaitingJoin is null : member.AwaitingSync is null);
            return late is null ? "the rebalance" : $"{NameOf(late)} to rejoin";
        }

        // A static member stays in a generation that it has missed, with the subscription of an earlier one.
        return group.Members.FirstOrDefault(member =>
            member.ConfirmedGeneration != group.Generation || PartitionsOf(member).Any(partitions.Contains))
            is { } holder ? $"{NameOf(holder)} to give up its partitions" : null;
    }

    public bool HaveReceived(IEnumerable<TopicPartition> partitions)
    {
        var assigned = group.Members.SelectMany(AssignmentOf).ToHashSet();
        return group.State == GroupState.Empty || (group is { State: GroupState.Stable, PendingSync.Count: 0 }
            && partitions.All(partition => assigned.Contains(partition) || group.Topics?.Contains(partition.Topic) != true));
    }

    public IEnumerable<TopicPartition> HeldBy(string? memberId) =>
        memberId is null ? group.Members.SelectMany(PartitionsOf) : group.Find(memberId) is { } member ? PartitionsOf(member) : [];

    private static string NameOf(GroupMember member) => GroupSteerer.NameOf(member.ClientId, member.ClientHost);

    private static IEnumerable<TopicPartition> AssignmentOf(GroupMember member) =>
        AssignmentBytes.Read(member.Assignment.Span, out _) ?? [];

    private static IEnumerable<TopicPartition> PartitionsOf(GroupMember member) =>
        AssignmentOf(member).Concat(KeptWhileJoining(member.Protocols));

    /// <summary>A subscription has the owned partitions from version 1, after its topics and user data.</summary>
    private static List<TopicPartition> ReadOwned(ReadOnlySpan<byte> subscription)
    {
        var reader = new ConsumerProtocolReader(subscription);
        var version = reader.Int16();
        reader.Strings();
        reader.SkipBytes();
        return version >= 1 && reader.Partitions() is var owned && !reader.IsBroken ? owned : [];
    }
}
