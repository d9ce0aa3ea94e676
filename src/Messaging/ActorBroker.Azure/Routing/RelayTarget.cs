using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Rabbit;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Topology;
using Amqp.Framing;

namespace ActorBroker.Azure.Routing;

/// <summary>The anonymous relay: a link without an address, whose messages name their destinations in <c>to</c>.</summary>
internal sealed class RelayTarget(int maxBytes, Func<string, Task<Attachment<LinkTarget>>> open) : LinkTarget
{
    private const int MaxDestinations = 1000;

    private readonly Dictionary<string, Attachment<LinkTarget>> destinations = [];
    private readonly HashSet<LinkTarget> unflushed = [];

    /// <summary>Completes when the transfers so far have been passed on, which keeps their order while a destination opens.</summary>
    private Task passed = Task.CompletedTask;

    public override int MaxMessageBytes => maxBytes;

    public override void Receive(ReadOnlySpan<byte> payload, IIncomingDelivery delivery)
    {
        var fields = MessageSections.Split(payload).Properties.Items;
        fields.Next();
        fields.Next();
        var address = fields.Next().Text
            ?? throw new ConditionException(Conditions.InvalidField, "A message on a link without an address needs the property 'to'.");
        passed = PassAsync(passed, address, payload.ToArray(), delivery);
    }

    public override void Flush()
    {
        foreach (var target in unflushed)
        {
            target.Flush();
        }

        unflushed.Clear();
    }

    public override Task CloseAsync() => Task.WhenAll(destinations.Values.Select(static one => one.Node.CloseAsync()));

    private static bool IsMissing(Exception error) =>
        error is QueueException { Kind: QueueError.NotFound } or ConditionException { Condition: Conditions.ResourceDeleted };

    /// <summary>A responder sends to a new address for each of its clients, so it must not run out of destinations.</summary>
    private void MakeSpace()
    {
        if (destinations.Count < MaxDestinations)
        {
            return;
        }

        Flush();
        destinations.Where(static one => one.Value.Node.IsIdle).ToList().ForEach(idle => destinations.Remove(idle.Key));
        if (destinations.Count >= MaxDestinations)
        {
            throw ConditionException.OverLimit($"A link without an address can send to at most {MaxDestinations} entities and hubs.");
        }
    }

    private async Task PassAsync(Task previous, string address, byte[] payload, IIncomingDelivery delivery)
    {
        var isDelayed = !previous.IsCompleted || !destinations.ContainsKey(address);
        await previous;
        try
        {
            if (!destinations.TryGetValue(address, out var destination))
            {
                MakeSpace();
                destination = destinations[address] = await open(address);
            }

            destination.Check();
            destination.Node.Receive(payload, delivery);
            unflushed.Add(destination.Node);
        }
        catch (Exception error) when (IsMissing(error) && RabbitAddress.Parse(address) is { IsQueuePath: true })
        {
            // RabbitMQ treats a message to a missing queue as unroutable.
            delivery.Settle(new Released());
        }
        catch (Exception error)
        {
            delivery.Complete(error);
        }

        if (isDelayed)
        {
            Flush();
        }
    }
}
