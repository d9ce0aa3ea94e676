using System.Buffers.Binary;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Controllers;

/// <summary>
/// Verifies a journal before the storage engine opens it, because log recovery truncates at the first invalid batch and
/// would destroy the batches after it.
/// </summary>
internal sealed class JournalInspection(IFileSystem files, string logDirectory, JournalCheckpoint? checkpoint)
{
    private readonly JournalFiles journal = new(files, Path.Combine(logDirectory, LogFileNames.Directory(MetadataJournal.Partition)));

    /// <summary>The bytes after the last valid batch, if there are any.</summary>
    private JournalExtent? tail;
    private string? lastSegment;

    public string Directory => journal.Directory;

    /// <summary>Gets what the journal holds before the first damage.</summary>
    public JournalOutline Outline { get; private set; } = JournalOutline.Empty;

    /// <summary>Gets the stored promise; null if its file is damaged.</summary>
    public ControllerEpoch? Promised { get; private set; }

    /// <summary>Gets whether a crash has left the last synced batch incomplete, and nothing else is missing.</summary>
    public bool IsLastBatchCut { get; private set; }

    /// <summary>Returns the first damage to the snapshot or the batches, or null. Deletes damaged files that can be rebuilt.</summary>
    public JournalDamage? CheckRecords()
    {
        Promised = QuorumStateFile.TryRead(files, Directory);
        journal.DropWrongTopicId();
        if ((CheckSnapshot() ?? CheckSegments()) is { } damage)
        {
            return damage;
        }

        if (checkpoint is not { } known || !known.HasLostBatches(Promised ?? default, Outline))
        {
            return null;
        }

        IsLastBatchCut = tail is { } rest && IsStartOfBatch(rest.Bytes.Span, known.Synced.Offset)
            && !files.FileExists(Path.Combine(logDirectory, LogFileNames.CleanShutdown));
        return new JournalDamage(
            tail?.Path ?? lastSegment ?? Directory,
            $"the journal was synced up to offset {known.Synced.Offset} in epoch {known.Synced.Epoch}, but its valid records end at "
            + $"offset {Outline.EndOffset} in epoch {Outline.LastEpoch}");
    }

    /// <summary>Returns the damage to the promise, or null. Call it after <see cref="CheckRecords"/>.</summary>
    public JournalDamage? CheckPromise() => Promised is { } promised && !checkpoint.GetValueOrDefault().HasLostPromise(promised, Outline)
        ? null
        : new JournalDamage(Path.Combine(Directory, QuorumStateFile.Name), "it does not hold the last epoch that this node voted in");

    private JournalDamage? CheckSnapshot()
    {
        foreach (var snapshot in journal.Snapshots.Take(1))
        {
            try
            {
                var voters = MetadataSnapshot.Verify(MetadataSnapshot.Load(files, Directory, snapshot), snapshot);
                Outline = JournalOutline.OfSnapshot(snapshot, voters);
            }
            catch (InvalidDataException e)
            {
                return new JournalDamage(journal.PathOf(snapshot), e.Message);
            }
        }

        return null;
    }

    private JournalDamage? CheckSegments()
    {
        var start = Outline.Start;
        Offset? next = null;
        foreach (var segment in journal.SegmentsFrom(start.Offset))
        {
            var extents = journal.ReadSegment(segment);
            lastSegment = journal.PathOf(segment);
            if (next is null && segment > start.Offset)
            {
                return new JournalDamage(Directory, $"its records start at offset {segment}, and no snapshot covers the earlier offsets");
            }

            next ??= segment;
            foreach (var extent in extents)
            {
                if (extent.Batch is not { } batch)
                {
                    tail ??= extent;
                }
                else if (tail is { } gap)
                {
                    return MayBeUnsynced() ? null : new JournalDamage(gap.Path, $"the batch at byte {gap.Position} is invalid");
                }
                else if (batch.BaseOffset != next || (batch.BaseOffset >= start.Offset && !Follows(batch)))
                {
                    return new JournalDamage(extent.Path, $"the batch at byte {extent.Position} has a wrong offset or epoch");
                }
                else if (MetadataJournal.IsReplacedBy(start, batch))
                {
                    return null;
                }
                else
                {
                    next = batch.NextOffset;
                    Outline = batch.BaseOffset >= start.Offset ? Outline.Append(batch) : Outline;
                }
            }

            journal.DropWrongIndexes(segment, extents);
        }

        return null;
    }

    /// <summary>No checksum covers a batch's epoch, but only a controller's first batch may change it.</summary>
    private bool Follows(JournalBatch batch) => batch.Epoch > ControllerEpoch.None
        && (batch.Epoch == Outline.LastEpoch
            || (batch.Epoch > Outline.LastEpoch && (batch.Kind == JournalBatchKind.LeaderChange || Outline.Voters is null)));

    /// <summary>A power failure can leave holes, but only after the synced part, which the checkpoint marks.</summary>
    private bool MayBeUnsynced() => checkpoint is { } known && known.Promised == Promised && Outline.EndOffset >= known.Synced.Offset
        && !files.FileExists(Path.Combine(logDirectory, LogFileNames.CleanShutdown))
        && (files.BootId is not { } boot || AtomicFile.TryReadText(files, Path.Combine(logDirectory, LogFileNames.BootId)) != boot);

    private bool IsStartOfBatch(ReadOnlySpan<byte> bytes, Offset batchEnd) =>
        bytes.Length >= RecordBatch.LastOffsetDeltaAt + sizeof(int)
        && !RecordBatchView.TryRead(bytes, out _, out var problem) && problem == BatchProblem.Truncated
        && Outline.EndOffset + BinaryPrimitives.ReadInt32BigEndian(bytes[RecordBatch.LastOffsetDeltaAt..]) + 1 == batchEnd;
}
