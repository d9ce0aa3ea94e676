using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Backup.Restoring;

/// <summary>
/// Sends the saved batches of one partition unchanged, with a few requests in flight. The leader skips batches that it has, and
/// rejects a request whose predecessor is missing, so each request can be repeated on a new leader.
/// </summary>
internal sealed class PartitionUpload(BatchClient client, TopicPartition partition, Guid topicId, SavedLog log)
{
    private const int RequestBytes = 1024 * 1024;
    private const int MaxInFlight = 3;

    private readonly RestoreClient restores = new(client);
    private readonly Queue<(RestoreBatchesRequest Request, byte[] Buffer, Task<bool> IsWritten)> inFlight = [];

    /// <summary>The batches for the next request, which continue the log at <see cref="sentEnd"/>.</summary>
    private byte[] buffer = [];
    private int length;
    private long sentEnd;
    private long bufferedEnd;

    /// <summary>Returns the log end offset, once the leader accepts only the restore's batches.</summary>
    public Task<long> ReadEndAsync(CancellationToken cancellation) =>
        restores.WriteAsync(partition, Request(0, ReadOnlyMemory<byte>.Empty), cancellation);

    public async ValueTask RunAsync(Action<long> advance, CancellationToken cancellation)
    {
        sentEnd = bufferedEnd = log.LoadedOffset;
        await foreach (var batch in log.ReadUnloadedAsync(advance, cancellation))
        {
            if (bufferedEnd < log.StartOffset)
            {
                // The log start offset can be inside the first batch.
                await SkipToAsync(Math.Min(log.StartOffset, batch.Records < 0 ? long.MaxValue : batch.BaseOffset), cancellation);
            }

            await AddAsync(batch.Bytes, batch.NextOffset, cancellation);
        }

        await SkipToAsync(log.StartOffset, cancellation);
        if (bufferedEnd < log.EndOffset)
        {
            // The last offsets are missing from the backup. An empty batch, as compaction leaves them, keeps them from being reused.
            using var empty = new RecordBatchBuilder(new() { BaseOffset = log.EndOffset - 1 });
            await AddAsync(empty.BuildArray(), log.EndOffset, cancellation);
        }

        await SendAsync(cancellation);
        while (inFlight.Count > 0)
        {
            await CompleteOldestAsync(cancellation);
        }

        if (log.StartOffset > 0)
        {
            await restores.WriteAsync(partition, Request(log.StartOffset, null), cancellation);
        }
    }

    private RestoreBatchesRequest Request(long offset, ReadOnlyMemory<byte>? batches) =>
        new() { TopicId = topicId, Partition = partition.Partition, Offset = offset, Batches = batches };

    /// <summary>Lets a log that has nothing from the offset on continue there.</summary>
    private async ValueTask SkipToAsync(long offset, CancellationToken cancellation)
    {
        if (bufferedEnd < offset)
        {
            await restores.WriteAsync(partition, Request(offset, null), cancellation);
            sentEnd = bufferedEnd = offset;
        }
    }

    private async ValueTask AddAsync(ReadOnlyMemory<byte> batch, long nextOffset, CancellationToken cancellation)
    {
        if (batch.Length > buffer.Length - length)
        {
            await SendAsync(cancellation);
            buffer = ArrayPool<byte>.Shared.Rent(Math.Max(RequestBytes, batch.Length));
        }

        batch.CopyTo(buffer.AsMemory(length));
        (length, bufferedEnd) = (length + batch.Length, nextOffset);
    }

    private async ValueTask SendAsync(CancellationToken cancellation)
    {
        if (length == 0)
        {
            return;
        }

        if (inFlight.Count == MaxInFlight)
        {
            await CompleteOldestAsync(cancellation);
        }

        var request = Request(sentEnd, buffer.AsMemory(0, length));
        var leader = await client.Cluster.RetryAsync(token => client.ConnectLeaderAsync(partition, token), cancellation);
        inFlight.Enqueue((request, buffer, TrySendAsync(leader, request, cancellation)));
        (buffer, length, sentEnd) = ([], 0, bufferedEnd);
    }

    private async Task<bool> TrySendAsync(BrokerConnection leader, RestoreBatchesRequest request, CancellationToken cancellation)
    {
        try
        {
            await RestoreClient.SendAsync(leader, partition, request, cancellation);
            return true;
        }
        catch (KafkaException)
        {
            return false; // It may have failed only because an earlier request did. The retry reports a lasting error.
        }
    }

    private async ValueTask CompleteOldestAsync(CancellationToken cancellation)
    {
        var (request, sent, isWritten) = inFlight.Dequeue();
        if (await isWritten)
        {
            ArrayPool<byte>.Shared.Return(sent);
            return;
        }

        // The buffer is not reused, because the failed connection may still read from it.
        await restores.WriteAsync(partition, request, cancellation);

        // The later requests have failed too. A new request would fail until they are repeated.
        while (inFlight.Count > 0)
        {
            await CompleteOldestAsync(cancellation);
        }
    }
}
