using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;

namespace ActorBroker.Services.Runtime.State;

/// <summary>The requests for a state topic. Each is one attempt, and fails with a <see cref="KafkaException"/>.</summary>
internal sealed class StateTopicClient : IDisposable
{
    private const int FetchBytes = 1024 * 1024;
    private const int RequestTimeoutMs = 5000;
    private const int LongPollMs = 3000;

    private readonly ServiceContext context;
    private readonly StateTopicOptions topic;
    private readonly ConsumerOptions options;
    private readonly ConnectionPool connections;

    public StateTopicClient(ServiceContext context, StateTopicOptions topic)
    {
        (this.context, this.topic) = (context, topic);
        options = new ConsumerOptions
        {
            BootstrapServers = context.Self.BootstrapServers,
            Connect = context.Self.Connect,
            ClientId = topic.ClientId,
            RequestTimeoutMs = RequestTimeoutMs,
        };
        connections = new ConnectionPool(options);
    }

    /// <summary>Fails if another broker knows the topic. This node's metadata may be older than an acknowledged write.</summary>
    public async Task ConfirmAbsentAsync(CancellationToken cancellation)
    {
        var replies = await Task.WhenAll(context.LiveBrokers.Select(node => ExistsAsync(node, cancellation))).ConfigureAwait(false);
        if (replies.Contains(true) || replies.Count(static exists => exists is not null) * 2 <= replies.Length)
        {
            var hint = context.Node.Gateway!.ReachesAllNodes
                ? ""
                : ". Set cluster.cookie or cluster.tls on all nodes, and upgrade any that run an earlier release";
            throw new KafkaException(ErrorCode.LeaderNotAvailable, $"the other brokers do not confirm that it is absent{hint}");
        }
    }

    public async Task<long> ListOffsetAsync(StatePartition partition, OffsetSpec spec, CancellationToken cancellation)
    {
        var wanted = new ListOffsetsRequest.ListOffsetsPartition { CurrentLeaderEpoch = partition.LeaderEpoch, Timestamp = spec.Timestamp };
        var request = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = topic.Name, Partitions = [wanted] }] };
        var leader = await ConnectAsync(partition.Leader, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
        var result = (await leader.SendAsync<ListOffsetsResponse>(request, cancellation).ConfigureAwait(false)).Topics[0].Partitions[0];
        KafkaException.ThrowIf(result.ErrorCode, $"node {partition.Leader} cannot confirm that it is its leader");
        return result.Offset;
    }

    /// <summary>Waits briefly for a record at an offset, and returns whether there is one.</summary>
    public async Task<bool> PollAsync(StatePartition partition, long offset, CancellationToken cancellation)
    {
        var data = await SendFetchAsync(partition, offset, isPoll: true, maxBytes: 1, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(data.ErrorCode);
        return data.HighWatermark > offset;
    }

    public Task<StateFetch> FetchAsync(StatePartition partition, long offset, CancellationToken cancellation) =>
        FetchAsync(partition, offset, isPoll: false, cancellation);

    /// <param name="isPoll">Whether to wait briefly for a record.</param>
    public async Task<StateFetch> FetchAsync(StatePartition partition, long offset, bool isPoll, CancellationToken cancellation)
    {
        var data = await SendFetchAsync(partition, offset, isPoll, FetchBytes, cancellation).ConfigureAwait(false);
        if (data.ErrorCode == ErrorCode.OffsetOutOfRange)
        {
            var start = await ListOffsetAsync(partition, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
            return new([], start, start, long.MaxValue, HasGaps: true);
        }

        KafkaException.ThrowIf(data.ErrorCode);
        var bytes = data.Records is not { } batches ? default : batches.TryGetMemory(out var memory) ? memory : batches.ToArray();
        var aborted = topic.ReadsCommitted ? data.AbortedTransactions : null;
        var fetched = new FetchedRecords(new TopicPartition(topic.Name, 0), bytes, offset, aborted, options);
        var records = new List<StateRecord>();
        while (fetched.TryNext(out var record))
        {
            var (key, value) = (record.Key?.ToArray(), record.Value?.ToArray());
            records.Add(new(key, value, record.TimestampMs, [.. record.Headers]) { Offset = record.Offset });
        }

        var next = fetched.NextFetchOffset;
        return next <= offset && offset < data.HighWatermark
            ? throw new KafkaException(ErrorCode.OffsetNotAvailable, $"the leader returned no records at offset {offset}")
            : new(records, next, data.LogStartOffset, data.HighWatermark, records.Count + CountMarkers(bytes.Span) < next - offset);
    }

    public void Dispose() => connections.Dispose();

    private static int CountMarkers(ReadOnlySpan<byte> batches)
    {
        var count = 0;
        foreach (var entry in new BatchEntries(batches))
        {
            count += entry.Magic == RecordBatch.CurrentMagic && entry.TryGetBatch(out var batch, out _) && batch.IsControl ? 1 : 0;
        }

        return count;
    }

    private async Task<FetchResponse.PartitionData> SendFetchAsync(
        StatePartition partition, long offset, bool isPoll, int maxBytes, CancellationToken cancellation)
    {
        var wanted = new FetchRequest.FetchPartition
        {
            CurrentLeaderEpoch = partition.LeaderEpoch, FetchOffset = offset, PartitionMaxBytes = maxBytes,
        };
        var request = new FetchRequest
        {
            MaxWaitMs = isPoll ? LongPollMs : 0,
            MinBytes = isPoll ? 1 : 0,
            IsolationLevel = (sbyte)(topic.ReadsCommitted ? 1 : 0),
            Topics = [new() { Topic = topic.Name, TopicId = partition.TopicId, Partitions = [wanted] }],
        };
        var leader = await ConnectAsync(partition.Leader, isPoll ? ConnectionPurpose.Fetch : ConnectionPurpose.General, cancellation)
            .ConfigureAwait(false);
        var response = await leader.SendAsync<FetchResponse>(request, cancellation).ConfigureAwait(false);
        return response.Responses.FirstOrDefault()?.Partitions.FirstOrDefault()
            ?? throw new KafkaException(ErrorCode.OffsetNotAvailable, "the leader returned an empty response");
    }

    /// <summary>The in-process transport connects by node id, so the host name appears only in messages.</summary>
    private Task<BrokerConnection> ConnectAsync(int node, ConnectionPurpose purpose, CancellationToken cancellation) => node < 0
        ? throw new KafkaException(ErrorCode.LeaderNotAvailable, "it has no leader")
        : connections.GetAsync(new BrokerAddress(node, $"node-{node}", 0), purpose, cancellation);

    /// <returns>Null if the node is unreachable.</returns>
    private async Task<bool?> ExistsAsync(int node, CancellationToken cancellation)
    {
        try
        {
            var request = new MetadataRequest { Topics = [new() { Name = topic.Name }], AllowAutoTopicCreation = false };
            var connection = await ConnectAsync(node, ConnectionPurpose.General, cancellation).ConfigureAwait(false);
            var response = await connection.SendAsync<MetadataResponse>(request, cancellation).ConfigureAwait(false);
            return response.Topics[0].Partitions.Count > 0;
        }
        catch (KafkaException)
        {
            return null;
        }
    }
}
