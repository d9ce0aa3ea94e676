namespace ActorBroker.Services.Runtime.State;

/// <summary>The result of one fetch from the topic's leader.</summary>
/// <param name="HasGaps">Whether compaction or retention has removed a record before <paramref name="NextOffset"/>.</param>
internal sealed record StateFetch(
    IReadOnlyList<StateRecord> Records, long NextOffset, long LogStartOffset, long HighWatermark, bool HasGaps);

/// <summary>Brings a state up to the high watermark of a confirmed leader, one fetch at a time. It does no I/O.</summary>
internal sealed class StateRead<TState>
    where TState : class, ITopicState<TState>
{
    private readonly Func<TState, StateEditor<TState>> edit;
    private readonly TState known;
    private StateEditor<TState> editor;
    private bool isIncremental;

    public StateRead(TState state, LogTerm term, Func<TState, StateEditor<TState>> edit)
    {
        // A new leader's log may have been truncated by an unclean election.
        isIncremental = state.Term == term;
        known = isIncremental ? state : state.Restart(term);
        (this.edit, editor, Position) = (edit, edit(known), known.Position);
    }

    /// <summary>Gets the offset to fetch next.</summary>
    public long Position { get; private set; }

    /// <returns>The state once it is complete. A prefix of a compacted log is not a state that the service ever had.</returns>
    public TState? Accept(StateFetch fetch)
    {
        if (isIncremental && fetch.HasGaps)
        {
            // One of the missing records may be a tombstone.
            (editor, Position, isIncremental) = (edit(known.Restart(known.Term)), 0, false);
            return null;
        }

        foreach (var record in fetch.Records)
        {
            editor.Apply(record);
        }

        Position = fetch.NextOffset;
        return Position < fetch.HighWatermark ? null : editor.Build(Position, fetch.LogStartOffset);
    }
}
