using ActorBroker.Model;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Reading;

/// <summary>The segments of a log as its writer has them, oldest first; the last one is active. There is always one. Readers see those of a published
/// view.</summary>
internal sealed class LogSegments(DirectoryState state, PartitionDirectory directory, LogBounds offsets)
{
    private readonly TailIndex tail = new();

    /// <summary>Segments that are out of the log, and whose files wait for the next view.</summary>
    private Segment[] removed = [];

    private bool hasClosed;

    /// <summary>Replaced whole and never changed: views share it.</summary>
    public Segment[] All { get; private set; } = [];

    public Segment Active => All[^1];

    public TombstoneWatermark Tombstones { get; } = new(state, directory);

    public RemotePrefixFile Prefix { get; } = new(state, directory);

    public ManifestFile Manifest { get; } = new(state, directory);

    /// <summary>Base offset of the oldest segment.</summary>
    public Offset BaseOffset => All[0].BaseOffset;

    /// <summary>What readers are to see.</summary>
    public LogContent ContentWith(LeaderEpochCache epochs)
    {
        var active = Active;
        return new(All, active.Size, active.OffsetIndex.View, active.TimeIndex.View, tail.View, epochs, offsets.End, Prefix.Exists);
    }

    /// <summary>Takes over what was found at start.</summary>
    public void Load(Segment[] found) => All = found;

    /// <summary>Makes the log one empty segment. The files of the segments before are not touched.</summary>
    /// <param name="isFirst">Whether the directory is new.</param>
    public void StartAt(Offset offset, bool isFirst = false)
    {
        All = [NewSegment(offset, isFirst)];
        tail.Clear();
        offsets.StartAt(offset);
        Tombstones.LowerTo(Offset.Zero);
    }

    /// <summary>Writes batches behind the last one with one positional write, then makes them part of the log in memory.</summary>
    /// <param name="pieces">The bytes of the batches, in any pieces.</param>
    public void Append(List<ReadOnlyMemory<byte>> pieces, List<BatchHeader> batches, int indexIntervalBytes, long nowMs)
    {
        var active = Active;
        state.Probe?.Request();
        if (pieces.Count == 1)
        {
            active.Log.Write(pieces[0].Span, active.Size);
        }
        else
        {
            active.Log.Write(pieces, active.Size);
        }

        var position = active.Size;
        foreach (var header in batches)
        {
            active.Index(header, position, indexIntervalBytes);
            tail.Add(header.BaseOffset, header.LastOffsetDelta, position);
            position += header.Size;
        }
        active.Size = position;
        active.LastWriteMs = nowMs;
        offsets.ExtendTo(batches[^1].NextOffset);
    }

    /// <summary>Begins a new segment behind the active one, which is closed.</summary>
    public void Begin(Offset baseOffset)
    {
        All = [.. All, NewSegment(baseOffset)];
        tail.Clear();
        hasClosed = true;
    }

    /// <summary>Puts another segment into the place of the active one, which is empty.</summary>
    public void BeginInstead(Offset baseOffset)
    {
        Manifest.Drop();
        var empty = Active;
        All = [.. All[..^1], NewSegment(baseOffset)];
        empty.DeleteFiles();
    }

    /// <summary>Whether a segment was closed since the last call.</summary>
    public bool TakeClosed()
    {
        var closed = hasClosed;
        hasClosed = false;
        return closed;
    }

    /// <summary>Takes the batches from an offset on away, which must not be below the first segment. A batch that holds the offset goes too.</summary>
    public void TruncateTo(Offset offset, int indexIntervalBytes)
    {
        var last = All.Length - 1;
        while (last > 0 && All[last].BaseOffset >= offset)
        {
            last--;
        }

        Manifest.Drop(sync: true);
        var cut = SegmentCut.Find(All[last], offset);
        Remove(All[(last + 1)..]);
        All = [.. All[..last], cut.Apply(All[last], indexIntervalBytes)];
        tail.Clear();
        offsets.CutTo(cut.EndOffset);
        state.FileSystem.SyncDirectory(directory.Path);
        Tombstones.LowerTo(cut.EndOffset);
    }

    /// <summary>Takes the oldest segments out of the log.</summary>
    public void RemoveOldest(int count)
    {
        Remove(All[..count]);
        All = All[count..];
    }

    /// <summary>Takes all segments out of the log; a new one must follow.</summary>
    public void RemoveAll()
    {
        // Newest first: after a crash in between, the remaining segments still start where the log did.
        Remove([.. Enumerable.Reverse(All)]);
        Prefix.Delete();
    }

    /// <summary>Deletes the remote prefix once the log start offset has passed it.</summary>
    public void DropExpiredPrefix()
    {
        if (Prefix.Exists && offsets.Start >= BaseOffset)
        {
            state.Guard(() => Manifest.Drop());
            state.Guard(Prefix.Delete);
        }
    }

    /// <summary>Whether the segments are all there, side by side, and none of them is active.</summary>
    public bool AreInPlace(Segment[] closed)
    {
        var start = Array.IndexOf(All, closed[0]);
        return start >= 0 && start + closed.Length < All.Length && All.AsSpan(start, closed.Length).SequenceEqual(closed);
    }

    /// <summary>Puts a compacted segment into the place of those that it was made from. The order of the renames lets a start after a crash finish or undo
    /// them, see <see cref="SwapRecovery"/>.</summary>
    public void Replace(Segment[] from, Segment to)
    {
        Manifest.Drop();
        to.ChangeSuffix(LogFileNames.CleanedFileSuffix, LogFileNames.SwapFileSuffix);
        Remove(from);
        to.ChangeSuffix(LogFileNames.SwapFileSuffix, "");
        var start = Array.IndexOf(All, from[0]);
        All = [.. All[..start], to, .. All[(start + from.Length)..]];
    }

    /// <summary>Writes the offset and time indexes of a segment with intact batches again.</summary>
    public void RebuildIndexes(Segment segment, int indexIntervalBytes)
    {
        var rebuilt = segment.WithEmptyIndexes();
        rebuilt.OffsetIndex.File.SetLength(0);
        rebuilt.TimeIndex.File.SetLength(0);
        var scan = SegmentRecovery.Scan(rebuilt, rebuilt.Size, SegmentRecovery.TrustAll, indexIntervalBytes, static _ => { });
        rebuilt.IsTimestampVerified &= scan.Problem is null;
        rebuilt.CompleteIndexes();
        rebuilt.OffsetIndex.Sync();
        rebuilt.TimeIndex.Sync();
        All = Array.ConvertAll(All, other => other == segment ? rebuilt : other);
    }

    /// <summary>Returns the header of the first batch that ends at or after an offset; null if there is none, or damage hides it.</summary>
    public BatchHeader? FindBatch(Offset offset)
    {
        var segment = Array.FindLast(All, candidate => candidate.BaseOffset <= offset) ?? All[0];
        var start = segment.FindStart(segment.OffsetIndex.View, segment.Size, offset, out _);
        var scanner = new HeaderScanner(segment.Log, start, segment.Size, stackalloc byte[HeaderScanner.WindowSize]);
        while (scanner.MoveNext())
        {
            if (scanner.Header.LastOffset >= offset)
            {
                return scanner.Header;
            }
        }

        return null;
    }

    /// <summary>Lets the files of removed segments go after a while. Called when no new reader can find them any more.</summary>
    public void DeleteRemoved(long delayMs)
    {
        if (removed.Length > 0)
        {
            DeleteLater(removed, long.CreateSaturating((Int128)state.WallClockMs + delayMs));
            removed = [];
        }
    }

    /// <summary>Walks the headers of all batches from the one that holds <paramref name="from"/> on.</summary>
    /// <param name="until">The base offset of the first segment to leave out.</param>
    public void Visit(Offset from, Action<BatchHeader, Segment, long> visit, Offset? until = null)
    {
        Span<byte> window = stackalloc byte[HeaderScanner.WindowSize];
        for (var i = 0; i < All.Length; i++)
        {
            var end = i == All.Length - 1 ? offsets.End : All[i + 1].BaseOffset;
            if (end <= from || All[i].BaseOffset >= until)
            {
                continue;
            }

            var segment = All[i];
            var start = segment.FindStart(segment.OffsetIndex.View, segment.Size, from, out _);
            var scanner = new HeaderScanner(segment.Log, start, segment.Size, window);
            while (scanner.MoveNext())
            {
                if (scanner.Header.LastOffset >= from)
                {
                    visit(scanner.Header, segment, scanner.Position);
                }
            }
        }
    }

    /// <summary>Takes segments' files out of the way at once; readers that have them open can end.</summary>
    private void Remove(Segment[] segments)
    {
        if (segments.Length == 0)
        {
            return;
        }

        Manifest.Drop();
        foreach (var segment in segments)
        {
            segment.MarkDeleted();
        }

        directory.IsUnsynced = true;
        removed = [.. removed, .. segments];
    }

    private void DeleteLater(Segment[] segments, long dueMs) => state.Deletions.Add(dueMs, () =>
    {
        foreach (var segment in segments)
        {
            segment.DeleteFiles(gradually: !state.NeedsSpace);
        }
    });

    private Segment NewSegment(Offset baseOffset, bool isFirst = false)
    {
        var segment = new Segment(state.Handles, directory, baseOffset);
        segment.Log.SetLength(0);
        // Files of that name can only be left over from a crash in the middle of a roll or truncation.
        foreach (var file in isFirst ? [] : segment.Files.Skip(1))
        {
            state.FileSystem.DeleteFile(file.Path);
        }

        segment.CreatedMs = segment.LastWriteMs = state.WallClockMs;
        directory.IsUnsynced = true;
        return segment;
    }
}
