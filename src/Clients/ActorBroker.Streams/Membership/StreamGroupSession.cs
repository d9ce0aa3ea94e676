using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Streams;

/// <summary>A stream thread's identity in its group, and the requests that both group protocols have in common.</summary>
internal abstract class StreamGroupSession(ClusterClient cluster, string applicationId) : GroupSession(cluster, applicationId, null)
{
    public bool IsMember => Generation > 0;

    /// <summary>Gets the identity for a commit. A commit without a member id would not be fenced.</summary>
    public ConsumerGroupMetadata Metadata => Identity is { Generation: > 0 } member
        ? new ConsumerGroupMetadata(GroupId, member.Generation, member.MemberId)
        : throw new KafkaException(ErrorCode.UnknownMemberId, $"the thread is no longer a member of group {GroupId}");

    public static IEnumerable<StreamTaskId> ToTasks(string subtopology, List<int> partitions) =>
        partitions.Select(partition => new StreamTaskId(int.Parse(subtopology, CultureInfo.InvariantCulture), partition));

    public void ForgetEpoch() => Become(MemberId, NoGeneration);

    public abstract Task LeaveAsync(CancellationToken cancellation);

    /// <summary>Prepares to retry after a transient error.</summary>
    public virtual void OnFailed(KafkaException error)
    {
        ForgetCoordinator();
        if (error.UnresponsiveBroker is { } broker)
        {
            Cluster.Selector.Avoid(broker, isUnresponsive: true);
        }
    }

    /// <summary>Does not retry for a deleted topic, because the offset could reach a new topic of the same name.</summary>
    public async Task CommitAsync(Dictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation)
    {
        if (await RetryAsync(TryCommitAsync, cancellation).ConfigureAwait(false) is { } deleted)
        {
            throw deleted;
        }

        async Task<KafkaException?> TryCommitAsync(CancellationToken token)
        {
            var connection = await ConnectAsync(ConnectionPurpose.General, token).ConfigureAwait(false);
            var member = Metadata;
            var identity = new GroupIdentity(member.GenerationId, member.MemberId, null);
            foreach (var result in await GroupOffsets.CommitAsync(connection, GroupId, identity, offsets, token).ConfigureAwait(false))
            {
                if (result.Error is ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId)
                {
                    return new(result.Error, $"failed to commit {result.Item}: the topic was deleted");
                }

                KafkaException.ThrowIf(result.Error, $"failed to commit {result.Item}");
            }

            return null;
        }
    }

    /// <summary>Adds offsets to the producer's transaction, as this member.</summary>
    public virtual Task SendOffsetsAsync(
        KafkaProducer producer, Dictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation) =>
        producer.SendOffsetsToTransactionAsync(offsets, Metadata, cancellation);

    /// <summary>Retries a request, also if the member is concurrently moving to a new epoch or generation.</summary>
    public Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellation) => Cluster.RetryAsync(
        async token =>
        {
            try
            {
                return await request(token).ConfigureAwait(false);
            }
            catch (KafkaException)
            {
                ForgetCoordinator();
                throw;
            }
        },
        cancellation,
        error => IsOutdated(error.Error));

    /// <summary>Returns whether an error only means that the member is moving to a new epoch or generation.</summary>
    protected abstract bool IsOutdated(ErrorCode error);

    protected async Task<T> SendAsync<T>(IApiRequest request, CancellationToken cancellation)
        where T : IApiResponse, new()
    {
        var connection = await ConnectAsync(ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        return await connection.SendAsync<T>(request, cancellation).ConfigureAwait(false);
    }
}
