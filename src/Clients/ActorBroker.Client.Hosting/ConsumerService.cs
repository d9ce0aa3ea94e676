using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>A member of a group that runs as long as the host. Errors that no retry can mend end it, and with it the host, unless that is set to go on.</summary>
internal sealed class ConsumerService<THandler>(KafkaClients clients, string group, IReadOnlyCollection<string> topics, IServiceScopeFactory scopes, ILogger<ConsumerService<THandler>> logger) : BackgroundService
    where THandler : IRecordHandler
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await using var consumer = clients.CreateConsumer(KeyValuePair.Create("group.id", group));
        await consumer.SubscribeAsync(topics, cancellation: stoppingToken).ConfigureAwait(false);
        var retries = new PartitionRetries(consumer);
        try
        {
            while (!stoppingToken.IsCancellationRequested)
            {
                if (await consumer.ConsumeAsync(retries.ResumeDue(), stoppingToken).ConfigureAwait(false) is { } record)
                {
                    await HandleAsync(record, retries, stoppingToken).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host is stopping.
        }
    }

    private async Task HandleAsync(ConsumeResult record, PartitionRetries retries, CancellationToken stopping)
    {
        using var activity = ClientTelemetry.StartProcessing(record, group);
        try
        {
            var scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                await scope.ServiceProvider.GetRequiredService<THandler>().HandleAsync(record, stopping).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            retries.Schedule(record);
        }
        catch (Exception problem)
        {
            ClientTelemetry.Fail(activity, problem);
            var backoffMs = retries.Schedule(record);
            HostingTrace.NotHandled(logger, problem, group, record.Partition, record.Offset, backoffMs);
        }
    }
}
