namespace ActorBroker.SchemaRegistry.State;

/// <summary>The result of one fetch from the topic's leader.</summary>
/// <param name="HasGaps">Whether compaction or retention has removed a record before <paramref name="NextOffset"/>.</param>
internal sealed record RegistryFetch(
    IReadOnlyList<RegistryRecord> Records, long NextOffset, long LogStartOffset, long HighWatermark, bool HasGaps);

/// <summary>Brings a state up to the leader's high watermark, one fetch at a time.</summary>
internal sealed class RegistryReplay
{
    private readonly RegistryState known;
    private RegistryStateBuilder builder;
    private bool isIncremental;

    public RegistryReplay(RegistryState state, LogTerm term)
    {
        // A new leader's log may have been truncated by an unclean election.
        isIncremental = state.Term == term;
        known = isIncremental ? state : state.Restart(term);
        (builder, Position) = (new(known), known.Position);
    }

    /// <summary>Gets the offset to fetch next.</summary>
    public long Position { get; private set; }

    /// <returns>The state once it is complete. A prefix of a compacted log is not a state that the registry ever had.</returns>
    public RegistryState? Accept(RegistryFetch fetch)
    {
        if (isIncremental && fetch.HasGaps)
        {
            // One of the missing records may be a tombstone.
            (builder, Position, isIncremental) = (new(known.Restart(known.Term)), 0, false);
            return null;
        }

        foreach (var record in fetch.Records)
        {
            builder.Apply(record);
        }

        Position = fetch.NextOffset;
        return Position < fetch.HighWatermark ? null : builder.Build(Position) with { LogStartOffset = fetch.LogStartOffset };
    }
}
