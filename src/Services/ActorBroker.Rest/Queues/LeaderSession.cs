using System.Diagnostics.CodeAnalysis;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Queues;

/// <summary>A share session (KIP-932) with one leader. Its requests are serialized, because each one has the next epoch.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class LeaderSession(ClusterClient cluster, int leader, string group, string memberId, Guid topicId)
{
    private readonly SemaphoreSlim gate = new(1);
    private BrokerConnection? connection;
    private int[] known = [];
    private int epoch;

    public bool IsNew => epoch == 0;

    public Task<ShareFetchResponse> FetchAsync(int[] partitions, RecordPage page, int waitMs) => SendAsync<ShareFetchResponse>(() =>
    {
        List<int> moved = IsNew ? [] : [.. known.Except(partitions)];
        known = partitions;
        var wanted = partitions.Select(static index => new ShareFetchRequest.FetchPartition { PartitionIndex = index });
        return new ShareFetchRequest
        {
            GroupId = group,
            MemberId = memberId,
            ShareSessionEpoch = epoch,
            MaxWaitMs = waitMs,
            MinBytes = 1,
            MaxBytes = page.RemainingBytes,
            MaxRecords = page.RemainingRecords,
            BatchSize = page.RemainingRecords,
            ShareAcquireMode = (sbyte)ShareAcquireMode.RecordLimit,
            Topics = [new() { TopicId = topicId, Partitions = [.. wanted] }],
            ForgottenTopicsData = moved.Count == 0 ? [] : [new() { TopicId = topicId, Partitions = moved }],
        };
    });

    /// <summary>Acknowledges offsets of one partition, and completes when the broker has stored the result.</summary>
    public async Task<ErrorCode> AcknowledgeAsync(int partition, IEnumerable<long> offsets, AcknowledgeType type)
    {
        var batches = offsets.Order().Select(offset => new ShareAcknowledgeRequest.AcknowledgementBatch
        {
            FirstOffset = offset,
            LastOffset = offset,
            AcknowledgeTypes = [(sbyte)type],
        });
        try
        {
            var response = await SendAsync<ShareAcknowledgeResponse>(() => new ShareAcknowledgeRequest
            {
                GroupId = group,
                MemberId = memberId,
                ShareSessionEpoch = IsNew ? throw new KafkaException(ErrorCode.InvalidRecordState) : epoch,
                IsRenewAck = type == AcknowledgeType.Renew,
                Topics =
                    [new() { TopicId = topicId, Partitions = [new() { PartitionIndex = partition, AcknowledgementBatches = [.. batches] }] }],
            }).ConfigureAwait(false);
            return response.Responses[0].Partitions[0].ErrorCode;
        }
        catch (KafkaException error)
        {
            return error.Error;
        }
    }

    /// <summary>Not cancelable: abandoning a request would end the session, and release the records of other HTTP requests.</summary>
    private async Task<T> SendAsync<T>(Func<IApiRequest> create)
        where T : IApiResponse, IErrorResponse, new()
    {
        await gate.WaitAsync().ConfigureAwait(false);
        try
        {
            var current = await cluster.ConnectAsync(leader, ConnectionPurpose.Fetch, CancellationToken.None).ConfigureAwait(false);
            (epoch, connection) = (current == connection ? epoch : 0, current);
            var response = await current.SendAsync<T>(create(), CancellationToken.None).ConfigureAwait(false);
            KafkaException.ThrowIf(response.ErrorCode);
            epoch = epoch == int.MaxValue ? 1 : epoch + 1;
            return response;
        }
        catch (KafkaException)
        {
            epoch = 0;
            throw;
        }
        finally
        {
            gate.Release();
        }
    }
}
