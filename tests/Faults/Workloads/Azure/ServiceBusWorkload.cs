using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.FaultHarness;

/// <summary>Senders to a Service Bus topic, and competing receivers of its subscription.</summary>
internal sealed class ServiceBusWorkload(SecuredCluster cluster) : BusWorkload(cluster, "service-bus")
{
    private const string Subscription = "all";

    protected override Promise Promise => new() { FlagsRepeats = true };

    public override async Task CreateAsync()
    {
        await Administration.CreateTopicAsync(Name);
        await Administration.CreateSubscriptionAsync(
            new CreateSubscriptionOptions(Name, Subscription) { LockDuration = LockDuration, MaxDeliveryCount = 1000 });
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        await using var client = Connect(node);
        var receiver = client.CreateReceiver(Name, Subscription);
        var checkOrder = CreateOrderCheck();
        await foreach (var message in receiver.ReceiveMessagesAsync(stop))
        {
            History.Deliver(message.Body.ToString(), IsFlagged(message));
            checkOrder(message.Body.ToString(), IsFlagged(message));
            await receiver.CompleteMessageAsync(message, stop);
        }
    }
}
