using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

/// <summary>
/// A lower bound of what a voter has promised and acknowledged. It is stored apart from the journal, so that a start can
/// tell lost data from a write that never completed.
/// </summary>
/// <param name="ReplicaId">The id with which the journal votes.</param>
/// <param name="Synced">A position up to which the journal was on disk.</param>
internal readonly record struct JournalCheckpoint(Guid ReplicaId, ControllerEpoch Promised, JournalPosition Synced)
{
    /// <summary>Returns whether the journal is missing batches that it may have acknowledged.</summary>
    public bool HasLostBatches(ControllerEpoch promised, JournalOutline journal)
    {
        // An earlier release does not update the checkpoint when a later controller replaces an uncommitted tail.
        var isSuperseded = promised > Promised && journal.LastEpoch > Synced.Epoch;
        return Synced.Offset > journal.Start.Offset && !journal.Contains(Synced) && !isSuperseded;
    }

    /// <summary>Returns whether the stored promise is older than one that the voter has given.</summary>
    public bool HasLostPromise(ControllerEpoch promised, JournalOutline journal) =>
        promised < Promised || (journal.EndOffset > journal.Start.Offset && promised < journal.LastEpoch);

    /// <summary>Returns the checkpoint of an empty journal that replaces a damaged one. It has no vote until it has caught up.</summary>
    public static JournalCheckpoint OfReplacement(Guid random) => new(ReplacementId.From(random), default, default);
}
