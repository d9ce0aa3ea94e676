using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Paging;

namespace ActorBroker.Queues.Bus;

/// <summary>Keeps an entity's new messages for its consumers, within the node's budget, to save reading them back.</summary>
internal sealed class MessageCache(PageCache budget)
{
    private const int MaxBytes = 4 << 20;

    private Dictionary<long, QueueMessage> messages = [];
    private long bytes;

    /// <summary>Gets or sets whether new messages will be needed soon.</summary>
    public bool IsEnabled { get; set; }

    public QueueMessage? Find(BusEntry entry) => messages.GetValueOrDefault(entry.Offset);

    public void Offer(BusEntry entry, QueueMessage message)
    {
        if (IsEnabled && bytes < MaxBytes && entry.State is BusState.Active or BusState.Outgoing && budget.TryReserveMessage(SizeOf(entry)))
        {
            messages.Add(entry.Offset, message);
            bytes += SizeOf(entry);
        }
    }

    public void Evict(BusEntry entry)
    {
        if (messages.Remove(entry.Offset))
        {
            budget.ReleaseMessages(SizeOf(entry));
            bytes -= SizeOf(entry);
        }
    }

    public void Clear()
    {
        budget.ReleaseMessages(bytes);
        messages = [];
        bytes = 0;
    }

    private static int SizeOf(BusEntry entry) => entry.Size + QueueMessage.OverheadBytes;
}
