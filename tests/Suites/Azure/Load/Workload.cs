using System.Globalization;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;

namespace AzureLoad;

/// <summary>Clients that exercise one promise, and the record of what the cluster has confirmed to them.</summary>
internal abstract class Workload(Workers workers)
{
    protected static readonly TimeSpan LockDuration = TimeSpan.FromSeconds(5);
    protected static readonly TimeSpan ReceiveWait = TimeSpan.FromSeconds(1);

    protected Workers Workers => workers;

    protected ServiceBusAdministrationClient Administration { get; } = new(workers.ConnectionStrings[0]);

    public abstract Task StartAsync();

    /// <summary>Checks the final state after the senders have stopped, and returns a summary.</summary>
    public abstract Task<string> VerifyAsync();

    protected static int NumberOf(ServiceBusReceivedMessage message) => int.Parse(message.Body.ToString(), CultureInfo.InvariantCulture);

    protected static CreateQueueOptions Queue(string name) => new(name) { LockDuration = LockDuration, MaxDeliveryCount = 1_000_000 };

    protected async Task<List<ServiceBusReceivedMessage>> PeekAllAsync(string path)
    {
        await using var client = new ServiceBusClient(workers.ConnectionStrings[0]);
        var (receiver, messages) = (client.CreateReceiver(path), new List<ServiceBusReceivedMessage>());
        while (await receiver.PeekMessagesAsync(1000) is [_, ..] page)
        {
            messages.AddRange(page);
        }

        return messages;
    }
}
