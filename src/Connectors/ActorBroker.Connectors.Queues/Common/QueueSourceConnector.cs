using System.Runtime.CompilerServices;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Queues.Common;

/// <summary>Copies messages to a topic, and acknowledges them once Kafka has. Queues have no offsets, so this is at least once.</summary>
internal abstract class QueueSourceConnector<TOptions> : SourceConnector<TOptions>
    where TOptions : QueueOptions
{
    private const int MaxSetbacks = 3;

    // It outlives ReadAsync, so that a stopping task can still acknowledge its last batches.
    private QueueSubscription? subscription;
    private bool hasConsumed;
    private bool isConsuming;
    private int setbacks;

    /// <summary>Gets the task, once it reads.</summary>
    protected SourceTaskContext? Running { get; private set; }

    /// <summary>Gets whether the connection outlives a restart of the task, so that the broker sees no redelivery.</summary>
    protected virtual bool RetainsConnection => false;

    /// <summary>Gets the setting to blame for a failed connection.</summary>
    protected abstract string ServerSetting { get; }

    /// <summary>Gets whether several consumers share the messages, rather than each receiving all.</summary>
    protected virtual bool IsShared => true;

    public override async Task ValidateAsync(CancellationToken cancellationToken)
    {
        await using var probe = CreateSubscription();
        try
        {
            await probe.ProbeAsync(cancellationToken);
        }
        catch (IOException error)
        {
            throw new PluginSettingsException(ServerSetting, error.Message);
        }
    }

    public override IAsyncEnumerable<TaskPlan> PlanTasksAsync(int maxTasks, CancellationToken cancellationToken) =>
        AsyncEnumerable.Repeat(TaskPlan.Of(IsShared ? maxTasks : 1), 1);

    public override async IAsyncEnumerable<SourceBatch> ReadAsync(
        SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Running = task;
        subscription = task.Retained?.Take() as QueueSubscription;
        isConsuming = hasConsumed = subscription is not null;
        foreach (var deliveries in subscription is { HasFailed: false } ? subscription.Outstanding.ToArray() : [])
        {
            yield return CreateBatch(subscription!, deliveries);
        }

        while (true)
        {
            var deliveries = await ReceiveAsync(cancellationToken);
            subscription!.Outstanding.Enqueue(deliveries);
            yield return CreateBatch(subscription, deliveries);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await (RetainsConnection && isConsuming && Running?.Retained is { } retained
            && Interlocked.Exchange(ref subscription, null) is { } open
            ? retained.KeepAsync(open)
            : UnsubscribeAsync());
        await base.DisposeAsync();
    }

    protected override void Configure()
    {
        if (Options.Topic.Length == 0)
        {
            throw new PluginSettingsException("kafka.topic", "The topic must not be empty.");
        }
    }

    protected abstract QueueSubscription CreateSubscription();

    /// <summary>Returns the delay before the next attempt to reconnect, or null to fail the task.</summary>
    /// <param name="waited">The sum of the delays in this outage.</param>
    protected abstract TimeSpan? ReconnectDelay(TimeSpan waited);

    private async Task<List<SourceDelivery>> ReceiveAsync(CancellationToken cancellationToken)
    {
        var waited = TimeSpan.Zero;
        while (true)
        {
            try
            {
                if (subscription is null)
                {
                    isConsuming = false;
                    subscription = CreateSubscription();
                    subscription.Setbacks = setbacks;
                    await subscription.ConsumeAsync(cancellationToken);
                    isConsuming = true;
                    (hasConsumed, waited) = (true, TimeSpan.Zero);
                }

                if (await subscription.ReceiveAsync(Options.BatchSize, cancellationToken) is [_, ..] batch)
                {
                    return batch;
                }

                await UnsubscribeAsync();
            }
            catch (IOException error) when (hasConsumed && ReconnectDelay(waited) is { } delay)
            {
                CountSetback(subscription!, error);
                Context.Logger.Reconnecting(error.Message);
                await UnsubscribeAsync();
                await Task.Delay(delay, Context.Time, cancellationToken);
                waited += delay;
            }
            catch (Exception error) when (error is not OperationCanceledException)
            {
                await UnsubscribeAsync();
                throw;
            }
        }
    }

    private SourceBatch CreateBatch(QueueSubscription origin, List<SourceDelivery> deliveries) => new(
        deliveries.ConvertAll(static delivery => delivery.Record),
        [.. deliveries.Select(static one => one.Position).OfType<SourcePosition>().Reverse().DistinctBy(static one => one.Partition)])
    {
        OnDelivered = token => AcknowledgeAsync(origin, deliveries, token),
    };

    private void CountSetback(QueueSubscription ended, IOException error)
    {
        setbacks = ended.Setbacks + (ended.Outstanding.IsEmpty ? 0 : 1);
        if (setbacks >= MaxSetbacks && ended.CountsDeliveries)
        {
            throw new PermanentConnectException(
                $"The same messages have returned to their queue {setbacks} times without reaching Kafka, and further attempts would "
                + $"use up its delivery limit. Check the task's errors and the topic. {error.Message}",
                error);
        }
    }

    private async ValueTask AcknowledgeAsync(QueueSubscription origin, List<SourceDelivery> deliveries, CancellationToken cancellationToken)
    {
        origin.Outstanding.TryDequeue(out _);
        origin.Setbacks = setbacks = 0;
        try
        {
            await origin.AcknowledgeAsync(deliveries, cancellationToken);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            // The connection is gone, and its tags with it.
            Context.Logger.AcknowledgementFailed(deliveries.Count, error.Message);
        }
    }

    private ValueTask UnsubscribeAsync() => Interlocked.Exchange(ref subscription, null)?.DisposeAsync() ?? default;
}
