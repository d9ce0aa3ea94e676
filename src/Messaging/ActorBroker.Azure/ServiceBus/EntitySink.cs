using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Client;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>Sends to a Service Bus entity. The transfers of a turn share one request.</summary>
internal sealed class EntitySink(LinkUser user, EntityHandle entity, BusConnection bus) : MessageSink
{
    private const int MaxRequestBytes = 512 * 1024;

    private readonly string name = entity.Queue.Name.Name;
    private readonly List<(IReadOnlyList<QueueMessage> Messages, IIncomingDelivery Delivery)> collected = [];
    private EntityHandle entity = entity;
    private long collectedBytes;

    public override int MaxMessageBytes { get; } =
        Math.Min(entity.MaxMessageBytes, user.Tier?.MaxMessageBytes(entity.Queue.Bus) ?? int.MaxValue);

    protected override string DefaultKey => name;

    protected override bool SupportsTransactions => true;

    /// <summary>Rejects the messages whose duplicates an entity would have to detect, and could not.</summary>
    public static void CheckIds(EntityHandle entity, IReadOnlyList<QueueMessage> messages)
    {
        if (entity.Queue.Bus is { DetectsDuplicates: true } settings && messages.Any(SectionDecoder.HasOpaqueId))
        {
            throw QueueException.Invalid($"The {settings.Description} detects duplicates, so a MessageId must be a number, a UUID, or a "
                + $"string of at most {MessageDecoder.MaxShortBytes} bytes in UTF-8.");
        }
    }

    public override void Send(IReadOnlyList<QueueMessage> messages, IIncomingDelivery delivery)
    {
        CheckIds(entity, messages);
        user.Tier?.CheckMessages(entity.Queue.Bus, messages);
        var bytes = 0L;
        for (var index = 0; index < messages.Count; index++)
        {
            bytes += messages[index].Footprint;
        }

        user.ProduceQuota.Add(bytes - ((long)QueueMessage.OverheadBytes * messages.Count));
        if (delivery.TransactionId is { } transaction)
        {
            _ = delivery.CompleteAfterAsync(bus.Transactions.RunAsync(transaction, (entity, messages.Count), !delivery.IsSettled, work =>
            {
                work.Send(Current(), messages);
                return Task.CompletedTask;
            }));
            return;
        }

        if (collectedBytes + bytes > MaxRequestBytes)
        {
            Flush();
        }

        collected.Add((messages, delivery));
        collectedBytes += bytes;
    }

    public override void Flush()
    {
        if (collected.Count == 0)
        {
            return;
        }

        var transfers = collected.ToArray();
        collected.Clear();
        collectedBytes = 0;
        if (TrySend(transfers) is { } error)
        {
            // One invalid transfer must not fail the others.
            foreach (var transfer in transfers)
            {
                if ((transfers.Length == 1 ? error : TrySend([transfer])) is { } own)
                {
                    transfer.Delivery.Complete(own);
                }
            }
        }
    }

    public override void Check()
    {
        Current().Demand(AclOperation.Write);
        if (!entity.Exists)
        {
            throw QueueException.NoEntity(entity.Queue.Bus?.Path ?? name);
        }
    }

    /// <summary>Follows an entity that was deleted and created again, because the client may send before it sees the link end.</summary>
    private EntityHandle Current() => entity =
        !entity.Exists && user.Queues.Topology.State.FindEntity(name) is { Kind.HasBusOperations: true } created
            ? new(user.Queues, user.Session.Permissions, created)
            : entity;

    /// <returns>The error with which all transfers were refused, and are therefore not completed.</returns>
    private QueueException? TrySend((IReadOnlyList<QueueMessage> Messages, IIncomingDelivery Delivery)[] transfers)
    {
        List<QueueMessage> messages = new(transfers.Length);
        Array.ForEach(transfers, transfer => messages.AddRange(transfer.Messages));
        try
        {
            var deliveries = Array.ConvertAll(transfers, static transfer => transfer.Delivery);
            Current().Send(messages, error => Array.ForEach(deliveries, delivery => delivery.Complete(error)));
            return null;
        }
        catch (QueueException error)
        {
            return error;
        }
    }
}
