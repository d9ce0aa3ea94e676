using System.Runtime.CompilerServices;
using ActorBroker.Records;

namespace ActorBroker.Backup;

/// <summary>Reads one partition of a backup, one batch at a time. Each batch is valid until the next one is read.</summary>
/// <param name="startOffset">Records below this offset are skipped.</param>
internal sealed class SavedLog(IBackupReader backup, SavedPartition saved, long startOffset)
{
    private const int MaxDecompressedBytes = 1024 * 1024 * 1024;

    private bool isScanned;

    public SavedPartition Saved => saved;

    /// <summary>Gets the log start offset of the restored partition.</summary>
    public long StartOffset =>
        Math.Max(startOffset, Math.Min(saved.StartOffset, saved.Files is [var first, ..] ? first.From : long.MaxValue));

    /// <summary>Gets the end of the partition at the time of the backup. It is above the last file if that file is missing.</summary>
    public long EndOffset { get; init; } = saved.NextOffset();

    /// <summary>Gets or sets the offset up to which an interrupted restore has loaded the batches. Set it before reading.</summary>
    public long LoadedOffset { get; set; }

    /// <summary>Gets what the log contains. It is complete after a scan, or after all batches were read for loading.</summary>
    public LogTally Tally { get; private set; } = new(tracksAborted: false);

    public long Bytes => Files.Sum(static file => file.Bytes);

    private IEnumerable<SavedFile> Files => saved.Files.Where(file => file.To > startOffset);

    /// <summary>Checks all checksums, decodes all records and finds the outcome of each transaction.</summary>
    public static Task VerifyAsync(IReadOnlyList<SavedLog> logs, ITransferProgress progress, CancellationToken cancellation) =>
        ScanAsync(logs, decode: true, progress, cancellation);

    /// <param name="decode">Whether to decode the records, which <see cref="ReadCommittedAsync"/> requires.</param>
    public static Task ScanAsync(IReadOnlyList<SavedLog> logs, bool decode, ITransferProgress progress, CancellationToken cancellation) =>
        progress.RunAsync(
            ("Verifying", logs.Sum(static log => log.Bytes), "bytes"), logs, (log, token) => log.ScanAsync(decode, progress.Advance, token),
            cancellation);

    /// <summary>Visits the records of a batch from an offset on. Returns false if the batch cannot be decoded.</summary>
    public static bool TryVisit(BatchEntry entry, long from, Action<Record> visit)
    {
        if (BatchRecords.TryOpen(entry, MaxDecompressedBytes, out var records) != RecordsProblem.None)
        {
            return false;
        }

        using (records)
        {
            while (records.MoveNext())
            {
                if (records.Current.Offset >= from)
                {
                    visit(records.Current);
                }
            }

            return records.Problem == RecordsProblem.None;
        }
    }

    /// <summary>Returns the ranges of offsets between the start and the end that no file covers.</summary>
    public IEnumerable<(long From, long To)> Gaps() =>
        Files.Select(static file => file.To).Prepend(StartOffset).Zip(Files.Select(static file => file.From).Append(EndOffset))
            .Where(static gap => gap.First < gap.Second);

    public async ValueTask ScanAsync(bool decode, Action<long> advance, CancellationToken cancellation)
    {
        Tally = new(tracksAborted: decode);
        await foreach (var batch in ReadAsync(Files, advance, cancellation))
        {
            Count(batch, decode);
        }

        Tally.Complete();
        isScanned = true;
    }

    /// <summary>Returns the committed batches of a log that was scanned with decoding.</summary>
    public async IAsyncEnumerable<SavedBatch> ReadCommittedAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var batch in ReadAsync(Files, null, cancellation))
        {
            if (!batch.IsControl && Tally.IsCommitted(batch))
            {
                yield return batch;
            }
        }
    }

    /// <summary>
    /// Returns the batches from <see cref="LoadedOffset"/> on, including markers and aborted transactions. A log with gaps must
    /// have been scanned, so that transactions whose outcome is unknown can be left out.
    /// </summary>
    public async IAsyncEnumerable<SavedBatch> ReadUnloadedAsync(
        Action<long> advance, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var file in Files.Where(file => file.To <= LoadedOffset))
        {
            advance(file.Bytes);
            Tally.AddUnread(isScanned ? 0 : file.To - Math.Max(startOffset, file.From));
        }

        await foreach (var batch in ReadAsync(Files.Where(file => file.To > LoadedOffset), advance, cancellation))
        {
            if (!isScanned)
            {
                Count(batch, decode: false);
            }

            if (batch.NextOffset > Math.Max(startOffset, LoadedOffset) && !Tally.IsInDoubt(batch))
            {
                yield return batch;
            }
        }
    }

    /// <summary>Returns whether a batch of the target is a copy of a saved one. Only the batches before it are read.</summary>
    public async Task<bool> HasAsync(long baseOffset, uint crc, CancellationToken cancellation)
    {
        await foreach (var batch in ReadAsync(Files.Where(file => file.To > baseOffset), null, cancellation))
        {
            if (batch.NextOffset > baseOffset)
            {
                return batch.Records < 0 || (RecordBatchView.TryRead(batch.Bytes.Span, out var view, out _) && view.Crc == crc);
            }
        }

        return false;
    }

    public void Visit(SavedBatch batch, Action<Record> visit)
    {
        if (!BatchEntry.TryRead(batch.Bytes.Span, out var entry, out _) || !TryVisit(entry, Math.Max(startOffset, batch.File.From), visit))
        {
            throw Damaged(batch.File, "has a batch that cannot be decoded");
        }
    }

    private void Count(SavedBatch batch, bool decode)
    {
        if (decode && RecordBatchView.TryRead(batch.Bytes.Span, out var view, out _) && !view.IsCrcValid)
        {
            throw Damaged(batch.File, "has a batch that does not match its checksum");
        }

        var records = batch.IsControl || batch.NextOffset <= startOffset ? 0
            : decode || batch.Records < 0 || batch.BaseOffset < Math.Max(startOffset, batch.File.From) ? Decode(batch)
            : batch.Records;
        Tally.Add(batch, records, isLoaded: batch.NextOffset <= LoadedOffset);
    }

    private int Decode(SavedBatch batch)
    {
        var count = 0;
        Visit(batch, record =>
        {
            count++;
            Tally.Measure(record.SizeInBytes, record.Timestamp);
        });
        return count;
    }

    private async IAsyncEnumerable<SavedBatch> ReadAsync(
        IEnumerable<SavedFile> files, Action<long>? advance, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var open = new Dictionary<long, long>();
        var (fileEnd, batchEnd) = (-1L, 0L);
        foreach (var file in files)
        {
            var followsGap = fileEnd >= 0 && file.From != fileEnd;
            if (followsGap)
            {
                open.Clear(); // Their markers may be among the missing offsets.
            }

            fileEnd = file.To;
            await foreach (var block in backup.ReadAsync(file, cancellation))
            {
                for (var rest = block; !rest.IsEmpty; followsGap = false)
                {
                    // A batch's checksum does not cover its offset, and the file's checksum is known only at its end.
                    var batch = Classify(file, rest, open) with { FollowsGap = followsGap };
                    if (batch.BaseOffset < batchEnd || batch.NextOffset <= batch.BaseOffset || batch.BaseOffset >= file.To)
                    {
                        throw Damaged(file, $"has a batch with the unexpected offset {batch.BaseOffset}");
                    }

                    rest = rest[batch.Bytes.Length..];
                    batchEnd = batch.NextOffset;
                    yield return batch;
                }

                advance?.Invoke(block.Length);
            }
        }
    }

    /// <param name="open">The first offset of each producer's open transaction.</param>
    private SavedBatch Classify(SavedFile file, ReadOnlyMemory<byte> bytes, Dictionary<long, long> open)
    {
        if (!BatchEntry.TryRead(bytes.Span, out var entry, out _))
        {
            throw Damaged(file, "has a batch that cannot be read");
        }

        var read = new SavedBatch(file, bytes[..entry.SizeInBytes], entry.OffsetField, entry.LastOffset + 1);
        if (entry.Magic < RecordBatch.CurrentMagic)
        {
            return read;
        }

        if (!entry.TryGetBatch(out var batch, out _))
        {
            throw Damaged(file, "has a batch that cannot be read");
        }

        read = read with
        {
            Codec = batch.Codec, Records = batch.RecordCount, ProducerId = batch.ProducerId, Timestamp = batch.MaxTimestamp,
        };
        if (batch.IsControl)
        {
            var isCommit = TransactionMarker.TryRead(batch, out var marker) && marker.Marker.IsCommit;
            long? ended = open.Remove(batch.ProducerId, out var first) ? first : null;
            return read with { IsControl = true, IsCommit = isCommit, Transaction = ended };
        }

        if (batch.IsTransactional)
        {
            open.TryAdd(batch.ProducerId, batch.BaseOffset);
        }

        return batch.IsTransactional ? read with { Transaction = open[batch.ProducerId] } : read;
    }

    private BackupException Damaged(SavedFile file, string reason) => BackupDirectory.Damaged(backup.NameOf(file), reason);
}

/// <summary>A batch in a backup.</summary>
/// <param name="BaseOffset">For a compressed message set of an old format, its last offset.</param>
/// <param name="Records">The number of records; -1 if the header does not have it.</param>
/// <param name="Transaction">The first offset of the transaction that the batch belongs to or ends.</param>
/// <param name="FollowsGap">Whether the offsets before the batch are missing from the backup.</param>
internal readonly record struct SavedBatch(
    SavedFile File, ReadOnlyMemory<byte> Bytes, long BaseOffset, long NextOffset, int Records = -1, CompressionCodec Codec = default,
    long ProducerId = -1, long Timestamp = -1, long? Transaction = null, bool IsControl = false, bool IsCommit = false,
    bool FollowsGap = false);
