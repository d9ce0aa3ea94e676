using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Hosting;

/// <summary>Keeps messages in memory, within the node's limit.</summary>
internal sealed class MemoryIntake(HostServices services, QueueMailbox mailbox, QueueCore core, Action<QueueMessage> overflowed)
    : QueueIntake(core, overflowed)
{
    public override bool Advance(long nowMs)
    {
        var (hasAdded, before) = (false, Core.Window.MemoryBytes);
        for (Blocker = null; PeekPublish() is { } publish;)
        {
            // A dead letter frees its memory only after it is stored here, so waiting consumers get a reserve.
            var reserve = Core is { ConsumerCount: > 0, ReadyCount: 0 } ? services.Options.MaxTransientBytes / 8 : 0;
            if (services.TransientBytes + Core.Window.MemoryBytes - before - reserve >= services.Options.MaxTransientBytes)
            {
                Blocker = $"the transient queues of node {services.Context.NodeId} have reached queues.max-transient-memory";
                mailbox.WakeAt(nowMs + RetryMs, nowMs);
                break;
            }

            if (!IsFullFor(publish.Next, 0, 0))
            {
                var facts = MessageFacts.Of(publish.Next, Core.CountedEnd, nowMs);
                Core.Window.Count(facts.Offset, facts.Size, facts.Priority);
                Core.Window.Load(facts, publish.Next);
                (Core.Counters.Published, publish.Index, hasAdded) = (Core.Counters.Published + 1, publish.Index + 1, true);
            }
            else if (hasAdded)
            {
                break; // Consumers may take the new messages first.
            }
            else
            {
                RejectNext(publish);
            }

            if (publish.IsConsumed)
            {
                publish.Reply();
            }
        }

        return hasAdded;
    }
}
