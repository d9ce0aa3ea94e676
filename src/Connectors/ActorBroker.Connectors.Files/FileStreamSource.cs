using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Files;

internal sealed class FileSourceOptions
{
    [Setting(FileSetting.Name, "The file to read. Without it, a standalone worker reads standard input.",
        Importance = SettingImportance.High)]
    public string? File { get; init; }

    [Setting("topic", "The topic for the lines.", Importance = SettingImportance.High)]
    public required string Topic { get; init; }

    [Setting("batch.size", "The maximum number of lines in a batch.", Min = 1, Importance = SettingImportance.Low)]
    public int BatchSize { get; init; } = 2000;

    [Setting("file.encoding", "The encoding of a file without a byte order mark, such as windows-1252.",
        Importance = SettingImportance.Low)]
    public string EncodingName { get; init; } = "UTF-8";

    [Setting("file.fingerprint", "Whether offsets have a checksum that identifies the file. If unset, they do, and the API omits it.",
        Importance = SettingImportance.Low)]
    public bool? StoresFingerprint { get; init; }
}

/// <summary>Follows a file by its name, and produces a record for each line.</summary>
[Plugin("org.apache.kafka.connect.file.FileStreamSourceConnector")]
internal sealed class FileStreamSource : SourceConnector<FileSourceOptions>
{
    private const string FileKey = "filename";
    private const string PositionKey = "position";
    private const string FingerprintKey = "fingerprint";
    private const string PrivateFingerprintKey = PositionMember.PrivatePrefix + FingerprintKey;

    // An offset at the start of a file has no fingerprint, so it names the end of the file before.
    private const string PreviousFingerprintKey = PositionMember.PrivatePrefix + "previous.fingerprint";
    private const string PreviousPositionKey = PositionMember.PrivatePrefix + "previous.position";
    private const int RecordOverheadChars = 64;
    private const int UnfinishedPolls = 5;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private Encoding encoding = Encoding.UTF8;
    private IReadOnlyDictionary<string, object?>? offset;
    private List<ConnectRecord> records = [];
    private long batchChars;
    private bool hasWarned;
    private int unfinishedPolls;

    public override bool SupportsExactlyOnce => FileName.Length > 0;

    private string FileName => Options.File ?? "";

    private Dictionary<string, object?> Partition => field ??= new() { [FileKey] = FileName };

    private long? Fingerprint => (offset?.GetValueOrDefault(FingerprintKey) ?? offset?.GetValueOrDefault(PrivateFingerprintKey)) as long?;

    /// <summary>Gets the limit of a line and of a batch, whose strings take twice as much again.</summary>
    private long MaxBytes => Context.BufferLimitBytes / 4;

    public override Task ValidateAsync(CancellationToken cancellationToken)
    {
        FileSetting.RequireUnlessStandalone(Context, Options.File);
        return Task.CompletedTask;
    }

    public override IAsyncEnumerable<SourceBatch> ReadAsync(SourceTaskContext task, CancellationToken cancellationToken)
    {
        FileSetting.RequireUnlessStandalone(Context, Options.File);
        return FileName.Length > 0 ? FollowAsync(task, cancellationToken) : ReadStreamAsync(Console.OpenStandardInput(), cancellationToken);
    }

    public override Task<bool> AlterOffsetsAsync(IReadOnlyList<SourcePosition> positions, CancellationToken cancellationToken)
    {
        foreach (var position in positions.Where(static position => position.Offset is not null))
        {
            if (FileName.Length == 0 || position.Partition.Count != 1 || position.Partition.GetValueOrDefault(FileKey) is not string)
            {
                throw new ArgumentException(
                    FileName.Length == 0 ? "Standard input has no offsets." : $"The partition must have only the key '{FileKey}'.");
            }

            PositionOf(position.Offset!);
        }

        return Task.FromResult(true);
    }

    protected override void Configure()
    {
        FileSetting.Check(Context, Options.File);
        if (Options.Topic.Length == 0 || Options.Topic.Contains(','))
        {
            throw new PluginSettingsException("topic", "Set topic to exactly one topic.");
        }

        try
        {
            encoding = CodePagesEncodingProvider.Instance.GetEncoding(Options.EncodingName) ?? Encoding.GetEncoding(Options.EncodingName);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw new PluginSettingsException("file.encoding", "Unknown file.encoding. Use a name such as UTF-16LE or windows-1252.");
        }
    }

    private static long PositionOf(IReadOnlyDictionary<string, object?> offset) =>
        offset.GetValueOrDefault(PositionKey) is long position and >= 0
            ? position
            : throw new ArgumentException($"The offset needs the key '{PositionKey}', with a non-negative integer.");

    private async IAsyncEnumerable<SourceBatch> FollowAsync(SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellation)
    {
        offset = await task.GetOffsetAsync(Partition, cancellation);
        for (var isFirst = true; ; isFirst = false)
        {
            using var file = TryOpen();
            if (file is not null)
            {
                var batches = file.CanSeek ? TailAsync(new(file.SafeFileHandle), task, cancellation) : ReadStreamAsync(file, cancellation);
                await foreach (var batch in batches)
                {
                    yield return batch;
                }
            }
            else if (isFirst)
            {
                FileTrace.Missing(Context.Logger, FileName);
            }

            await Task.Delay(PollInterval, Context.Time, cancellation);
        }
    }

    /// <summary>Reads one file until it must be opened again.</summary>
    private async IAsyncEnumerable<SourceBatch> TailAsync(
        TailedFile file, SourceTaskContext task, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var detected = FileLineBuffer.Detect(file.ReadHead(), encoding);
        if (detected is null && (offset is null || PositionOf(offset) == 0))
        {
            yield break;
        }

        var lines = new FileLineBuffer(detected ?? encoding);
        var start = FindStart(file, lines);
        if (start > 0 && Fingerprint is null && Options.StoresFingerprint != false)
        {
            yield return TakeBatch(MoveTo(file, start.Value));
        }

        if (offset?.GetValueOrDefault(PreviousPositionKey) is long end && offset[PreviousFingerprintKey] is long previous
            && FindRotated(end, previous) is [_, _, ..])
        {
            offset = new Dictionary<string, object?> { [PositionKey] = end, [FingerprintKey] = previous };
            start = null;
        }

        file.Seek(lines.Position = start ?? 0);
        while (start is not null && file.Read(lines.GetMemory(MaxBytes).Span) is { } count)
        {
            cancellation.ThrowIfCancellationRequested();
            lines.Advance(count);
            while (Collect(lines, isFinal: false) || ((count == 0 || lines.IsFull) && records.Count > 0))
            {
                yield return TakeBatch(MoveTo(file, lines.Position));
            }

            WarnOnceIfUnfinished(lines, isIdle: count == 0);
            if (count == 0)
            {
                using var named = TryOpen();
                if (named is { CanSeek: true } && file.IsSucceededBy(named.SafeFileHandle))
                {
                    break;
                }

                await Task.Delay(PollInterval, Context.Time, cancellation);
            }
        }

        FileTrace.Replaced(Context.Logger, FileName);
        if (records.Count > 0)
        {
            yield return TakeBatch(MoveTo(file, lines.Position));
        }

        var position = offset is null ? 0 : PositionOf(offset);
        var rotated = position > 0 && Fingerprint is { } fingerprint ? FindRotated(position, fingerprint) : [];
        foreach (var batch in rotated.SelectMany((path, index) => ReadRotated(path, index == 0 ? position : 0, task)))
        {
            cancellation.ThrowIfCancellationRequested();
            yield return batch;
        }

        if (rotated is [])
        {
            Collect(lines, isFinal: true);
        }

        if (rotated is [] && start is null)
        {
            task.SetProblem(FileName, "It was replaced while the task was stopped, and no uncompressed rotated file continues at byte "
                + $"{position}. Any later lines of the old file are missing. Restart the task to clear this notice.");
        }

        yield return TakeBatch(MoveTo(file, 0));
    }

    private List<string> FindRotated(long position, long fingerprint) =>
        RotatedFiles.FindFrom(Context.ResolvePath(FileSetting.Name, FileName), path =>
        {
            using var stream = TryOpen(path);
            var file = stream is null ? null : new TailedFile(stream.SafeFileHandle);
            file?.ReadHead();
            return file?.Length >= position && file.FingerprintAt(position) == fingerprint;
        });

    /// <summary>Reads the rest of a rotated file. Its offsets have its fingerprint, by which a restarted task finds it again.</summary>
    private IEnumerable<SourceBatch> ReadRotated(string path, long position, SourceTaskContext task)
    {
        using var stream = TryOpen(path);
        if (stream is null)
        {
            task.SetProblem(FileName, $"The rotated file {Path.GetFileName(path)} could not be opened, so its lines are missing.");
            yield break;
        }

        var file = new TailedFile(stream.SafeFileHandle);
        var lines = new FileLineBuffer(FileLineBuffer.Detect(file.ReadHead(), encoding) ?? encoding) { Position = position };
        file.Seek(position);
        for (var count = -1; count != 0;)
        {
            count = file.Read(lines.GetMemory(MaxBytes).Span) ?? 0;
            lines.Advance(count);
            while (Collect(lines, isFinal: count == 0) || records.Count > 0)
            {
                yield return TakeBatch(MoveTo(file, lines.Position));
            }
        }
    }

    /// <summary>Reads standard input or a pipe, which have no positions.</summary>
    private async IAsyncEnumerable<SourceBatch> ReadStreamAsync(Stream input, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var lines = new FileLineBuffer(encoding);
        for (var count = -1; count != 0;)
        {
            // These reads block, and cannot be cancelled.
            var space = lines.GetMemory(MaxBytes);
            count = await Task.Factory
                .StartNew(() => input.Read(space.Span), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(cancellation);
            lines.Advance(count);
            while (Collect(lines, isFinal: count == 0) || records.Count > 0)
            {
                yield return TakeBatch();
            }
        }
    }

    /// <summary>Many editors save no final line feed, and the last record would be missing without an explanation.</summary>
    private void WarnOnceIfUnfinished(FileLineBuffer lines, bool isIdle)
    {
        if (unfinishedPolls < UnfinishedPolls)
        {
            unfinishedPolls = isIdle && !lines.IsEmpty ? unfinishedPolls + 1 : 0;
            if (unfinishedPolls == UnfinishedPolls)
            {
                FileTrace.Unfinished(Context.Logger, FileName, lines.Position);
            }
        }
    }

    /// <summary>Returns where to resume, or null if the offset belongs to another file.</summary>
    private long? FindStart(TailedFile file, FileLineBuffer lines)
    {
        var position = offset is null ? 0 : PositionOf(offset);
        if (position > file.Length || (Fingerprint is { } stored && stored != file.FingerprintAt(position)))
        {
            return null;
        }

        var start = file.FindLineStart(position, lines);
        if (start < position)
        {
            // Java counts characters, which explains a position inside a line only after text that is not ASCII.
            if (file.IsAsciiBefore(position))
            {
                return null;
            }

            FileTrace.Rewound(Context.Logger, position, FileName, start);
        }

        return start;
    }

    /// <summary>Adds the buffered lines to the batch, and returns whether it is full.</summary>
    private bool Collect(FileLineBuffer lines, bool isFinal)
    {
        var (options, maxChars, now) = (Options, MaxBytes, Context.Time.GetUtcNow().ToUnixTimeMilliseconds());
        while (lines.ReadLine(isFinal) is { } line)
        {
            if (!hasWarned && line.AsSpan().ContainsAny('\uFFFD', '\0'))
            {
                hasWarned = true;
                FileTrace.InvalidText(Context.Logger, options.File ?? "Standard input", lines.Encoding.WebName, lines.Position);
            }

            records.Add(new ConnectRecord { Topic = options.Topic, Value = line, Timestamp = now });
            batchChars += line.Length + RecordOverheadChars;
            if (records.Count >= options.BatchSize || batchChars >= maxChars)
            {
                return true;
            }
        }

        return false;
    }

    private SourcePosition MoveTo(TailedFile file, long position)
    {
        var next = new Dictionary<string, object?> { [PositionKey] = position };
        if (Options.StoresFingerprint != false)
        {
            next[Options.StoresFingerprint is null ? PrivateFingerprintKey : FingerprintKey] = file.FingerprintAt(position);
        }

        if (position == 0 && Fingerprint is { } previous && PositionOf(offset!) is > 0 and var end)
        {
            next[PreviousFingerprintKey] = previous;
            next[PreviousPositionKey] = end;
        }

        return new SourcePosition(Partition, offset = next);
    }

    private SourceBatch TakeBatch(params IReadOnlyList<SourcePosition> positions)
    {
        var batch = new SourceBatch(records, positions);
        (records, batchChars) = (new List<ConnectRecord>(records.Count), 0);
        return batch;
    }

    private FileStream? TryOpen(string? rotated = null)
    {
        var path = Context.ResolvePath(FileSetting.Name, rotated ?? FileName);
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileSetting.Sharing, bufferSize: 0);
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException
            || (rotated is not null && error is UnauthorizedAccessException))
        {
            return null;
        }
    }
}
