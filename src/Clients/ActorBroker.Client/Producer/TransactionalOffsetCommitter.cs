using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>Commits offsets as part of a transaction (KIP-447), by topic id if the broker supports that (KIP-1319).</summary>
internal sealed class TransactionalOffsetCommitter(string transactionalId)
{
    private const short FirstVersionWithTopicIds = 6;

    /// <summary>Replaced, never modified. Separate from the producer's metadata, whose requests create missing topics.</summary>
    private volatile Dictionary<string, Guid> topicIds = [];

    public async Task CommitAsync(
        BrokerConnection connection, short version, ProducerIdentity producer, ConsumerGroupMetadata group,
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation)
    {
        if (GroupOffsets.FindRecreatedTopic(offsets) is { } recreated)
        {
            throw new KafkaException(
                ErrorCode.TransactionAbortable, $"failed to commit the offsets of {recreated}: the topic was recreated",
                new KafkaException(ErrorCode.UnknownTopicId));
        }

        var names = offsets.Keys.Select(static partition => partition.Topic);
        var ids = version >= FirstVersionWithTopicIds ? await FindIdsAsync(connection, names, cancellation).ConfigureAwait(false) : null;
        version = ids is null ? short.Min(version, FirstVersionWithTopicIds - 1) : version;
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = transactionalId,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.Epoch,
            GroupId = group.GroupId,
            GenerationId = group.GenerationId,
            MemberId = group.MemberId,
            GroupInstanceId = group.GroupInstanceId,
            Topics = [.. offsets.GroupBy(offset => offset.Key.Topic).Select(topic => new TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic
            {
                Name = topic.Key,
                TopicId = ids is null ? Guid.Empty : KnownIdOf(topic) ?? ids[topic.Key],
                Partitions = [.. topic.Select(offset => new TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition
                {
                    PartitionIndex = offset.Key.Partition,
                    CommittedOffset = offset.Value.Offset,
                    CommittedLeaderEpoch = offset.Value.LeaderEpoch,
                    CommittedMetadata = offset.Value.Metadata ?? "",
                })],
            })],
        };
        var response = await connection.SendAsync<TxnOffsetCommitResponse>(request, version, cancellation).ConfigureAwait(false);
        foreach (var topic in response.Topics)
        {
            if (topic.Partitions.Find(static partition => partition.ErrorCode != ErrorCode.None) is not { } failed)
            {
                continue;
            }

            if (failed.ErrorCode == ErrorCode.UnknownTopicId)
            {
                topicIds = [];
            }

            var name = ids is null ? topic.Name : request.Topics.Find(sent => sent.TopicId == topic.TopicId)?.Name;
            var message = $"failed to commit the offset of {name}-{failed.PartitionIndex} for group {group.GroupId}";

            if (failed.ErrorCode is ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition
                && KnownIdOf(offsets.Where(offset => offset.Key.Topic == name)) is not null)
            {
                // A retry could commit the offset to a new topic of the same name.
                throw new KafkaException(
                    ErrorCode.TransactionAbortable, $"{message}: the topic was deleted", new KafkaException(failed.ErrorCode));
            }

            // Applications see the same error with every broker version.
            throw failed.ErrorCode is ErrorCode.GroupIdNotFound or ErrorCode.StaleMemberEpoch
                ? new KafkaException(ErrorCode.IllegalGeneration, message, new KafkaException(failed.ErrorCode))
                : new KafkaException(failed.ErrorCode, message);
        }
    }

    private static Guid? KnownIdOf(IEnumerable<KeyValuePair<TopicPartition, OffsetAndMetadata>> offsets) =>
        offsets.Select(static offset => (Guid?)offset.Value.TopicId).FirstOrDefault(static id => id != Guid.Empty);

    /// <summary>Returns the ids by topic name, or null if the broker does not report all of them.</summary>
    private async Task<Dictionary<string, Guid>?> FindIdsAsync(
        BrokerConnection connection, IEnumerable<string> names, CancellationToken cancellation)
    {
        var ids = topicIds;
        if (names.All(ids.ContainsKey))
        {
            return ids;
        }

        var request = new MetadataRequest
        {
            Topics = [.. names.Union(ids.Keys).Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name })],
            AllowAutoTopicCreation = false,
        };
        var response = await connection.SendAsync<MetadataResponse>(request, cancellation).ConfigureAwait(false);
        topicIds = ids = response.Topics.Where(static topic => topic.Name is not null && topic.TopicId != Guid.Empty)
            .ToDictionary(static topic => topic.Name!, static topic => topic.TopicId);
        return names.All(ids.ContainsKey) ? ids : null;
    }
}
