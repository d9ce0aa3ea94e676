using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ModernGroups;

/// <summary>What the log has of a group: an immutable value.</summary>
internal interface IGroupLogState<TState>
    where TState : class, IGroupLogState<TState>
{
    /// <summary>The state after one more record.</summary>
    /// <exception cref="ArgumentException">The record is none of the group's.</exception>
    TState Apply(ModernGroupRecord record);
}

/// <summary>
/// What a group will be when the records that are being decided are committed. Decisions are made by adding records and looking at what comes of them; the state that counts stays as it is.
/// </summary>
internal sealed class GroupDraft<TState>(TState state)
    where TState : class, IGroupLogState<TState>
{
    private readonly List<GroupRecord> records = [];
    private readonly List<Departure> gone = [];
    private (TState State, int Records, int Gone) mark = (state, 0, 0);

    public TState State { get; private set; } = state;

    public IReadOnlyList<GroupRecord> Records => records;

    /// <summary>The members that the records take out of the group.</summary>
    public IReadOnlyList<Departure> Gone => gone;

    /// <summary>The group is no longer of this type when the records are written: nothing more can be decided here.</summary>
    public bool IsOver { get; private set; }

    public void Add(ModernGroupRecord record)
    {
        records.Add(record);
        State = State.Apply(record);
    }

    /// <summary>Notes why a member is taken out.</summary>
    public void NoteGone(string memberId, RebalanceCause cause) => gone.Add(new Departure(memberId, cause));

    /// <summary>Ends the group, and begins what comes after it.</summary>
    public void End(IEnumerable<ModernGroupRecord> tombstones, GroupRecord next)
    {
        foreach (var tombstone in tombstones)
        {
            Add(tombstone);
        }

        records.Add(next);
        IsOver = true;
    }

    /// <summary>Another decision begins.</summary>
    internal void Mark() => mark = (State, records.Count, gone.Count);

    /// <summary>Takes back what was added since the decision began: it came to nothing.</summary>
    public void TakeBack()
    {
        records.RemoveRange(mark.Records, records.Count - mark.Records);
        gone.RemoveRange(mark.Gone, gone.Count - mark.Gone);
        (State, IsOver) = (mark.State, false);
    }
}
