using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;

namespace ActorBroker.Connect.Store;

/// <summary>Reads the committed records of a worker topic from its beginning, and keeps following it.</summary>
internal sealed class TopicFollower(ServiceContext context, string topic, StatePartition found)
{
    private const int RetryMs = 50;
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly TopicPartition[] partitions =
        [.. Enumerable.Range(0, found.PartitionCount).Select(index => new TopicPartition(topic, index))];

    private readonly ChangeSignal advanced = new();
    private volatile long[] positions = new long[found.PartitionCount];

    public Guid TopicId => found.TopicId;

    public string ClientId { get; init; } = WorkerTopics.ClientId;

    /// <param name="publish">Receives the first partition's position whenever all fetched records have been applied.</param>
    /// <exception cref="IOException">The topic was deleted.</exception>
    public async Task RunAsync(Action<ConsumeResult> apply, Action<long> publish, CancellationToken stopping)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = context.Self.BootstrapServers,
            Connect = context.Self.Connect,
            ClientId = ClientId,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AllowAutoCreateTopics = false,
            EnableAutoCommit = false,
            ReadCommitted = true,
            PushMetrics = false,
            RequestTimeoutMs = WorkerTopics.RequestTimeoutMs,
            RetryBackoffMs = RetryMs,
        });
        consumer.Assign(partitions);
        while (context.Node.Gateway!.FindStatePartition(topic)?.TopicId == found.TopicId)
        {
            try
            {
                for (var wait = PollInterval; await consumer.ConsumeAsync(wait, stopping).ConfigureAwait(false) is { } record;)
                {
                    apply(record);
                    wait = TimeSpan.Zero;
                }
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                await Task.Delay(RetryMs, stopping).ConfigureAwait(false);
            }

            var reached = Array.ConvertAll(partitions, partition => consumer.PositionOf(partition) ?? positions[partition.Partition]);
            if (!reached.SequenceEqual(positions))
            {
                publish(reached[0]);
                positions = reached;
                advanced.Raise();
            }
        }

        throw new IOException($"The topic {topic} was deleted, or this node has left the cluster.");
    }

    /// <summary>Waits until every record that was acknowledged before the call is published.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        var latest = partitions.ToDictionary(static partition => partition, static _ => OffsetSpec.Latest);
        while (true)
        {
            try
            {
                var ends = await context.Self.Admin.ListOffsetsAsync(latest, cancellation: cancellation).ConfigureAwait(false);
                KafkaException.ThrowIf(ends.Select(static end => end.Error).FirstOrDefault(static error => error != ErrorCode.None));
                await advanced.UntilAsync(() => ends.All(end => positions[end.Partition.Partition] >= end.Offset), cancellation)
                    .ConfigureAwait(false);
                return;
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                await Task.Delay(RetryMs, cancellation).ConfigureAwait(false);
            }
        }
    }
}
