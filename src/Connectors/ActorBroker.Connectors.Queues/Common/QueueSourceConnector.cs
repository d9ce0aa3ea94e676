using System.Runtime.CompilerServices;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Queues.Common;

/// <summary>Copies messages to a topic, and acknowledges them once Kafka has. Queues have no offsets, so this is at least once.</summary>
internal abstract class QueueSourceConnector<TOptions> : SourceConnector<TOptions>
    where TOptions : QueueOptions
{
    // It outlives ReadAsync, so that a stopping task can still acknowledge its last batches.
    private QueueSubscription? subscription;
    private bool hasConsumed;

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
        while (true)
        {
            var deliveries = await ReceiveAsync(cancellationToken);
            var origin = subscription!;
            yield return new(deliveries.ConvertAll(static delivery => delivery.Record))
            {
                OnDelivered = token => AcknowledgeAsync(origin, deliveries, token),
            };
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await UnsubscribeAsync();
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
                    subscription = CreateSubscription();
                    await subscription.ConsumeAsync(cancellationToken);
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
                Context.Logger.Reconnecting(error.Message);
                await UnsubscribeAsync();
                await Task.Delay(delay, Context.Time, cancellationToken);
                waited += delay;
            }
        }
    }

    private async ValueTask AcknowledgeAsync(QueueSubscription origin, List<SourceDelivery> deliveries, CancellationToken cancellationToken)
    {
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
