using ActorBroker.Connect;
using ActorBroker.Connectors.Storage.Formats;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>The open files of one Kafka partition. They are committed together, so that they cover one range of offsets.</summary>
internal sealed class PartitionFileWriter(FileLayout layout, IStagingStore store, FileCommitter committer) : IDisposable
{
    // S3 allows 10,000 parts.
    private const int MaxParts = 9_000;

    private readonly Dictionary<(string Topic, string Directory), OutputFile[]> directories = [];
    private readonly List<(OutputFormat Format, ConnectData Data)> pieces = [];
    private readonly StorageSinkOptions options = layout.Options;
    private ConnectSchema? schema;
    private int records;
    private long firstOffset;
    private long nextOffset;
    private long skipBelow;
    private LogPosition? resumedAt;
    private long resetBelow;
    private long? truncatedAt;
    private long startTime;
    private long previousTime = long.MinValue;
    private long deadline;
    private bool committing;

    public FileCommitter Committer => committer;

    public bool IsRecovered { get; private set; }

    public long MemoryBytes { get; private set; }

    private IEnumerable<OutputFile> Files => directories.Values.SelectMany(static files => files);

    private IEnumerable<StagedFile> Uploads => Files.Select(static file => file.Staged).OfType<StagedFile>();

    public void ResumeAt(LogPosition position)
    {
        nextOffset = skipBelow = position.Offset;
        resetBelow = Math.Min(committer.FirstCheckpoint, position.Offset);
        resumedAt = position;
        IsRecovered = true;
    }

    /// <summary>Prepares for a second delivery of the current batch.</summary>
    public void ExpectRedelivery() => skipBelow = truncatedAt ?? nextOffset;

    /// <summary>Returns whether the worker may commit an offset, which is past filtered and skipped records.</summary>
    public bool CanCommit(long offset) => IsRecovered && records == 0 && offset >= nextOffset;

    public bool IsDue(long now) => records > 0 && (committing || records >= options.FlushSize || now >= deadline);

    /// <returns>False if the partition is suspended at this record.</returns>
    public async ValueTask<bool> WriteAsync(SinkRecord record, long now, SinkTaskContext task, CancellationToken cancellationToken)
    {
        // A first record below the committed offset shows that the log ended before that offset, so later offsets are reused.
        if (record.Offset < skipBelow && record.Offset >= resetBelow && resumedAt?.Covers(record.Offset, record.LeaderEpoch) != false)
        {
            return true;
        }

        if (record.Offset < nextOffset)
        {
            // The log was truncated or recreated.
            truncatedAt = record.Offset;
            await committer.RefreshTopicAsync(cancellationToken);
            await (records > 0 ? CommitAsync(cancellationToken) : committer.ConcludeAsync(record.Offset, cancellationToken));
        }

        OutputFile[] files = [];
        try
        {
            files = IsIgnored(record.Record) ? [] : await AppendAsync(record, now, cancellationToken);
        }
        catch (ConnectDataException error)
        {
            if (!await TrySkipAsync(task, record, error, cancellationToken))
            {
                return false;
            }
        }

        resumedAt = null;
        (nextOffset, skipBelow, resetBelow, truncatedAt) = (record.Offset + 1, 0, 0, null);
        foreach (var file in files)
        {
            if (file.HasPart(layout.PartBytes))
            {
                await UploadPartsAsync(file, layout.PartBytes, cancellationToken);
            }
        }

        if (IsDue(now))
        {
            await CommitAsync(cancellationToken);
        }

        return true;
    }

    /// <summary>Frees memory without closing a file, if one has buffered enough for a row group or a part.</summary>
    public async Task<bool> TryFreeMemoryAsync(CancellationToken cancellationToken)
    {
        if (await Files.MaxBy(static file => file.Encoder.WorkingBytes)!.Encoder.TryCompactAsync())
        {
            MemoryBytes = MemoryOf([.. Files]);
            return true;
        }

        if (Files.Where(static file => file.HasPart(FileLayout.MinPartBytes)).MaxBy(static file => file.PendingBytes) is not { } largest)
        {
            return false;
        }

        await UploadPartsAsync(largest, FileLayout.MinPartBytes, cancellationToken);
        return true;
    }

    /// <summary>Closes and publishes all files. After a failure, it must be repeated before the next record.</summary>
    public async Task CommitAsync(CancellationToken cancellationToken)
    {
        committing = true;
        await FileCommitter.ForEachAsync(Files, (file, token) => file.StageAsync(store, token), cancellationToken);

        // After a truncation, the files' own offsets would make the next owner skip the records that have replaced them.
        var next = truncatedAt ?? nextOffset;
        await committer.CommitAsync(Math.Min(firstOffset, next), next, [.. Uploads], cancellationToken);
        Dispose();
        directories.Clear();
        (records, committing, MemoryBytes) = (0, false, 0);
    }

    /// <summary>Deletes the uploaded parts, unless a commit may list them for the next owner.</summary>
    public Task AbandonAsync(CancellationToken cancellationToken) =>
        committer.DiscardAsync(committing ? [] : Uploads, cancellationToken);

    public void Dispose()
    {
        foreach (var file in Files)
        {
            file.Encoder.Dispose();
        }
    }

    private static async Task<bool> TrySkipAsync(SinkTaskContext task, SinkRecord record, Exception cause, CancellationToken token)
    {
        try
        {
            await task.ReportAsync(record, cause, token);
            return true;
        }
        catch (Exception error) when (error is not (RetriableConnectException or OperationCanceledException))
        {
            if (!task.TrySuspend(record, error))
            {
                throw;
            }

            return false;
        }
    }

    private bool IsIgnored(ConnectRecord record) => record.Value.Value is null && options.Tombstones switch
    {
        StoredTombstones.Write => false,
        StoredTombstones.Ignore when !layout.ReportsIgnoredTombstones => true,
        _ => throw new ConnectDataException("The record is a tombstone. To skip tombstones, set behavior.on.null.values=ignore."),
    };

    private async ValueTask<OutputFile[]> AppendAsync(SinkRecord record, long now, CancellationToken cancellationToken)
    {
        var time = layout.Partitioner.TimeOf(record.Record, now);
        var value = FileSchemaProjector.Project(record.Record.Value, schema, options.SchemaPolicy);
        var directory = value.Value is null ? layout.TombstoneDirectory : layout.Partitioner.DirectoryOf(record, time);
        layout.Split(record.Record, value, pieces);
        var open = directories.GetValueOrDefault((record.Record.Topic, directory));
        var rotates = records > 0 && MustRotate(open, time);
        var files = rotates || open is null ? Create(record, directory) : open;
        var before = files == open ? MemoryOf(files) : 0;
        for (var i = 0; i < files.Length; i++)
        {
            files[i].Encoder.Prepare(pieces[i].Data);
        }

        if (rotates)
        {
            await CommitAsync(cancellationToken);
        }

        foreach (var file in files)
        {
            await file.Encoder.AppendAsync();
            file.LastOffset = record.Offset;
        }

        if (files != open)
        {
            directories[(record.Record.Topic, directory)] = files;
        }

        if (records++ == 0)
        {
            StartRange(record.Offset, time, now);
        }

        MemoryBytes += MemoryOf(files) - before;
        (schema, previousTime) = (value.Value is null ? schema : value.Schema, time);
        pieces.Clear();
        return files;
    }

    private static long MemoryOf(OutputFile[] files)
    {
        var bytes = 0L;
        foreach (var file in files)
        {
            bytes += file.MemoryBytes;
        }

        return bytes;
    }

    private bool MustRotate(OutputFile[]? open, long time)
    {
        var differs = open is null ? directories.Count == options.MaxOpenDirectories : open.Length != pieces.Count;
        for (var i = 0; !differs && i < open?.Length; i++)
        {
            differs = open[i].Schema != pieces[i].Data.Schema;
        }

        return differs || (options.RotateIntervalMs > 0 && time - startTime >= options.RotateIntervalMs);
    }

    private OutputFile[] Create(SinkRecord record, string directory)
    {
        var path = StoragePath.Join(layout.Root, StoragePath.Escape(record.Record.Topic), directory);
        pieces.ForEach(piece => StoragePath.CheckLength(layout.PathOf(path, record.Origin, record.Offset, long.MaxValue, piece.Format)));
        return [.. pieces.Select(piece => new OutputFile(layout, path, record.Origin, record.Offset, piece.Format, piece.Data.Schema))];
    }

    private void StartRange(long offset, long time, long now)
    {
        // Counting from a late record would close its file at the very next record.
        (firstOffset, startTime) = (offset, Math.Max(time, previousTime));
        deadline = Math.Min(
            options.RotateIntervalMs > 0 ? long.CreateSaturating((Int128)now + options.RotateIntervalMs) : long.MaxValue,
            options.RotateScheduleMs > 0 ? layout.Partitioner.NextScheduled(now, options.RotateScheduleMs) : long.MaxValue);
    }

    private async Task UploadPartsAsync(OutputFile file, int preferredBytes, CancellationToken cancellationToken)
    {
        await file.UploadPartsAsync(store, preferredBytes, cancellationToken);
        MemoryBytes = MemoryOf([.. Files]);
        deadline = file.Staged!.Parts.Length >= MaxParts ? long.MinValue : deadline;
    }
}
