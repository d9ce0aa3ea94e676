using System.Buffers;
using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Producers;

/// <summary>The producers of a log as of its end, and their snapshots on disk: one at the start of each segment, and one at the last clean close or move. Used by the
/// log's writer.</summary>
internal sealed class ProducerState(DirectoryState state, PartitionDirectory directory, LogSegments segments, LogBounds offsets)
{
    /// <summary>Offsets of the snapshots, ascending.</summary>
    private List<Offset> snapshots = [];

    /// <summary>The offset at which a former mirror forgets the source's producers; unknown for other logs.</summary>
    private Offset firstLocalOffset = Offset.Unknown;

    /// <summary>Whether the table has yet to reach <see cref="firstLocalOffset"/>.</summary>
    private bool hasSourceProducers;

    public ProducerTable Table { get; } = new();

    public TransactionAdmissions Admissions { get; private set; } = new();

    /// <summary>Takes the producers from the newest readable one of the snapshots that were found, and the batches behind it.</summary>
    /// <param name="recoveryPoint">Indexes of aborted transactions are whole below it; behind it the batches tell them again.</param>
    public void Load(List<Offset> found, Offset recoveryPoint)
    {
        snapshots = found;
        RemoveSnapshots(offset => offset > offsets.End);
        // Kept: where a truncation to a segment's start finds its state, and the newest.
        var newest = snapshots.Count > 0 ? snapshots[^1] : Offset.Unknown;
        var starts = segments.All.Select(static segment => segment.BaseOffset).ToHashSet();
        RemoveSnapshots(offset => offset != newest && !starts.Contains(offset));
        if (newest > recoveryPoint)
        {
            ReplayFrom(ReadNewestSnapshot(recoveryPoint) ?? segments.BaseOffset);
            Table.Clear();
        }

        Reload();
    }

    /// <summary>Forgets what batches did that are no longer in the log.</summary>
    public void Reload()
    {
        Table.Clear();
        var from = ReadNewestSnapshot(offsets.End) ?? segments.BaseOffset;
        hasSourceProducers = from <= firstLocalOffset;
        ReplayFrom(from);
        AdvanceTo(offsets.End);
        Table.OnHighWatermark(offsets.HighWatermark);
    }

    /// <summary>
    /// Forgets the producers of the batches below an offset, now or when the log reaches it. Those batches came from
    /// another cluster, whose producer ids may also be in use here. Call it after opening the log and before leading.
    /// </summary>
    /// <param name="offset">The first offset that this cluster wrote; unknown to forget nothing.</param>
    public void ForgetBelow(Offset offset)
    {
        if (offset != firstLocalOffset)
        {
            firstLocalOffset = offset;
            // A snapshot above the offset was written after the producers were forgotten.
            hasSourceProducers = (snapshots.Count > 0 ? snapshots[^1] : segments.BaseOffset) <= offset;
            if (hasSourceProducers && offset < offsets.End)
            {
                Reload();
            }
        }

        AdvanceTo(offsets.End);
    }

    /// <summary>The end of the log was cut.</summary>
    public void OnTruncated()
    {
        RemoveSnapshots(offset => offset > offsets.End);
        Reload();
    }

    /// <summary>Forgets all producers.</summary>
    public void Clear()
    {
        RemoveSnapshots(_ => true);
        Table.Clear();
        hasSourceProducers = firstLocalOffset != Offset.Unknown;
    }

    /// <summary>Knows from now on what another log with the same records knows: of some producers the records are gone, and the logs' batches do not tell of them.</summary>
    public void TakeOver(ProducerState other)
    {
        _ = ProducerSnapshotFile.TryDecode(ProducerSnapshotFile.Encode(other.Table), Table);
        Table.TakeUndecided(other.Table);
        Admissions = other.Admissions;
        (firstLocalOffset, hasSourceProducers) = (other.firstLocalOffset, other.hasSourceProducers);
        RemoveSnapshots(offset => offset == offsets.End);
        WriteSnapshot(offsets.End);
    }

    /// <summary>Notes what a batch did that is written, or about to be. A transaction that it aborts gets into the active segment's index.</summary>
    /// <param name="batch">Exactly the batch.</param>
    public void Apply(ReadOnlySpan<byte> batch, in BatchHeader header)
    {
        AdvanceTo(header.BaseOffset);
        if (header.IsTransactional)
        {
            Admissions.Forget(header.ProducerId, header.ProducerEpoch, isEnd: header.IsControl);
        }

        if (!header.IsControl)
        {
            Table.Apply(header);
        }
        else if (EndMarker.TryRead(batch, out var marker) && Table.ApplyMarker(header, marker) is { } aborted)
        {
            segments.Active.Aborted.Append(aborted);
        }
    }

    /// <summary>Writes the producers as of the log end, under the offset at which the next segment starts.</summary>
    public void WriteSnapshot(Offset offset)
    {
        AdvanceTo(offset);
        var isOfNothing = offset <= segments.BaseOffset && Table.Count == 0;
        if (isOfNothing || (snapshots.Count > 0 && snapshots[^1] == offset))
        {
            return;
        }

        ProducerSnapshotFile.Write(state.FileSystem, SnapshotPath(offset), Table);
        snapshots.Add(offset);
    }

    /// <summary>Returns the stored snapshot at an offset, or null if it is missing or torn. Thread-safe.</summary>
    public byte[]? TryReadSnapshot(Offset offset) =>
        AtomicFile.TryRead(state.FileSystem, SnapshotPath(offset)) is { } bytes && ProducerSnapshotFile.TryDecode(bytes, new())
            ? bytes
            : segments.Prefix.Read() is { } prefix && prefix.LocalStart == offset ? prefix.Producers : null;

    /// <summary>Returns the snapshot at a segment's base offset, and rebuilds it if a power failure destroyed it.</summary>
    public byte[] SnapshotAt(Offset offset)
    {
        if (TryReadSnapshot(offset) is { } stored)
        {
            return stored;
        }

        var past = new ProducerState(state, directory, segments, offsets) { snapshots = snapshots, firstLocalOffset = firstLocalOffset };
        var from = past.ReadNewestSnapshot(offset) ?? segments.BaseOffset;
        past.hasSourceProducers = from <= firstLocalOffset;
        segments.Visit(from, past.Replay, until: offset);
        past.AdvanceTo(offset);
        return ProducerSnapshotFile.Encode(past.Table);
    }

    /// <summary>Derives a segment's transaction index from its batches, and replaces the file if it differs.</summary>
    /// <returns>Whether the file was replaced. It never is while the batches are damaged.</returns>
    public bool RebuildAborted(Segment segment)
    {
        var past = new ProducerState(state, directory, segments, offsets) { snapshots = snapshots };
        List<AbortedTransaction> found = [];
        segments.Visit(
            past.ReadNewestSnapshot(segment.BaseOffset) ?? segments.BaseOffset,
            (header, source, position) =>
            {
                if (past.ApplyStored(header, source, position) is { } aborted && source == segment)
                {
                    found.Add(aborted);
                }
            },
            until: segment.BaseOffset + 1);
        var index = segment.Aborted;
        if (found.Count == index.Count && found.SequenceEqual(index.ReadAll()))
        {
            index.AdoptChecksum();
            index.IsDamaged = false;
            return false;
        }

        if (BatchChecksum.FindInvalid(segment.Log, 0, segment.Size) < segment.Size)
        {
            return false;
        }

        index.Rewrite(found);
        return true;
    }

    public void RemoveSnapshots(Predicate<Offset> remove)
    {
        foreach (var offset in snapshots.FindAll(remove))
        {
            state.FileSystem.DeleteFile(SnapshotPath(offset));
        }

        snapshots.RemoveAll(remove);
    }

    /// <summary>Requests the admission of a transaction, unless it is already open. <paramref name="number"/> is then 0.</summary>
    public AppendStatus Announce(in NewTransaction transaction, long nowMs, out long number)
    {
        number = 0;
        if (Table.Find(transaction.Producer)?.Epoch > transaction.Epoch)
        {
            return AppendStatus.InvalidProducerEpoch;
        }

        if (!Table.HasTransaction(transaction.Producer, transaction.Epoch))
        {
            number = Admissions.Request(transaction, nowMs);
        }

        return AppendStatus.Appended;
    }

    /// <summary>Fills the table and says as of which offset; null when there is no snapshot. Unreadable ones are removed.</summary>
    private Offset? ReadNewestSnapshot(Offset upTo)
    {
        for (var i = snapshots.Count - 1; i >= 0; i--)
        {
            var offset = snapshots[i];
            if (offset > upTo)
            {
                continue;
            }

            if (AtomicFile.TryRead(state.FileSystem, SnapshotPath(offset)) is { } bytes && ProducerSnapshotFile.TryDecode(bytes, Table))
            {
                return offset;
            }

            state.FileSystem.DeleteFile(SnapshotPath(offset));
            snapshots.RemoveAt(i);
        }

        return segments.Prefix.Read() is { } prefix && prefix.LocalStart == segments.BaseOffset
            && ProducerSnapshotFile.TryDecode(prefix.Producers, Table) ? prefix.LocalStart : null;
    }

    private void AdvanceTo(Offset offset)
    {
        if (hasSourceProducers && offset >= firstLocalOffset)
        {
            hasSourceProducers = false;
            Table.RemoveAllWithoutTransaction();
        }
    }

    private void ReplayFrom(Offset from)
    {
        if (from < offsets.End)
        {
            segments.Visit(from, Replay);
        }
    }

    private void Replay(BatchHeader header, Segment segment, long position)
    {
        AdvanceTo(header.BaseOffset);
        if (ApplyStored(header, segment, position) is { } aborted && segment.Aborted.EndsBefore(aborted.LastOffset))
        {
            segment.Aborted.Append(aborted);
        }
    }

    /// <summary>Applies a stored batch to the table, and returns the transaction that it aborts, if any.</summary>
    private AbortedTransaction? ApplyStored(in BatchHeader header, Segment segment, long position)
    {
        if (!header.HasProducerId)
        {
            return null;
        }

        if (!header.IsControl)
        {
            Table.Apply(header);
            return null;
        }

        var bytes = ArrayPool<byte>.Shared.Rent(header.Size);
        try
        {
            var length = segment.Log.Read(bytes.AsSpan(0, header.Size), position);
            return EndMarker.TryRead(bytes.AsSpan(0, length), out var marker) ? Table.ApplyMarker(header, marker) : null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    private string SnapshotPath(Offset offset) => directory.Combine(LogFileNames.Segment(offset, LogFileNames.ProducerSnapshotSuffix));
}
