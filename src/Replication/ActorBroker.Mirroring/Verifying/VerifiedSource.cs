using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Mirroring.Verifying;

/// <summary>Reads a source partition for verification, independently of the link's fetchers.</summary>
internal sealed class VerifiedSource(ClusterClient cluster, TopicPartition partition, int fetchBytes, CancellationToken cancellation)
{
    private const long LatestTimestamp = -1;
    private const long EarliestTimestamp = -2;

    /// <summary>Returns the high watermark. Unlike a fetch, ListOffsets never returns a new leader's stale value (KIP-207).</summary>
    public Task<long> EndOffsetAsync() => AtLeaderAsync(leader => ListOffsetAsync(leader, LatestTimestamp));

    /// <summary>Reads at an offset below <see cref="EndOffsetAsync"/>.</summary>
    public Task<VerifiedChunk> ReadAsync(long offset, bool compacts) => AtLeaderAsync(async leader =>
    {
        var wanted = new FetchRequest.FetchPartition
        {
            Partition = partition.Partition, FetchOffset = offset, PartitionMaxBytes = fetchBytes,
        };

        // The wait applies only to tiered segments, which Kafka reads asynchronously.
        var request = new FetchRequest
        {
            MinBytes = 1, MaxWaitMs = 2_000, Topics = [new() { Topic = partition.Topic, Partitions = [wanted] }],
        };
        var response = await leader.SendAsync<FetchResponse>(request, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode);
        var data = response.Responses.FirstOrDefault()?.Partitions.FirstOrDefault()
            ?? throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded, "The source's fetch quota is exceeded.");
        if (data.ErrorCode == ErrorCode.OffsetOutOfRange
            && await ListOffsetAsync(leader, EarliestTimestamp).ConfigureAwait(false) is var start && start > offset)
        {
            return new VerifiedChunk(start, default);
        }

        KafkaException.ThrowIf(data.ErrorCode);

        // Compaction can remove the last batches below the high watermark.
        return data.Records is { Size: > 0 } records
            ? new VerifiedChunk(data.LogStartOffset, records.TryGetMemory(out var memory) ? memory : records.ToArray())
            : compacts && data.HighWatermark > offset ? new VerifiedChunk(data.LogStartOffset, default)
            : throw new KafkaException(ErrorCode.OffsetNotAvailable, $"The leader returned no records at offset {offset}.");
    });

    private async Task<long> ListOffsetAsync(BrokerConnection leader, long timestamp)
    {
        var (topic, index) = partition;
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = index, Timestamp = timestamp }] }],
        };
        var result = (await leader.SendAsync<ListOffsetsResponse>(request, cancellation).ConfigureAwait(false)).Topics[0].Partitions[0];
        KafkaException.ThrowIf(result.ErrorCode);
        return result.Offset;
    }

    private Task<T> AtLeaderAsync<T>(Func<BrokerConnection, Task<T>> send) => cluster.RetryAsync(
        async token =>
        {
            var leader = (await cluster.ByLeaderAsync([partition], token).ConfigureAwait(false)).Keys.Single();
            var connection = await cluster.ConnectAsync(leader, ConnectionPurpose.Fetch, token).ConfigureAwait(false);
            var result = await send(connection).ConfigureAwait(false);

            // A fetch completes on the socket thread, where the comparison must not run.
            await Task.Yield();
            return result;
        },
        cancellation);
}
