namespace ActorBroker.Queues.Core;

/// <summary>What lets the next leader of a Service Bus entity serve before it has read the log. See docs/formats/service-bus.md.</summary>
/// <param name="End">The offset after the last record that was applied.</param>
/// <param name="NotesStart">Below this offset, the share state alone determines which records are still valid.</param>
/// <param name="IdsStart">The lowest offset whose origin or message id is still remembered.</param>
/// <param name="Totals">The sizes and counts of the unfinished records below the end; empty if they are unknown.</param>
internal sealed record EntityCheckpoint(long End, long NotesStart, long IdsStart, long[] Totals)
{
    /// <summary>Gets the offset below which a topic's subscriptions have its messages, unless they are in <see cref="Cursors"/>.</summary>
    public long CommonCursor { get; init; }

    public KeyValuePair<Guid, long>[] Cursors { get; init; } = [];

    /// <summary>Returns what remains valid if the log has lost the records from an offset on.</summary>
    public EntityCheckpoint Below(long end) => End <= end ? this : new(0, 0, 0, [])
    {
        CommonCursor = Math.Min(CommonCursor, end),
        Cursors = Array.ConvertAll(Cursors, one => KeyValuePair.Create(one.Key, Math.Min(one.Value, end))),
    };
}
