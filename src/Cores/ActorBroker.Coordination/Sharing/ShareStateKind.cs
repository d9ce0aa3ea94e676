using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>What share partitions' coordinators go by.</summary>
/// <param name="Exists">Whether there is such a partition.</param>
public sealed record ShareStateSettings(Func<TopicIdPartition, bool> Exists)
{
    /// <summary>Kafka: share.coordinator.snapshot.update.records.per.snapshot.</summary>
    public int UpdatesPerSnapshot { get; init; } = 500;

    /// <summary>Kafka: share.coordinator.cold.partition.snapshot.interval.ms. A state that was not written for so long gets a snapshot.</summary>
    public long ColdMs { get; init; } = 300_000;
}

/// <summary>The states of share partitions, as coordinators keep them.</summary>
public sealed class ShareStateKind(ShareStateSettings settings) : CoordinatorKind<ShareStateRecord, ShareStateReply>
{
    public override ShareStateCore Create(string id) =>
        SharePartitionKey.TryParse(id, out var key)
            ? new ShareStateCore(key, settings)
            : throw new ArgumentException($"'{id}' is not a valid share partition key.", nameof(id));

    public override CoordinatorError Check(string id, CoordinatorEvent.Request request) => !SharePartitionKey.TryParse(id, out var key) || key.Partition.TopicId == TopicId.Zero ? CoordinatorError.InvalidRequest
        : request is ShareStateRequest.Delete or ShareStateRequest.Summarize || settings.Exists(key.Partition) ? CoordinatorError.None
        : CoordinatorError.UnknownTopicOrPartition;

    public override ShareStateReply Refuse(CoordinatorEvent.Request request, CoordinatorError error) => new(error);

    public override ShareStateReply? ReplyWhenAbsent(CoordinatorEvent.Request request) => request switch
    {
        ShareStateRequest.Initialize => null,
        ShareStateRequest.Delete or ShareStateRequest.Summarize => new ShareStateReply(CoordinatorError.None),
        _ => new ShareStateReply(CoordinatorError.InvalidRequest),
    };
}
