using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>One segment of a log: its files, and what the writer knows of them. The last segment of a log is the active one; how much of it
/// readers may see is said by their view, never by this object. Segments that are closed do not change; a segment that is opened again by a
/// truncation gets a new object over the same files.</summary>
internal sealed class Segment
{
    private const long Unknown = long.MinValue;

    private long maxTimestamp = Unknown;
    private long maxTimestampOffset;
    private long firstTimestamp = Unknown;
    private volatile bool isTimestampVerified;
    private volatile bool isIndexSuspect;
    private volatile bool hasDamagedIndex;

    /// <param name="suffix">Behind the names of all files, of segments that are not in the log yet.</param>
    public Segment(
        FileHandleCache handles, PartitionDirectory directory, Offset baseOffset, int indexCount = 0, int timeIndexCount = 0, int abortedCount = 0, string suffix = "")
    {
        BaseOffset = baseOffset;
        Log = FileOf(LogFileNames.LogSuffix);
        OffsetIndex = new SparseIndex(FileOf(LogFileNames.OffsetIndexSuffix), SparseIndex.OffsetEntrySize, indexCount);
        TimeIndex = new SparseIndex(FileOf(LogFileNames.TimeIndexSuffix), SparseIndex.TimeEntrySize, timeIndexCount);
        Aborted = new AbortedTransactionIndex(FileOf(LogFileNames.AbortedIndexSuffix), abortedCount);

        LogFile FileOf(string kind) => new(handles, directory, LogFileNames.Segment(baseOffset, kind) + suffix);
    }

    private Segment(Offset baseOffset, LogFile log, SparseIndex offsetIndex, SparseIndex timeIndex, AbortedTransactionIndex aborted)
    {
        BaseOffset = baseOffset;
        Log = log;
        OffsetIndex = offsetIndex;
        TimeIndex = timeIndex;
        Aborted = aborted;
    }

    public Offset BaseOffset { get; }

    public LogFile Log { get; }

    public SparseIndex OffsetIndex { get; }

    public SparseIndex TimeIndex { get; }

    public AbortedTransactionIndex Aborted { get; }

    /// <summary>Where reads ended.</summary>
    public ReadPlaces ReadPlaces { get; } = new();

    public RecordCounts RecordCounts { get; } = new();

    /// <summary>Bytes of whole batches. Final once the segment is closed.</summary>
    public int Size { get; set; }

    /// <summary>Bytes appended since the last index entry.</summary>
    public int BytesSinceIndexEntry { get; set; }

    /// <summary>When the segment was last written, milliseconds since 1970; ages segments whose records have no timestamp.</summary>
    public long LastWriteMs { get; set; }

    /// <summary>Gets or sets a queue's progress in this segment when its cleaner last read it, and the time of that.</summary>
    public (long Progress, long AtMs) LastCleaning { get; set; }

    /// <summary>When the segment was made (of one found at start: last written), milliseconds since 1970.</summary>
    public long CreatedMs { get; set; }

    public IEnumerable<LogFile> Files => [Log, OffsetIndex.File, TimeIndex.File, Aborted.File];

    /// <summary>Whether index entries were written that no sync has covered.</summary>
    public bool HasUnsyncedIndexes => OffsetIndex.IsUnsynced || TimeIndex.IsUnsynced;

    /// <summary>The largest record timestamp, or -1. Of a segment found at start it is read from its time index on first use.</summary>
    public long MaxTimestamp
    {
        get
        {
            var known = Volatile.Read(ref maxTimestamp);
            return known != Unknown ? known : LoadMaxTimestamp();
        }
    }

    /// <summary>Gets or sets whether <see cref="MaxTimestamp"/> comes from the batches, and not only from the time index.</summary>
    public bool IsTimestampVerified
    {
        get => isTimestampVerified;
        set => isTimestampVerified = value;
    }

    /// <summary>Gets or sets whether a lookup met an index entry that does not match its batch. Either may be damaged.</summary>
    public bool IsIndexSuspect
    {
        get => isIndexSuspect;
        set => isIndexSuspect = value;
    }

    /// <summary>Gets or sets whether the batches are intact and an index is not, so that the writer must rebuild it.</summary>
    public bool HasDamagedIndex
    {
        get => hasDamagedIndex;
        set => hasDamagedIndex = value;
    }

    /// <summary>The last offset of the batch that holds <see cref="MaxTimestamp"/>.</summary>
    public Offset MaxTimestampOffset
    {
        get
        {
            _ = MaxTimestamp;
            return new Offset(Volatile.Read(ref maxTimestampOffset));
        }
    }

    /// <summary>The first batch's timestamp, which the age of the segment counts from; -1 when it is empty or has none.</summary>
    public long FirstTimestamp
    {
        get
        {
            if (firstTimestamp == Unknown && Size > 0)
            {
                Span<byte> bytes = stackalloc byte[BatchHeader.MaxSize];
                firstTimestamp = BatchHeader.TryRead(bytes[..Log.Read(bytes, 0)], out var header) ? header.MaxTimestamp : RecordBatch.NoTimestamp;
            }
            return firstTimestamp == Unknown ? RecordBatch.NoTimestamp : firstTimestamp;
        }
    }

    /// <summary>
    /// Returns the largest timestamp after checking it against the batches, which reads their headers once. The result for
    /// a damaged segment is never too early. Only the writer may call it for the active segment.
    /// </summary>
    public long VerifyMaxTimestamp()
    {
        if (IsTimestampVerified)
        {
            return MaxTimestamp;
        }

        var scanner = new HeaderScanner(Log, 0, Size, stackalloc byte[HeaderScanner.WindowSize]);
        var (max, offset) = (RecordBatch.NoTimestamp, BaseOffset);
        while (scanner.MoveNext())
        {
            if (scanner.Header.MaxTimestamp > max)
            {
                (max, offset) = (scanner.Header.MaxTimestamp, scanner.Header.LastOffset);
            }
        }

        if (scanner.IsBroken || (max != MaxTimestamp && BatchChecksum.FindInvalid(Log, 0, Size) < Size))
        {
            return Math.Max(Math.Max(max, MaxTimestamp), LastWriteMs);
        }

        HasDamagedIndex |= max != MaxTimestamp;
        SetMaxTimestamp(max, offset);
        IsTimestampVerified = true;
        return max;
    }

    /// <summary>
    /// Returns the position of a batch that starts at or below an offset, or 0. An index entry counts only if the header
    /// that it points to confirms this, so a damaged index cannot make a search miss a batch.
    /// </summary>
    /// <param name="entry">The index entry that was used; -1 for none.</param>
    public int FindStart(IndexView index, int size, Offset offset, out int entry)
    {
        entry = index.FloorByOffset((int)Math.Clamp(offset - BaseOffset, 0, int.MaxValue));
        return ConfirmedStart(index, size, offset, ref entry);
    }

    /// <summary>Returns the position of a batch that starts before a position, or 0.</summary>
    public int FindStartBefore(IndexView index, int position)
    {
        var entry = index.FloorByPosition(position - 1);
        return ConfirmedStart(index, position, new Offset(long.MaxValue), ref entry);
    }

    /// <summary>Returns whether an index entry points to a batch that starts at or below the entry's offset.</summary>
    public bool Confirms(int relativeOffset, int position)
    {
        var isConfirmed = HeaderScanner.ReadAt(Log, position) is { } header
            && header.BaseOffset >= BaseOffset && header.BaseOffset <= BaseOffset + relativeOffset
            && (header.Magic == RecordBatch.CurrentMagic || (header.Size <= Size && BatchChecksum.IsValid(Log, position, header.Size)));
        if (!isConfirmed)
        {
            IsIndexSuspect = true;
        }

        return isConfirmed;
    }

    /// <summary>Returns the same batches with empty offset and time indexes. The caller truncates the files and fills them.</summary>
    public Segment WithEmptyIndexes() => new(
        BaseOffset, Log, new(OffsetIndex.File, SparseIndex.OffsetEntrySize, 0), new(TimeIndex.File, SparseIndex.TimeEntrySize, 0), Aborted)
    {
        Size = Size, LastWriteMs = LastWriteMs, CreatedMs = CreatedMs,
    };

    /// <summary>Notes an appended batch in the indexes. <see cref="Size"/> is moved by the caller.</summary>
    public void Index(in BatchHeader header, int position, int indexIntervalBytes)
    {
        RecordCounts.NoteAppend(header);
        if (firstTimestamp == Unknown && position == 0)
        {
            firstTimestamp = header.MaxTimestamp;
        }

        if (position == 0 && MaxTimestamp < 0)
        {
            IsTimestampVerified = true;
        }

        if (header.MaxTimestamp > MaxTimestamp)
        {
            SetMaxTimestamp(header.MaxTimestamp, header.LastOffset);
        }

        if (BytesSinceIndexEntry > indexIntervalBytes)
        {
            Span<byte> entry = stackalloc byte[SparseIndex.OffsetEntrySize];
            SparseIndex.WriteOffsetEntry(entry, (int)(header.LastOffset - BaseOffset), position);
            OffsetIndex.Append(entry);
            AddTimeEntry();
            BytesSinceIndexEntry = 0;
            if (OffsetIndex.WantsWrite)
            {
                WriteIndexes();
            }
        }
        BytesSinceIndexEntry += header.Size;
    }

    /// <summary>Adds the largest timestamp so far to the time index, unless the index ends with it already.</summary>
    public void AddTimeEntry()
    {
        var timestamp = MaxTimestamp;
        if (timestamp < 0 || TimeIndex.LastTimestamp >= timestamp)
        {
            return;
        }

        Span<byte> entry = stackalloc byte[SparseIndex.TimeEntrySize];
        SparseIndex.WriteTimeEntry(entry, timestamp, (int)(MaxTimestampOffset - BaseOffset));
        TimeIndex.Append(entry);
    }

    /// <summary>Writes what is gathered of the indexes, with the last time entry: the segment is rolled or its log closed.</summary>
    public void CompleteIndexes()
    {
        AddTimeEntry();
        WriteIndexes();
    }

    private void WriteIndexes()
    {
        try
        {
            // Times first: recovery takes the last offset entry for the place up to which both are complete.
            TimeIndex.WritePending();
            OffsetIndex.WritePending();
        }
        catch (DiskFullException)
        {
            // The entries stay in memory until there is room; without them a restart only scans more.
        }
    }

    public void SetMaxTimestamp(long timestamp, Offset offset)
    {
        Volatile.Write(ref maxTimestampOffset, offset.Value);
        Volatile.Write(ref maxTimestamp, timestamp);
    }

    /// <summary>The same files with nothing known of them yet: the state of a segment that is truncated.</summary>
    public Segment Reopened(int size) => new(BaseOffset, Log, OffsetIndex, TimeIndex, Aborted) { Size = size, LastWriteMs = LastWriteMs, CreatedMs = CreatedMs };

    /// <summary>Whether an offset can be told relative to the base offset in an index entry, and so can the one after it: followers count the offsets of what they are sent.</summary>
    public bool CanHold(Offset offset) => offset - BaseOffset is >= 0 and < int.MaxValue;

    /// <summary>Gives the files the names of files that wait for removal; the log file last, so that its name tells whether this was done.</summary>
    public void MarkDeleted()
    {
        foreach (var file in Files.Reverse())
        {
            if (!file.Name.EndsWith(LogFileNames.DeletedFileSuffix, StringComparison.Ordinal))
            {
                file.Rename(file.Name + LogFileNames.DeletedFileSuffix);
            }
        }
    }

    /// <summary>Gives all files another suffix; the log file last, so that it appears under its new name only with its indexes.</summary>
    public void ChangeSuffix(string from, string to)
    {
        foreach (var file in Files.Reverse())
        {
            file.Rename(file.Name[..^from.Length] + to);
        }
    }

    /// <summary>Notes that the index files were synced by other means.</summary>
    public void NoteSynced()
    {
        OffsetIndex.NoteSynced();
        TimeIndex.NoteSynced();
    }

    /// <summary>Makes all files survive a power failure.</summary>
    public void Sync()
    {
        foreach (var file in Files)
        {
            file.Sync();
        }
    }

    /// <param name="gradually">Whether the space is not needed immediately.</param>
    public void DeleteFiles(bool gradually = false)
    {
        const int MinPacedBytes = 16 << 20;
        foreach (var file in Files)
        {
            file.Delete(pacedBytes: gradually && file == Log && Size >= MinPacedBytes ? Size : 0);
        }
    }

    private int ConfirmedStart(IndexView index, int size, Offset offset, ref int entry)
    {
        for (; entry >= 0; entry--)
        {
            if (index.TryGetOffsetEntry(entry, out var relativeOffset, out var position) && position < size
                && BaseOffset + relativeOffset <= offset && Confirms(relativeOffset, position))
            {
                return position;
            }
        }

        return 0;
    }

    private long LoadMaxTimestamp()
    {
        if (!TimeIndex.View.TryGetTimeEntry(TimeIndex.Count - 1, out var timestamp, out var relativeOffset))
        {
            timestamp = RecordBatch.NoTimestamp;
        }

        SetMaxTimestamp(timestamp, BaseOffset + relativeOffset);
        return timestamp;
    }
}
