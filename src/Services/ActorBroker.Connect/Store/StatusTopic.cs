using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Services.Runtime.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connect.Store;

/// <summary>Keeps a <see cref="StatusBoard"/> and the status topic in step. Statuses are advisory, so the last write wins.</summary>
internal sealed class StatusTopic(ServiceContext context, StatusBoard board, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(50);

    private readonly string topic = context.Options.Connect.StatusTopic;
    private readonly TaskCompletionSource loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private KafkaProducer? producer;

    /// <summary>Gets a task that completes when the board has the statuses that were stored at startup.</summary>
    public Task Loaded => loaded.Task;

    /// <exception cref="IOException">The topic was deleted.</exception>
    public Task RunAsync(CancellationToken stopping) => Task.WhenAny(FollowAsync(stopping), WriteAsync(stopping)).Unwrap();

    public async ValueTask DisposeAsync()
    {
        if (producer is not null)
        {
            // A lost final status is harmless: the units of a worker that is not live count as unassigned.
            await CloseAsync(producer).WaitAsync(PollInterval, context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task CloseAsync(KafkaProducer closing)
        {
            await FlushAsync(CancellationToken.None).ConfigureAwait(false);
            await closing.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task FollowAsync(CancellationToken stopping)
    {
        var found = context.FindTopic(topic);
        var latest = Enumerable.Range(0, found?.PartitionCount ?? 0)
            .ToDictionary(index => new TopicPartition(topic, index), static _ => OffsetSpec.Latest);
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = context.Self.BootstrapServers,
            Connect = context.Self.Connect,
            ClientId = WorkerPeers.ClientId,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            AllowAutoCreateTopics = false,
            EnableAutoCommit = false,
            ReadCommitted = true,
            PushMetrics = false,
            RequestTimeoutMs = WorkerPeers.TimeoutMs,
            RetryBackoffMs = (int)WriteInterval.TotalMilliseconds,
        });
        consumer.Assign(latest.Keys);
        for (IReadOnlyList<OffsetListing>? ends = null; found is not null && context.FindTopic(topic)?.TopicId == found.TopicId;)
        {
            try
            {
                ends ??= await ListEndsAsync(latest, stopping).ConfigureAwait(false);
                if (!Loaded.IsCompleted && ends.All(end => (consumer.PositionOf(end.Partition) ?? 0) >= end.Offset))
                {
                    loaded.SetResult();
                }

                for (var wait = PollInterval; await consumer.ConsumeAsync(wait, stopping).ConfigureAwait(false) is { } record;)
                {
                    board.Replay(record.KeyText ?? "", record.ValueText);
                    wait = TimeSpan.Zero;
                }
            }
            catch (KafkaException error) when (error.IsRetriable)
            {
                await Task.Delay(WriteInterval, context.Time, stopping).ConfigureAwait(false);
            }
        }

        throw context.TopicGone(topic);
    }

    private async Task<IReadOnlyList<OffsetListing>> ListEndsAsync(
        Dictionary<TopicPartition, OffsetSpec> latest, CancellationToken stopping)
    {
        var ends = await context.Self.Admin.ListOffsetsAsync(latest, cancellation: stopping).ConfigureAwait(false);
        KafkaException.ThrowIf(ends.Select(static end => end.Error).FirstOrDefault(static error => error != ErrorCode.None));
        return ends;
    }

    private async Task WriteAsync(CancellationToken stopping)
    {
        producer = new KafkaProducer(new ProducerOptions
        {
            BootstrapServers = context.Self.BootstrapServers,
            Connect = context.Self.Connect,
            ClientId = WorkerPeers.ClientId,
            AllowAutoCreateTopics = false,
            PushMetrics = false,
            RequestTimeoutMs = WorkerPeers.TimeoutMs,
            DeliveryTimeoutMs = 2 * WorkerPeers.TimeoutMs,
            MaxBlockMs = WorkerPeers.TimeoutMs,
        });
        while (true)
        {
            await board.Changed.UntilAsync(() => board.GetUnwritten().Length > 0, stopping).ConfigureAwait(false);
            var delay = await FlushAsync(stopping).ConfigureAwait(false) ? WriteInterval : TimeSpan.FromMilliseconds(WorkerPeers.TimeoutMs);
            await Task.Delay(delay, context.Time, stopping).ConfigureAwait(false);
        }
    }

    private async Task<bool> FlushAsync(CancellationToken cancellation)
    {
        try
        {
            await Task.WhenAll(board.GetUnwritten().Select(async status =>
            {
                await producer!.ProduceAsync(new(topic, status.Key, status.Value), cancellation).ConfigureAwait(false);
                board.MarkWritten(status.Key, status.Value);
            })).ConfigureAwait(false);
            return true;
        }
        catch (KafkaException error)
        {
            HerderTrace.StatusFailed(logger, topic, error.Message);
            return false;
        }
    }
}
