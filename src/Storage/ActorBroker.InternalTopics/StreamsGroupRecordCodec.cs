using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.GroupRecords;
using static ActorBroker.InternalTopics.GroupRecordParts;
using CurrentValue = ActorBroker.Protocol.GroupRecords.StreamsGroupCurrentMemberAssignmentValue;
using MemberValue = ActorBroker.Protocol.GroupRecords.StreamsGroupMemberMetadataValue;
using TargetValue = ActorBroker.Protocol.GroupRecords.StreamsGroupTargetAssignmentMemberValue;

namespace ActorBroker.InternalTopics;

/// <summary>The records of streams groups (KIP-1071) in <c>__consumer_offsets</c>. Types of keys: 17 and 19 to 23; that of the topology is in <see cref="StreamsTopologyCodec"/>.</summary>
internal static class StreamsGroupRecordCodec
{
    private const short EpochType = 17;
    private const short MemberType = 19;
    private const short TargetEpochType = 20;
    private const short TargetType = 21;
    private const short CurrentType = 22;
    private const short TopologyType = 23;

    private const string StandbyReplicas = "num.standby.replicas";
    private const string RackTags = "rack.aware.assignment.tags";

    /// <summary>Null when the type is none of these.</summary>
    /// <param name="reader">Behind the type.</param>
    /// <exception cref="ProtocolException">The bytes are not what their version says.</exception>
    public static StreamsGroupRecord? Decode(short type, ref ProtocolReader reader, ReadOnlyMemory<byte>? value)
    {
        switch (type)
        {
            case EpochType:
                return new StreamsGroupRecord.Epoch(Key<StreamsGroupMetadataKey>(ref reader).GroupId, Value<StreamsGroupMetadataValue, StreamsGroupEpoch>(value, ToEpoch));
            case MemberType:
                var member = Key<StreamsGroupMemberMetadataKey>(ref reader);
                return new StreamsGroupRecord.Member(member.GroupId, member.MemberId, Value<MemberValue, StreamsMemberDetails>(value, ToDetails));
            case TargetEpochType:
                return new StreamsGroupRecord.TargetEpoch(
                    Key<StreamsGroupTargetAssignmentMetadataKey>(ref reader).GroupId,
                    Value<StreamsGroupTargetAssignmentMetadataValue, TargetAssignmentEpoch>(value, static target => new(target.AssignmentEpoch, target.AssignmentTimestamp)));
            case TargetType:
                var target = Key<StreamsGroupTargetAssignmentMemberKey>(ref reader);
                return new StreamsGroupRecord.Target(target.GroupId, target.MemberId, Value<TargetValue, StreamsTasks>(
                    value, static tasks => new StreamsTasks(ToTasks(tasks.ActiveTasks), ToTasks(tasks.StandbyTasks), ToTasks(tasks.WarmupTasks))));
            case CurrentType:
                var current = Key<StreamsGroupCurrentMemberAssignmentKey>(ref reader);
                return new StreamsGroupRecord.Current(current.GroupId, current.MemberId, Value<CurrentValue, CurrentTasks>(value, ToCurrent));
            case TopologyType:
                var groupId = Key<StreamsGroupTopologyKey>(ref reader).GroupId;
                return Value<StreamsGroupTopologyValue, StreamsGroupRecord>(value, stored => ToTopology(groupId, stored))
                    ?? new StreamsGroupRecord.Topology(groupId, null);
            default:
                return null;
        }
    }

    public static IRecordKey KeyOf(StreamsGroupRecord record) => record switch
    {
        StreamsGroupRecord.Epoch => new StreamsGroupMetadataKey { GroupId = record.GroupId },
        StreamsGroupRecord.Member member => new StreamsGroupMemberMetadataKey { GroupId = record.GroupId, MemberId = member.MemberId },
        StreamsGroupRecord.TargetEpoch => new StreamsGroupTargetAssignmentMetadataKey { GroupId = record.GroupId },
        StreamsGroupRecord.Target target => new StreamsGroupTargetAssignmentMemberKey { GroupId = record.GroupId, MemberId = target.MemberId },
        StreamsGroupRecord.Current current => new StreamsGroupCurrentMemberAssignmentKey { GroupId = record.GroupId, MemberId = current.MemberId },
        _ => new StreamsGroupTopologyKey { GroupId = record.GroupId },
    };

    /// <summary>Null for a tombstone.</summary>
    public static IRecordValue? ValueOf(StreamsGroupRecord record) => record switch
    {
        StreamsGroupRecord.Epoch { Value: { } epoch } => new StreamsGroupMetadataValue
        {
            Epoch = epoch.Value,
            MetadataHash = epoch.TopicsHash,
            ValidatedTopologyEpoch = epoch.ValidatedTopologyEpoch,
            LastAssignmentConfigs = AssignmentConfigsOf(epoch),
        },
        StreamsGroupRecord.Member { Value: { } details } => FromDetails(details),
        StreamsGroupRecord.TargetEpoch { Value: { } target } => new StreamsGroupTargetAssignmentMetadataValue { AssignmentEpoch = target.Value, AssignmentTimestamp = target.ComputedAtMs },
        StreamsGroupRecord.Target { Value: { } tasks } => new TargetValue { ActiveTasks = FromTasks(tasks.Active), StandbyTasks = FromTasks(tasks.Standby), WarmupTasks = FromTasks(tasks.Warmup) },
        StreamsGroupRecord.Current { Value: { } current } => new CurrentValue
        {
            MemberEpoch = current.Epoch,
            PreviousMemberEpoch = current.PreviousEpoch,
            State = (sbyte)current.State,
            ActiveTasks = FromTasks(current.Assigned.Active, current),
            StandbyTasks = FromTasks(current.Assigned.Standby, null),
            WarmupTasks = FromTasks(current.Assigned.Warmup, null),
            ActiveTasksPendingRevocation = FromTasks(current.Revoking.Active, current),
            StandbyTasksPendingRevocation = FromTasks(current.Revoking.Standby, null),
            WarmupTasksPendingRevocation = FromTasks(current.Revoking.Warmup, null),
        },
        StreamsGroupRecord.Topology { Value: { } topology } stored => StreamsTopologyCodec.ToValue(topology, stored.Description),
        _ => null,
    };

    private static StreamsGroupRecord.Topology ToTopology(string groupId, StreamsGroupTopologyValue value) =>
        new(groupId, StreamsTopologyCodec.FromValue(value)) { Description = value.Description.Length == 0 ? null : value.Description.ToArray() };

    private static List<StreamsGroupMetadataValue.LastAssignmentConfig>? AssignmentConfigsOf(StreamsGroupEpoch epoch)
    {
        List<StreamsGroupMetadataValue.LastAssignmentConfig> tags = epoch.RackTags == "" ? [] : [new() { Key = RackTags, Value = epoch.RackTags }];
        return epoch.StandbyReplicas is { } replicas
            ? [new() { Key = StandbyReplicas, Value = replicas.ToString(CultureInfo.InvariantCulture) }, .. tags]
            : null;
    }

    private static StreamsGroupEpoch ToEpoch(StreamsGroupMetadataValue value) => new(
        value.Epoch, value.MetadataHash, value.ValidatedTopologyEpoch,
        value.LastAssignmentConfigs?.Find(static config => config.Key == StandbyReplicas) is { } config && int.TryParse(config.Value, CultureInfo.InvariantCulture, out var replicas) ? replicas : null)
    { RackTags = value.LastAssignmentConfigs?.Find(static config => config.Key == RackTags)?.Value ?? "" };

    private static StreamsMemberDetails ToDetails(MemberValue value) => new(
        value.RackId, value.ClientId, value.ClientHost, value.RebalanceTimeoutMs, value.TopologyEpoch, value.ProcessId,
        value.UserEndpoint is { } endpoint ? new StreamsEndpoint(endpoint.Host, endpoint.Port) : null,
        [.. value.ClientTags.Select(static tag => KeyValuePair.Create(tag.Key, tag.Value))])
    { InstanceId = value.InstanceId };

    private static MemberValue FromDetails(StreamsMemberDetails details) => new()
    {
        InstanceId = details.InstanceId,
        RackId = details.RackId,
        ClientId = details.ClientId,
        ClientHost = details.ClientHost,
        RebalanceTimeoutMs = details.RebalanceTimeoutMs,
        TopologyEpoch = details.TopologyEpoch,
        ProcessId = details.ProcessId,
        UserEndpoint = details.Endpoint is { } endpoint ? new() { Host = endpoint.Host, Port = endpoint.Port } : null,
        ClientTags = [.. details.Tags.Select(static tag => new MemberValue.KeyValue { Key = tag.Key, Value = tag.Value })],
    };

    private static CurrentTasks ToCurrent(CurrentValue value) => new(
        value.MemberEpoch, value.PreviousMemberEpoch, Enum.IsDefined((StreamsMemberState)value.State) ? (StreamsMemberState)value.State : StreamsMemberState.Unknown,
        new StreamsTasks(ToTasks(value.ActiveTasks), ToTasks(value.StandbyTasks), ToTasks(value.WarmupTasks)),
        new StreamsTasks(ToTasks(value.ActiveTasksPendingRevocation), ToTasks(value.StandbyTasksPendingRevocation), ToTasks(value.WarmupTasksPendingRevocation)),
        ImmutableDictionary<TaskId, int>.Empty.SetItems(value.ActiveTasks.Concat(value.ActiveTasksPendingRevocation).SelectMany(part =>
            WithEpochs(part.Partitions, partition => new TaskId(part.SubtopologyId, partition), part.AssignmentEpochs, value.MemberEpoch))));

    private static ImmutableSortedSet<TaskId> ToTasks(List<CurrentValue.TaskIds> parts) => [.. parts.SelectMany(static part => part.Partitions.Select(partition => new TaskId(part.SubtopologyId, partition)))];

    private static ImmutableSortedSet<TaskId> ToTasks(List<TargetValue.TaskIds> parts) => [.. parts.SelectMany(static part => part.Partitions.Select(partition => new TaskId(part.SubtopologyId, partition)))];

    private static List<TargetValue.TaskIds> FromTasks(ImmutableSortedSet<TaskId> tasks) =>
        [.. tasks.GroupBy(static task => task.Subtopology).Select(static part => new TargetValue.TaskIds { SubtopologyId = part.Key, Partitions = [.. part.Select(static task => task.Partition)] })];

    /// <param name="assignedIn">Knows the epochs of active tasks; null for others, which have none.</param>
    private static List<CurrentValue.TaskIds> FromTasks(ImmutableSortedSet<TaskId> tasks, CurrentTasks? assignedIn) => [.. tasks.GroupBy(static task => task.Subtopology).Select(part => new CurrentValue.TaskIds
    {
        SubtopologyId = part.Key,
        Partitions = [.. part.Select(static task => task.Partition)],
        AssignmentEpochs = assignedIn is null ? null : [.. part.Select(task => assignedIn.AssignedIn.GetValueOrDefault(task, assignedIn.Epoch))],
    })];
}
