using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>A position to commit: the offset of the next record to read.</summary>
public readonly record struct OffsetAndMetadata(long Offset, int LeaderEpoch = -1, string? Metadata = null)
{
    /// <summary>Gets the topic that the offset belongs to, so that a broker can reject it for a recreated one; empty if unknown.</summary>
    internal Guid TopicId { get; init; }

    internal LogPosition Position => new(TopicId, LeaderEpoch, Offset);

    internal static OffsetAndMetadata Of(LogPosition position, string? metadata = null) =>
        new(position.Offset, position.LeaderEpoch, metadata) { TopicId = position.TopicId };
}

/// <summary>A snapshot of a consumer's group membership.</summary>
/// <param name="GenerationId">
/// The group generation; -1 for a non-member, which may commit only while the group is empty.
/// </param>
public sealed record ConsumerGroupMetadata(string GroupId, int GenerationId = -1, string MemberId = "", string? GroupInstanceId = null);

/// <summary>As whom offsets are committed.</summary>
internal readonly record struct GroupIdentity(int Generation, string MemberId, string? InstanceId)
{
    /// <summary>Not a member: allowed while the group has none.</summary>
    public static GroupIdentity None => new(-1, "", null);
}

/// <summary>Reads and writes the committed offsets of a group at its coordinator.</summary>
internal static class GroupOffsets
{
    private const short FirstCommitVersionWithTopicIds = 10;

    /// <param name="identity">The member that asks, when its coordinator assigns: it is refused while it is in another epoch. By default nobody in particular.</param>
    public static async Task<IReadOnlyList<CommittedOffset>> FetchAsync(
        BrokerConnection connection, string groupId, IReadOnlyCollection<TopicPartition>? partitions, bool requireStable, CancellationToken cancellation, GroupIdentity? identity = null)
    {
        var version = connection.Versions.Choose(ApiKey.OffsetFetch);
        var topics = partitions?.GroupBy(partition => partition.Topic).Select(topic => (Name: topic.Key, Partitions: topic.Select(partition => partition.Partition).ToList())).ToList();
        var request = new OffsetFetchRequest { RequireStable = requireStable && version >= 7 };
        if (version >= 8)
        {
            var member = version >= 9 && identity is { Generation: >= 0 } asking ? asking : GroupIdentity.None;
            request.Groups.Add(new()
            {
                GroupId = groupId,
                MemberId = member.MemberId.Length > 0 ? member.MemberId : null,
                MemberEpoch = member.Generation,
                Topics = topics?.ConvertAll(topic => new OffsetFetchRequest.OffsetFetchRequestTopics { Name = topic.Name, PartitionIndexes = topic.Partitions }),
            });
        }
        else
        {
            request.GroupId = groupId;
            request.Topics = topics?.ConvertAll(topic => new OffsetFetchRequest.OffsetFetchRequestTopic { Name = topic.Name, PartitionIndexes = topic.Partitions });
        }

        var response = await connection.SendAsync<OffsetFetchResponse>(request, version, cancellation).ConfigureAwait(false);
        if (version < 8)
        {
            KafkaException.ThrowIf(response.ErrorCode);
            return Checked([.. response.Topics.SelectMany(topic => topic.Partitions.Select(partition => new CommittedOffset(
                new TopicPartition(topic.Name, partition.PartitionIndex), partition.CommittedOffset, partition.CommittedLeaderEpoch, partition.Metadata, partition.ErrorCode)))]);
        }

        var group = response.Groups.Single();
        KafkaException.ThrowIf(group.ErrorCode);
        return Checked([.. group.Topics.SelectMany(topic => topic.Partitions.Select(partition => new CommittedOffset(
            new TopicPartition(topic.Name, partition.PartitionIndex), partition.CommittedOffset, partition.CommittedLeaderEpoch, partition.Metadata, partition.ErrorCode)))]);
    }

    public static async Task<IReadOnlyList<OperationResult<TopicPartition>>> CommitAsync(
        BrokerConnection connection, string groupId, GroupIdentity identity, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation)
    {
        if (FindRecreatedTopic(offsets) is not null)
        {
            return [.. offsets.Keys.Select(static key => new OperationResult<TopicPartition>(key, ErrorCode.UnknownTopicId, null))];
        }

        var ids = offsets.ToLookup(static offset => offset.Key.Topic, static offset => offset.Value.TopicId)
            .ToDictionary(static topic => topic.Key, static topic => topic.FirstOrDefault(static id => id != Guid.Empty));
        var usesIds = ids.Count > 0 && !ids.ContainsValue(Guid.Empty) && connection.Versions.All.Any(
            static api => api.ApiKey == (short)ApiKey.OffsetCommit && api.MaxVersion >= FirstCommitVersionWithTopicIds);
        var request = new OffsetCommitRequest
        {
            GroupId = groupId,
            GenerationIdOrMemberEpoch = identity.Generation,
            MemberId = identity.MemberId,
            GroupInstanceId = identity.InstanceId,
            Topics = [.. offsets.GroupBy(offset => offset.Key.Topic).Select(topic => new OffsetCommitRequest.OffsetCommitRequestTopic
            {
                Name = topic.Key,
                TopicId = ids[topic.Key],
                Partitions = [.. topic.Select(offset => new OffsetCommitRequest.OffsetCommitRequestPartition
                {
                    PartitionIndex = offset.Key.Partition,
                    CommittedOffset = offset.Value.Offset,
                    CommittedLeaderEpoch = offset.Value.LeaderEpoch,
                    CommittedMetadata = offset.Value.Metadata ?? "",
                })],
            })],
        };
        var version = usesIds ? FirstCommitVersionWithTopicIds : connection.Versions.Choose(ApiKey.OffsetCommit);
        var response = await connection.SendAsync<OffsetCommitResponse>(request, version, cancellation).ConfigureAwait(false);
        var results = (
            from topic in response.Topics
            let name = usesIds ? ids.First(known => known.Value == topic.TopicId).Key : topic.Name
            from partition in topic.Partitions
            select new OperationResult<TopicPartition>(new(name, partition.PartitionIndex), partition.ErrorCode, null)).ToList();
        foreach (var result in results.Where(static result =>
            result.Error.IsRetriable() && result.Error is not (ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId)))
        {
            throw new KafkaException(result.Error, $"failed to commit {result.Item}");
        }

        return results;
    }

    /// <summary>Returns a topic whose offsets have different topic ids, which one request cannot express; otherwise null.</summary>
    public static string? FindRecreatedTopic(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets) => offsets
        .Where(static offset => offset.Value.TopicId != Guid.Empty)
        .GroupBy(static offset => offset.Key.Topic, static offset => offset.Value.TopicId)
        .FirstOrDefault(static ids => ids.Distinct().Count() > 1)?.Key;

    /// <summary>Unstable offsets (of an open transaction) pass; the whole question is asked again.</summary>
    private static List<CommittedOffset> Checked(List<CommittedOffset> offsets) =>
        offsets.Find(offset => offset.Error == ErrorCode.UnstableOffsetCommit) is { } unstable
            ? throw new KafkaException(unstable.Error, $"failed to fetch the committed offset of {unstable.Partition}")
            : offsets;
}
