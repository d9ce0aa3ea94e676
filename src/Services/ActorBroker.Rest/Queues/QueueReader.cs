using System.Buffers.Text;
using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Queues;

/// <summary>Acquires and acknowledges one topic's records for a caller's HTTP requests. This class is thread-safe.</summary>
/// <remarks>
/// A share consumer prefetches and reads only its assigned partitions, which would hide records from requests that
/// reach another node. This reader joins no group. It reads all partitions, and locks only the records that it returns.
/// </remarks>
internal sealed class QueueReader(RestNode node, ConsumerOptions options, string group, TopicDescription topic) : IAsyncDisposable
{
    /// <summary>Short, because acknowledgements and the other leaders wait behind a fetch.</summary>
    private const int FetchWaitMs = 50;

    /// <summary>The leader may have to load the group's state first.</summary>
    private const int FirstFetchWaitMs = 250;

    private readonly IDisposable reservation = node.ReserveConsumer();
    private readonly ClusterClient cluster = new(options, autoCreateTopics: false);
    private readonly SemaphoreSlim fetching = new(1);
    private readonly ConcurrentDictionary<int, LeaderSession> sessions = [];
    private readonly ConcurrentDictionary<(int Partition, long Offset), RecordLock> locks = new();
    private long nextSweep;

    public Guid Id { get; } = Guid.NewGuid();

    /// <summary>Gets or sets the number of partitions for which the group is known to have state.</summary>
    public int InitializedPartitions { get; set; }

    public int LockMs { get; private set; }

    public QueueReceipt ReceiptOf(ConsumeResult record) =>
        new(node.Context.NodeId, Id, record.Partition.Partition, record.Offset, record.DeliveryCount ?? 1);

    /// <summary>Returns the milliseconds until a quota allows a fetch from any of the leaders.</summary>
    public int ThrottleMs(TopicDescription current) =>
        current.Partitions.Select(partition => sessions.GetValueOrDefault(partition.Leader)?.ThrottleMs ?? 0).DefaultIfEmpty().Min();

    /// <summary>Fetches once from each leader that does not throttle the caller, in random order, until the page is full.</summary>
    /// <returns>The last retriable error, if any.</returns>
    public async Task<KafkaException?> FetchAsync(TopicDescription current, RecordPage page, bool waits, CancellationToken cancellation)
    {
        using var timeout = node.Time.Timeout(Math.Max(page.RemainingMs, 1000), cancellation);
        try
        {
            await fetching.WaitAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }

        try
        {
            ForgetExpired();
            KafkaException? failure = null;
            var leaders = current.Partitions.GroupBy(static partition => partition.Leader, static partition => partition.Partition);
            foreach (var leader in leaders.Shuffle().TakeWhile(_ => !page.IsFull && !cancellation.IsCancellationRequested))
            {
                try
                {
                    await FetchFromAsync(leader.Key, [.. leader], page, waits, timeout.Token).ConfigureAwait(false);
                }
                catch (KafkaException error) when (page.Records.Count > 0 || error.IsRetriable
                    || error.Error is ErrorCode.BrokerNotAvailable or ErrorCode.FencedStateEpoch or ErrorCode.GroupIdNotFound)
                {
                    failure = error;
                    cluster.RequestRefresh();
                }
            }

            return failure;
        }
        finally
        {
            fetching.Release();
        }
    }

    /// <summary>Acknowledges deliveries, and returns those that failed.</summary>
    public async Task<List<(QueueReceipt Receipt, ErrorCode Error)>> AcknowledgeAsync(
        IEnumerable<QueueReceipt> receipts, AcknowledgeType type)
    {
        List<(QueueReceipt, ErrorCode)> failures = [];

        // The broker rejects a partition's acknowledgements together, so records with different deadlines are sent separately.
        foreach (var batch in receipts.GroupBy(receipt => (receipt.Partition, Lock: LockOf(receipt))))
        {
            var (partition, held) = batch.Key;
            var error = held is null
                ? ErrorCode.InvalidRecordState
                : await held.Session.AcknowledgeAsync(partition, batch.Select(static receipt => receipt.Offset), type)
                    .ConfigureAwait(false);
            var expires = node.Time.NowMs() + LockMs;
            foreach (var receipt in batch)
            {
                if (error != ErrorCode.None)
                {
                    failures.Add((receipt, error));
                }

                if (error == ErrorCode.None && type == AcknowledgeType.Renew)
                {
                    locks.TryUpdate((partition, receipt.Offset), held! with { Expires = expires }, held!);
                }
                else if (held is not null && error != ErrorCode.CoordinatorNotAvailable)
                {
                    // After any other error the lock is gone with its session or leader, so a retry must not get 503 again.
                    locks.TryRemove(new((partition, receipt.Offset), held));
                }
            }
        }

        return failures;
    }

    /// <summary>Closes the connections, which releases all locks.</summary>
    public ValueTask DisposeAsync()
    {
        reservation.Dispose();
        return cluster.DisposeAsync();
    }

    private RecordLock? LockOf(QueueReceipt receipt) =>
        locks.TryGetValue((receipt.Partition, receipt.Offset), out var held) && held.Delivery == receipt.Delivery ? held : null;

    private async Task FetchFromAsync(int leader, int[] partitions, RecordPage page, bool waits, CancellationToken timeout)
    {
        KafkaException.ThrowIf(leader < 0 ? ErrorCode.LeaderNotAvailable : ErrorCode.None);
        if (!sessions.TryGetValue(leader, out var session))
        {
            sessions[leader] = session =
                new LeaderSession(cluster, leader, group, Base64Url.EncodeToString(Id.ToByteArray()), topic.TopicId, node.Time);
        }

        var waitMs = session.IsNew ? FirstFetchWaitMs : page.Records.Count > 0 || !waits ? 0 : FetchWaitMs;
        if (await session.FetchAsync(partitions, page, waitMs, timeout).ConfigureAwait(false) is not { } response)
        {
            return;
        }

        LockMs = response.AcquisitionLockTimeoutMs > 0 ? response.AcquisitionLockTimeoutMs : LockMs;
        var results = response.Responses.SelectMany(static result => result.Partitions).ToList();
        foreach (var data in results.Where(static data => data.AcquiredRecords.Count > 0))
        {
            await AddAsync(session, data, page).ConfigureAwait(false);
        }

        if (results.Find(static data => data.ErrorCode != ErrorCode.None) is { } failed)
        {
            InitializedPartitions = 0; // The group or its offsets may have been deleted.
            throw new KafkaException(failed.ErrorCode, failed.ErrorMessage);
        }
    }

    private async Task AddAsync(LeaderSession session, ShareFetchResponse.PartitionData data, RecordPage page)
    {
        var bytes = data.Records is { } payload && payload.TryGetMemory(out var memory) ? memory : default;
        var fetched = new FetchedRecords(new(topic.Name, data.PartitionIndex), bytes, data.AcquiredRecords[0].FirstOffset, null, options);
        var expires = node.Time.NowMs() + LockMs;
        var (records, gaps) = AcquiredRange.Select(fetched, data.AcquiredRecords, expires);
        foreach (var record in records)
        {
            locks[(data.PartitionIndex, record.Offset)] = new RecordLock(session, record.DeliveryCount ?? 1, expires);
            page.Add(record);
        }

        if (gaps.Count > 0)
        {
            // The response must not wait for the throttle. If this fails, the gaps are acquired and acknowledged again.
            var acknowledged = session.AcknowledgeAsync(data.PartitionIndex, gaps, AcknowledgeType.Gap);
            await (session.ThrottleMs > 0 ? Task.CompletedTask : acknowledged).ConfigureAwait(false);
        }
    }

    private void ForgetExpired()
    {
        var now = node.Time.NowMs();
        if (now >= nextSweep)
        {
            nextSweep = now + LockMs;
            foreach (var expired in locks.Where(entry => entry.Value.Expires < now))
            {
                locks.TryRemove(expired);
            }
        }
    }

    private sealed record RecordLock(LeaderSession Session, short Delivery, long Expires);
}
