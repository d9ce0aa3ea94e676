using ActorBroker.Model.Budgets;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.WorkQueues;

/// <summary>Keeps a transient queue's messages in memory within the node's limit, and writes the others to disk.</summary>
internal sealed class MemoryIntake(
    HostServices services, QueueMailbox mailbox, QueueCore core, Action<QueueMessage> overflowed, SpillLog spill)
    : QueueIntake(mailbox.Memory, core, overflowed)
{
    public override bool Advance(long nowMs)
    {
        var before = Core.CountedEnd;
        for (Blocker = null; Blocker is null && PeekPublish() is { } publish;)
        {
            if (!IsFullFor(publish.Next, 0, 0))
            {
                var count = FitsInMemory(publish.Next) ? Keep(publish.Next, nowMs) : Spill(publish, nowMs);
                Core.Counters.Published += count;
                publish.Index += count;
            }
            else if (Core.CountedEnd > before)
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

        return Core.CountedEnd > before;
    }

    public override void Close()
    {
        Core.Window.EvictAll();
        spill.Clear();
    }

    private bool FitsInMemory(QueueMessage message)
    {
        // A dead letter frees its memory only after it is stored here, so waiting consumers get a reserve.
        var reserve = Core is { ConsumerCount: > 0, ReadyCount: 0 } ? services.Options.MaxTransientBytes / 8 : 0;
        return services.Transients.MemoryBytes - reserve < services.Options.MaxTransientBytes
            && mailbox.Memory.Account[MemoryUse.Transient].Room >= message.Body.Length - reserve
            && Core.Window.LevelOf(message.Properties.Priority ?? 0).TailCount == 0;
    }

    private int Keep(QueueMessage message, long nowMs)
    {
        var facts = MessageFacts.Of(message, Core.CountedEnd, nowMs);
        services.Transients.Add(message, mailbox.Memory.Account);
        Core.Window.Count(facts.Offset, facts.Size, facts.Priority);
        Core.Window.Load(facts, message);
        return 1;
    }

    /// <summary>Writes the next messages of a publish, and returns their number.</summary>
    private int Spill(PendingPublish publish, long nowMs)
    {
        List<QueueMessage> messages = [];
        var bytes = 0L;
        foreach (var message in publish.Remaining.TakeWhile(next => bytes < SpillLog.BlockBytes && !IsFullFor(next, messages.Count, bytes)))
        {
            messages.Add(message);
            bytes += message.Body.Length;
        }

        if (spill.TryAppend(messages, nowMs) is not { } failure)
        {
            return messages.Count;
        }

        Blocker = $"the transient queues of node {services.Context.NodeId} have reached queues.max-transient-memory, and {failure}";
        mailbox.WakeAt(nowMs + RetryMs, nowMs);
        return 0;
    }
}
