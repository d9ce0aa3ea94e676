using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Bus;

/// <summary>The offsets below which a topic's subscriptions have its messages. A message is finished when all have passed it.</summary>
internal sealed class TopicCursors(BusLedger ledger, BusIndex index, QueueProgress progress)
{
    private Dictionary<Guid, long> cursors = new(progress.Inherited?.Entity?.Cursors ?? []);

    /// <summary>The cursor of a subscription that is not known yet.</summary>
    private long initial = progress.Inherited?.Entity?.CommonCursor ?? 0;

    private bool areSubscriptionsKnown;

    public long this[Guid subscription] => cursors[subscription];

    /// <summary>Confirms the current subscriptions. One that is created later gets only the messages from now on.</summary>
    /// <param name="subscriptions">Null if they have not changed.</param>
    public void Follow(IEnumerable<Guid>? subscriptions)
    {
        if (subscriptions is not null)
        {
            cursors = subscriptions.ToDictionary(static id => id, id => cursors.GetValueOrDefault(id, initial));
            areSubscriptionsKnown = true;
            MarkChanged();
        }

        initial = ledger.End;
    }

    /// <summary>Returns the offset up to which the messages after a cursor are known.</summary>
    public long EndFrom(long cursor) => cursor >= ledger.TailStart ? ledger.End : Math.Max(cursor, ledger.KnownEnd);

    /// <summary>Returns the known messages after a cursor.</summary>
    public IEnumerable<BusEntry> From(long cursor) => Between(cursor, EndFrom(cursor));

    public void Advance(Guid subscription, long cursor)
    {
        cursors[subscription] = cursor;
        MarkChanged();
    }

    /// <summary>Returns the messages that all subscriptions have.</summary>
    public IEnumerable<BusEntry> ListPassed() => Between(0, Math.Min(ledger.KnownEnd, cursors.Values.Append(initial).Min()));

    /// <summary>Adds the cursors to a checkpoint. The most common one is stored once.</summary>
    public EntityCheckpoint AddTo(EntityCheckpoint checkpoint)
    {
        var common = areSubscriptionsKnown && cursors.Count > 0
            ? cursors.Values.CountBy(static cursor => cursor).MaxBy(static one => (one.Value, one.Key)).Key
            : initial;
        return checkpoint with { CommonCursor = common, Cursors = [.. cursors.Where(one => one.Value != common)] };
    }

    /// <summary>A topic has no receivers, so the sequence number of an active message is always its offset plus one.</summary>
    private IEnumerable<BusEntry> Between(long from, long end) =>
        index.ReadyIn(BusLanes.Of(Subqueue.Main), from + 1).TakeWhile(entry => entry.Offset < end);

    private void MarkChanged()
    {
        if (progress.StoresCheckpoints && (index.ReadyCount > 0 || !ledger.IsLoaded))
        {
            progress.MarkChanged();
        }
    }
}
