using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Asks a coordinator for groups; each type of group has a request of its own.</summary>
internal static class GroupDescriber
{
    /// <returns>A group that does not exist is one of the classic type, and dead.</returns>
    public static async Task<GroupDescription> DescribeAsync(BrokerConnection coordinator, string groupId, CancellationToken cancellation)
    {
        var classic = await DescribeOneAsync("classic", coordinator, groupId, cancellation).ConfigureAwait(false);
        if (classic!.State != GroupDescription.Dead)
        {
            return classic;
        }

        foreach (var type in (string[])["consumer", "share", "streams"])
        {
            if (await DescribeOneAsync(type, coordinator, groupId, cancellation).ConfigureAwait(false) is { } found && !IsOfOtherType(found.Error))
            {
                return found;
            }
        }

        return classic;
    }

    /// <summary>Groups of one type, in one request.</summary>
    /// <param name="type">As <see cref="GroupListing.Type"/>.</param>
    /// <returns>One for each group, perhaps with an error; nothing when the broker is too old for the type.</returns>
    public static async Task<IReadOnlyList<GroupDescription>> DescribeAsync(string type, BrokerConnection coordinator, IReadOnlyCollection<string> groupIds, CancellationToken cancellation)
    {
        switch (type)
        {
            case "consumer" when coordinator.Versions.Has(ApiKey.ConsumerGroupDescribe):
                var consumers = await coordinator.SendAsync<ConsumerGroupDescribeResponse>(new ConsumerGroupDescribeRequest { GroupIds = [.. groupIds] }, cancellation).ConfigureAwait(false);
                return [.. consumers.Groups.Select(group => Describe(group, coordinator.Address))];
            case "share" when coordinator.Versions.Has(ApiKey.ShareGroupDescribe):
                var shares = await coordinator.SendAsync<ShareGroupDescribeResponse>(new ShareGroupDescribeRequest { GroupIds = [.. groupIds] }, cancellation).ConfigureAwait(false);
                return [.. shares.Groups.Select(group => Describe(group, coordinator.Address))];
            case "streams" when coordinator.Versions.Has(ApiKey.StreamsGroupDescribe):
                var streams = await coordinator.SendAsync<StreamsGroupDescribeResponse>(new StreamsGroupDescribeRequest { GroupIds = [.. groupIds] }, cancellation).ConfigureAwait(false);
                return [.. streams.Groups.Select(group => Describe(group, coordinator.Address))];
            case "consumer" or "share" or "streams":
                return [];
            default:
                var classic = await coordinator.SendAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = [.. groupIds] }, cancellation).ConfigureAwait(false);
                return [.. classic.Groups.Select(group => Describe(group, coordinator.Address))];
        }
    }

    private static async Task<GroupDescription?> DescribeOneAsync(string type, BrokerConnection coordinator, string groupId, CancellationToken cancellation)
    {
        var found = (await DescribeAsync(type, coordinator, [groupId], cancellation).ConfigureAwait(false)).SingleOrDefault();
        KafkaAdmin.ThrowIfMoved(found?.Error ?? ErrorCode.None);
        return found;
    }

    private static GroupDescription Describe(DescribeGroupsResponse.DescribedGroup group, BrokerAddress coordinator)
    {
        // Brokers since Kafka 4 call an absent group an error as well (KIP-1043); the state says it for all of them.
        var error = group.ErrorCode == ErrorCode.GroupIdNotFound ? ErrorCode.None : group.ErrorCode;
        var readsTopics = group.ProtocolType == ConsumerProtocol.ProtocolType;
        return new GroupDescription(group.GroupId, error, group.GroupState, group.ProtocolType, group.ProtocolData, coordinator,
        [
            .. group.Members.Select(member => new GroupMember(
                member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost, readsTopics ? ConsumerProtocol.ReadAssignmentOrEmpty(member.MemberAssignment) : [])
            {
                Subscribed = readsTopics ? ConsumerProtocol.ReadTopicsOrEmpty(member.MemberMetadata) : [],
            }),
        ]);
    }

    private static GroupDescription Describe(ConsumerGroupDescribeResponse.DescribedGroup group, BrokerAddress coordinator)
    {
        return new GroupDescription(group.GroupId, group.ErrorCode, group.GroupState, "consumer", group.AssignorName, coordinator,
        [
            .. group.Members.Select(static member => new GroupMember(member.MemberId, member.InstanceId, member.ClientId, member.ClientHost, Partitions(member.Assignment))
            {
                Epoch = member.MemberEpoch,
                Target = Partitions(member.TargetAssignment),
                Subscribed = member.SubscribedTopicNames,
            }),
        ])
        { Type = "consumer", Epoch = group.GroupEpoch, AssignmentEpoch = group.AssignmentEpoch };

        static List<TopicPartition> Partitions(ConsumerGroupDescribeResponse.Assignment assignment) =>
            [.. assignment.TopicPartitions.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.TopicName, partition)))];
    }

    private static GroupDescription Describe(ShareGroupDescribeResponse.DescribedGroup group, BrokerAddress coordinator) => new(
        group.GroupId, group.ErrorCode, group.GroupState, "share", group.AssignorName, coordinator,
        [
            .. group.Members.Select(static member => new GroupMember(
                member.MemberId, null, member.ClientId, member.ClientHost,
                [.. member.Assignment.TopicPartitions.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.TopicName, partition)))])
            {
                Epoch = member.MemberEpoch,
                Subscribed = member.SubscribedTopicNames,
            }),
        ])
        { Type = "share", Epoch = group.GroupEpoch, AssignmentEpoch = group.AssignmentEpoch };

    private static GroupDescription Describe(StreamsGroupDescribeResponse.DescribedGroup group, BrokerAddress coordinator)
    {
        var parts = (group.Topology?.Subtopologies ?? []).ConvertAll(static part => new SubtopologyTopics(
            part.SubtopologyId, part.SourceTopics, part.RepartitionSourceTopics.ConvertAll(static topic => topic.Name),
            part.StateChangelogTopics.ConvertAll(static topic => topic.Name)));
        var sources = parts.ToDictionary(static part => part.Id, static part => part.SourceTopics.Concat(part.RepartitionTopics).ToList());
        string[] subscribed = [.. sources.Values.SelectMany(static topics => topics).Distinct()];
        return new GroupDescription(group.GroupId, group.ErrorCode, group.GroupState, "streams", group.AssignorName ?? "sticky", coordinator,
        [
            .. group.Members.Select(member => new GroupMember(member.MemberId, member.InstanceId, member.ClientId, member.ClientHost, Partitions(member.Assignment))
            {
                Epoch = member.MemberEpoch,
                Target = Partitions(member.TargetAssignment),
                Tasks = Tasks(member.Assignment.ActiveTasks),
                StandbyTasks = Tasks(member.Assignment.StandbyTasks),
                WarmupTasks = Tasks(member.Assignment.WarmupTasks),
                TaskOffsets = Offsets(member.TaskOffsets),
                TaskEndOffsets = Offsets(member.TaskEndOffsets),
                Subscribed = subscribed,
            }),
        ])
        { Type = "streams", Epoch = group.GroupEpoch, AssignmentEpoch = group.AssignmentEpoch, Subtopologies = parts };

        List<TopicPartition> Partitions(StreamsGroupDescribeResponse.Assignment assignment) =>
        [
            .. from task in assignment.ActiveTasks
               from topic in sources.GetValueOrDefault(task.SubtopologyId, [])
               from partition in task.Partitions
               select new TopicPartition(topic, partition),
        ];
    }

    private static List<string> Tasks(IEnumerable<StreamsGroupDescribeResponse.TaskIds> tasks) =>
        [.. tasks.SelectMany(static task => task.Partitions.Select(partition => $"{task.SubtopologyId}_{partition}"))];

    private static Dictionary<string, long> Offsets(List<StreamsGroupDescribeResponse.TaskOffset> offsets) =>
        offsets.ToDictionary(static task => $"{task.SubtopologyId}_{task.Partition}", static task => task.Offset);

    private static bool IsOfOtherType(ErrorCode error) => error is ErrorCode.GroupIdNotFound or ErrorCode.UnsupportedVersion;
}
