using System.Diagnostics.CodeAnalysis;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Queues;

/// <summary>A share session (KIP-932) with one leader. Its requests are serialized, because each one has the next epoch.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class LeaderSession(ClusterClient cluster, int leader, string group, string memberId, Guid topicId, TimeProvider time)
{
    private readonly SemaphoreSlim gate = new(1);
    private BrokerConnection? connection;
    private int[] known = [];
    private int epoch;
    private long throttledUntilMs = time.NowMs();

    public bool IsNew => epoch == 0;

    /// <summary>Gets the remaining milliseconds for which a quota keeps the leader from reading the session's connection.</summary>
    public int ThrottleMs => (int)Math.Max(0, Volatile.Read(ref throttledUntilMs) - time.NowMs());

    /// <summary>Returns null if the session is throttled, or is still busy when <paramref name="timeout"/> is canceled.</summary>
    public async Task<ShareFetchResponse?> FetchAsync(int[] partitions, RecordPage page, int waitMs, CancellationToken timeout)
    {
        if (ThrottleMs > 0 || !await TryEnterAsync(timeout).ConfigureAwait(false))
        {
            return null;
        }

        try
        {
            return ThrottleMs > 0 ? null
                : await SendAsync<ShareFetchResponse>(() => CreateFetch(partitions, page, waitMs)).ConfigureAwait(false);
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>Acknowledges offsets of one partition, and completes when the broker has stored the result.</summary>
    public async Task<ErrorCode> AcknowledgeAsync(int partition, IEnumerable<long> offsets, AcknowledgeType type)
    {
        var batches = offsets.Order().Select(offset => new ShareAcknowledgeRequest.AcknowledgementBatch
        {
            FirstOffset = offset,
            LastOffset = offset,
            AcknowledgeTypes = [(sbyte)type],
        });
        await gate.WaitAsync().ConfigureAwait(false);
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
        finally
        {
            gate.Release();
        }
    }

    private async Task<bool> TryEnterAsync(CancellationToken timeout)
    {
        try
        {
            return gate.Wait(0, CancellationToken.None) || await gate.WaitAsync(Timeout.Infinite, timeout).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private ShareFetchRequest CreateFetch(int[] partitions, RecordPage page, int waitMs)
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
    }

    /// <summary>Not cancelable: abandoning a request would end the session, and release the records of other HTTP requests.</summary>
    /// <remarks>The caller holds the gate.</remarks>
    private async Task<T> SendAsync<T>(Func<IApiRequest> create)
        where T : IApiResponse, IErrorResponse, IThrottledResponse, new()
    {
        try
        {
            var current = await cluster.ConnectAsync(leader, ConnectionPurpose.Fetch, CancellationToken.None).ConfigureAwait(false);
            (epoch, connection) = (current == connection ? epoch : 0, current);
            var request = create();
            var response = await current.SendAsync<T>(request, current.Versions.Choose(request.ApiKey), CancellationToken.None, ThrottleMs)
                .ConfigureAwait(false);
            Volatile.Write(ref throttledUntilMs, time.NowMs() + response.ThrottleTimeMs);
            KafkaException.ThrowIf(response.ErrorCode);
            epoch = epoch == int.MaxValue ? 1 : epoch + 1;
            return response;
        }
        catch (KafkaException)
        {
            epoch = 0;
            throw;
        }
    }
}
