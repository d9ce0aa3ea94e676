using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorBroker.Records;

namespace ActorBroker.Backup;

/// <summary>Reads the committed records of one partition from a backup, one batch at a time.</summary>
/// <param name="startOffset">Records below this offset are skipped.</param>
internal sealed class SavedLog(BackupDirectory directory, SavedPartition saved, long startOffset)
{
    private const int MaxDecompressedBytes = 1024 * 1024 * 1024;

    /// <summary>The first offsets of the transactions that have no commit marker in the backup.</summary>
    private readonly HashSet<long> uncommitted = [];

    public SavedPartition Saved => saved;

    /// <summary>Gets the number of committed records. This and the following properties are set by verification.</summary>
    public long Records { get; private set; }

    public int MaxRecordBytes { get; private set; }

    public long OldestTimestamp { get; private set; } = long.MaxValue;

    private IEnumerable<SavedFile> Files => saved.Files.Where(file => file.To > startOffset);

    /// <summary>Checks all checksums, decodes all records and finds the outcome of each transaction.</summary>
    public static Task VerifyAsync(
        IReadOnlyList<SavedLog> logs, ITransferProgress progress, CancellationToken cancellation) => progress.RunAsync(
        ("Verifying", logs.SelectMany(static log => log.Files).Sum(static file => file.Bytes), "bytes"), logs,
        (log, token) =>
        {
            log.Verify(progress, token);
            return ValueTask.CompletedTask;
        },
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

    /// <summary>Returns the committed batches of a verified log. Each is valid until the next one is read.</summary>
    public IEnumerable<SavedBatch> Committed(CancellationToken cancellation) =>
        Read(cancellation).Where(batch => !batch.IsControl && !(batch.Transaction is { } first && uncommitted.Contains(first)));

    public void Visit(SavedBatch batch, Action<Record> visit)
    {
        if (!BatchEntry.TryRead(batch.Bytes.Span, out var entry, out _) || !TryVisit(entry, Math.Max(startOffset, batch.File.From), visit))
        {
            throw Damaged(batch.File, "has a batch that cannot be decoded");
        }
    }

    private void Verify(ITransferProgress progress, CancellationToken cancellation)
    {
        var pending = new Dictionary<long, long>();
        var count = 0L;
        Action<Record> measure = record =>
        {
            count++;
            MaxRecordBytes = Math.Max(MaxRecordBytes, record.SizeInBytes);
            OldestTimestamp = record.Timestamp < 0 ? OldestTimestamp : Math.Min(OldestTimestamp, record.Timestamp);
        };
        foreach (var batch in Read(cancellation))
        {
            count = 0;
            if (!batch.IsControl)
            {
                Visit(batch, measure);
            }

            if (batch.Transaction is not { } first)
            {
                Records += count;
            }
            else if (!batch.IsCommit)
            {
                pending[first] = pending.GetValueOrDefault(first) + count;
            }
            else if (pending.Remove(first, out var committed))
            {
                Records += committed;
            }

            progress.Advance(batch.Bytes.Length);
        }

        uncommitted.UnionWith(pending.Keys);
    }

    private IEnumerable<SavedBatch> Read(CancellationToken cancellation)
    {
        var open = new Dictionary<long, long>();
        var next = 0L;
        foreach (var file in Files)
        {
            if (file.From != next)
            {
                open.Clear(); // Their markers may be among the missing offsets.
            }

            next = file.To;
            foreach (var bytes in ReadFile(file))
            {
                cancellation.ThrowIfCancellationRequested();
                yield return Classify(new SavedBatch(file, bytes), open);
            }
        }
    }

    /// <param name="open">The first offset of each producer's open transaction.</param>
    private SavedBatch Classify(SavedBatch read, Dictionary<long, long> open)
    {
        if (read.Bytes.Span[RecordBatch.MagicAt] < RecordBatch.CurrentMagic)
        {
            return read;
        }

        if (!RecordBatchView.TryRead(read.Bytes.Span, out var batch, out _) || !batch.IsCrcValid)
        {
            throw Damaged(read.File, "has a batch that does not match its checksum");
        }

        if (batch.IsControl)
        {
            var isCommit = TransactionMarker.TryRead(batch, out var marker) && marker.Marker.IsCommit;
            return read with
            {
                IsControl = true, IsCommit = isCommit, Transaction = open.Remove(batch.ProducerId, out var first) ? first : null,
            };
        }

        if (batch.IsTransactional)
        {
            open.TryAdd(batch.ProducerId, batch.BaseOffset);
        }

        return read with { Codec = batch.Codec, Transaction = batch.IsTransactional ? open[batch.ProducerId] : null };
    }

    private IEnumerable<ReadOnlyMemory<byte>> ReadFile(SavedFile file)
    {
        directory.CheckSize(file);
        using var stream = new FileStream(directory.PathOf(file.Id), FileMode.Open, FileAccess.Read, FileShare.Read, 64 * 1024);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[4096];
        while (file.Bytes - stream.Position is > 0 and var remaining)
        {
            stream.ReadExactly(buffer, 0, (int)Math.Min(remaining, RecordBatch.LogOverhead));
            var size = RecordBatch.LogOverhead + (long)BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(RecordBatch.BatchLengthAt));
            if (size <= RecordBatch.MagicAt || size > Math.Min(remaining, Array.MaxLength))
            {
                throw Damaged(file, $"has an invalid batch length at byte {file.Bytes - remaining}");
            }

            Array.Resize(ref buffer, Math.Max(buffer.Length, (int)size));
            var bytes = buffer.AsMemory(0, (int)size);
            stream.ReadExactly(bytes.Span[RecordBatch.LogOverhead..]);
            hash.AppendData(bytes.Span);
            yield return bytes;
        }

        if (Convert.ToHexStringLower(hash.GetCurrentHash()) != file.Sha256)
        {
            throw Damaged(file, "does not match its checksum");
        }
    }

    private BackupException Damaged(SavedFile file, string reason) => BackupDirectory.Damaged(directory.PathOf(file.Id), reason);
}

/// <summary>A batch in a backup. <paramref name="Transaction"/> is the first offset of the transaction it belongs to or ends.</summary>
internal readonly record struct SavedBatch(
    SavedFile File, ReadOnlyMemory<byte> Bytes, CompressionCodec Codec = default, long? Transaction = null, bool IsControl = false,
    bool IsCommit = false);
