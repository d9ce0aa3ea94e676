using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>Whether the state of records is stored.</summary>
internal enum Storing : byte
{
    Stored,

    /// <summary>The next write has it.</summary>
    Waiting,

    /// <summary>It is being written.</summary>
    Writing,
}

/// <summary>Records next to each other that are alike in all that is known of them.</summary>
internal sealed class RecordRange(Offset first, Offset last)
{
    public Offset First { get; private set; } = first;

    public Offset Last { get; private set; } = last;

    public DeliveryState State { get; set; }

    public short DeliveryCount { get; set; }

    /// <summary>Who has the records; null when nobody does.</summary>
    public string? Owner { get; set; }

    /// <summary>Until when their owner has them. Of available ones: until when nobody may; zero when there is nothing to wait for.</summary>
    public MonotonicTime LockedUntil { get; set; }

    /// <summary>What they become when that is written; null while their owner has said nothing. Until then nobody may touch them.</summary>
    public DeliveryState? Next { get; set; }

    public Storing Storing { get; set; }

    public byte Priority { get; set; }

    /// <summary>Whether a member has rejected them; else they were delivered too often when they are given up.</summary>
    public bool IsRejected { get; set; }

    public long Count => Last - First + 1;

    /// <summary>Whether the state may go on to another without a word of the owner.</summary>
    public bool IsLocked => State == DeliveryState.Acquired && Next is null;

    /// <summary>Whether somebody may have them now.</summary>
    public bool IsFree(MonotonicTime now) => State == DeliveryState.Available && LockedUntil <= now;

    /// <summary>As it is stored: a delivery that is under way does not count.</summary>
    public StateBatch ToStored() => Next is { } next ? new StateBatch(First, Last, next, DeliveryCount)
        : State == DeliveryState.Acquired ? new StateBatch(First, Last, DeliveryState.Available, (short)(DeliveryCount - 1))
        : new StateBatch(First, Last, State, DeliveryCount);

    /// <summary>Keeps what is below <paramref name="at"/> and returns the rest.</summary>
    public RecordRange SplitAt(Offset at)
    {
        var rest = new RecordRange(at, Last)
        {
            State = State,
            DeliveryCount = DeliveryCount,
            Owner = Owner,
            LockedUntil = LockedUntil,
            Next = Next,
            Storing = Storing,
            IsRejected = IsRejected,
            Priority = Priority,
        };
        Last = at - 1;
        return rest;
    }

    /// <summary>Takes in the range behind this one when it is alike.</summary>
    public bool TryJoin(RecordRange next)
    {
        if (State != next.State || DeliveryCount != next.DeliveryCount || Next != next.Next || Storing != next.Storing || LockedUntil != next.LockedUntil || Owner != next.Owner
            || IsRejected != next.IsRejected || Priority != next.Priority)
        {
            return false;
        }

        Last = next.Last;
        return true;
    }

    public void DropBelow(Offset offset) => First = offset;

    /// <summary>Gives the records another state that nobody has a lock on.</summary>
    public void Settle(DeliveryState state)
    {
        State = state;
        Next = null;
        Owner = null;
        LockedUntil = MonotonicTime.Zero;
    }
}
