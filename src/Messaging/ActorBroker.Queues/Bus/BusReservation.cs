using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Bus;

/// <summary>Decides which messages may leave an entity before its next write. The next leader flags only those as redelivered.</summary>
/// <remarks>Each subqueue has a level with one reserved end. A fourth level has the records that are not delivered in order.</remarks>
internal sealed class BusReservation(QueueProgress progress, BusLedger ledger)
{
    public const int MaxCount = 8192;

    private const int UnorderedLevel = 3;

    private readonly Level[] levels =
        [.. Enumerable.Range(0, UnorderedLevel + 1).Select(index => new Level(progress.Inherited?.Find(index)?.ReservedEnd ?? 0))];

    private readonly RecentCount deliveries = new();

    /// <summary>The end of the main subqueue's messages that are likely to leave before the following write.</summary>
    private long expectedEnd;

    /// <inheritdoc cref="DeliveryReservation.ReservesAhead"/>
    public bool ReservesAhead { get; set; }

    public long NextChangeMs => ReservesAhead ? deliveries.NextChangeMs : long.MaxValue;

    /// <summary>Returns whether an earlier leader may have handed out an entry.</summary>
    public bool WasReserved(BusEntry entry) => entry.Offset < Math.Max(progress.UncertainEnd, LevelOf(entry).InheritedEnd);

    /// <summary>Returns whether an entry may leave now. If not, a write is requested that will allow it.</summary>
    public bool TryUse(BusEntry entry)
    {
        var level = LevelOf(entry);
        var isAllowed = progress.StoresCheckpoints
            ? progress.TryConfirm() && (entry.Offset < level.InheritedEnd || level.Offsets.Covers(entry.Offset, progress.IsWriting))
            : progress.MayHandOut(entry.Offset, ledger.End);
        if (isAllowed)
        {
            level.UsedEnd = Math.Max(level.UsedEnd, entry.Offset + 1);
            deliveries.Add();
        }
        else
        {
            Request(entry);
            progress.IsUrgent |= !progress.IsWriting;
        }

        return isAllowed;
    }

    /// <summary>Includes an entry in the next write.</summary>
    public void Request(BusEntry entry) => LevelOf(entry).WantedEnd = Math.Max(LevelOf(entry).WantedEnd, entry.Offset + 1);

    /// <summary>Requests a write if the main subqueue's reservation is running out, or is larger than necessary.</summary>
    /// <param name="next">The offset from which messages will leave.</param>
    /// <param name="credit">The number of messages that the consumers would accept now.</param>
    public void Review(long next, long credit, long nowMs)
    {
        deliveries.Advance(nowMs);
        var main = levels[(int)Subqueue.Main];
        var count = Math.Min(MaxCount, credit + (ReservesAhead ? deliveries.Expected : 0));
        expectedEnd = count == 0 ? 0 : Math.Max(next, main.UsedEnd) + count;
        if (!progress.StoresCheckpoints)
        {
            if (credit > 0)
            {
                progress.Reserve(ledger.End);
            }
        }
        else if (!progress.IsWriting && main.Offsets.End != Math.Max(expectedEnd, main.UsedEnd))
        {
            progress.MarkChanged();
            progress.IsUrgent |= main.Offsets.End < expectedEnd - (count / 2);
        }
    }

    /// <summary>Makes the last write give back what was not used.</summary>
    public void Close()
    {
        expectedEnd = 0;
        if (progress.StoresCheckpoints && Array.Exists(levels, static level => level.Offsets.End > level.UsedEnd))
        {
            progress.MarkChanged();
        }
    }

    public LevelCheckpoint[] BeginWrite()
    {
        List<LevelCheckpoint> stored = [];
        foreach (var (index, level) in levels.Index())
        {
            var end = Math.Max(Math.Max(level.UsedEnd, level.WantedEnd), index == (int)Subqueue.Main ? expectedEnd : 0);
            level.Offsets.BeginWrite(progress.StoresCheckpoints ? end : 0);
            level.WantedEnd = 0;
            if (Math.Max(end, level.InheritedEnd) is > 0 and var reservedEnd)
            {
                stored.Add(new(index, reservedEnd, 0, 0, 0, []));
            }
        }

        return [.. stored];
    }

    private Level LevelOf(BusEntry entry) => levels[entry.State != BusState.Active || entry.IsDisplaced ? UnorderedLevel : (int)entry.Part];

    private sealed class Level(long inheritedEnd)
    {
        public long InheritedEnd => inheritedEnd;

        public ReservedOffsets Offsets { get; } = new();

        public long UsedEnd { get; set; }

        public long WantedEnd { get; set; }
    }
}
