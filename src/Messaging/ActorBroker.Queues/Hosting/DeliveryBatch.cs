using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Hosting;

/// <summary>Messages on their way to one holder.</summary>
internal sealed class DeliveryBatch
{
    public List<QueueMessage> Messages { get; } = [];

    public List<DeliveryNote> Notes { get; } = [];

    public long Bytes { get; private set; }

    /// <summary>Adds a message, and returns its footprint.</summary>
    public int Add(QueueMessage message, long offset, int returns, bool isRedelivered, BusDelivery? bus = null)
    {
        var bytes = message.Footprint;
        Messages.Add(message);
        Notes.Add(new(offset, returns, isRedelivered, bytes, bus));
        Bytes += bytes;
        return bytes;
    }

    public int Add(QueueMessage message, QueueEntry entry) => Add(message, entry.Offset, entry.Returns, entry.IsRedelivered);

    public PeerReply ToReply(long count) => new() { Messages = Messages, Notes = [.. Notes], Count = count };
}
