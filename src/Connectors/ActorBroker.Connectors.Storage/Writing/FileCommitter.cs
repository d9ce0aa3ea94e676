using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Connect;
using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>
/// Publishes a partition's staged files exactly once. It lists them in the metadata of the committed offset, publishes
/// them, and then advances the offset. The group rejects the first step from a replaced task, and the next owner
/// finishes whatever is listed. See docs/formats/sink-commits.md.
/// </summary>
internal sealed class FileCommitter(SinkPartition partition, FileLayout layout, IStagingStore store, SinkTaskContext task, ILogger logger)
{
    private const int MaxConcurrentRequests = 8;

    private const string InlinePrefix = "files:";
    private const string ManifestPrefix = "manifest:";
    private const string TopicPrefix = "topic:";

    // Brokers allow 4,096 characters by default.
    private const int MaxInlineLength = 4000;

    private const int MaxStarts = 64;

    private static readonly JsonSerializerOptions Json = JsonSerializerOptions.Web;

    private List<StagedFile> abandoned = [];

    /// <summary>The first offsets of the latest ranges. If a range can have several directories, file names do not reveal them.</summary>
    private long[] starts = [];
    private Intent? intent;
    private string? manifest;
    private string? topicId;
    private bool published;

    /// <summary>Gets whether the recovery has moved the consumer back, so that the current batch must not be written.</summary>
    public bool HasRewound { get; private set; }

    /// <summary>Gets the committed offset from before the recovery, at which the consumer starts unless the log ends below it.</summary>
    public long FirstCheckpoint { get; private set; } = long.MaxValue;

    /// <summary>Gets the leader epoch of that checkpoint, which also covers the files that it lists; -1 if it has none.</summary>
    public int Epoch { get; private set; } = LogPosition.NoEpoch;

    /// <summary>Returns the metadata of an offset below which all records are stored.</summary>
    public string Describe(long offset) => topicId is null ? "" : Describe(topicId, offset);

    /// <summary>Finishes the previous owner's commit, and returns the first offset that is not stored.</summary>
    public async Task<long> RecoverAsync(string? currentTopicId, PublishedFiles files, CancellationToken cancellationToken)
    {
        var (offset, metadata) = await task.GetCheckpointAsync(partition, cancellationToken) ?? new(0, "");
        Epoch = FirstCheckpoint == long.MaxValue ? task.GetCheckpointEpoch(partition) : Epoch;
        FirstCheckpoint = Math.Min(FirstCheckpoint, offset);
        Reset();
        (topicId, HasRewound, starts) = (currentTopicId, false, []);
        var (writtenFor, writtenAt) = (topicId, offset);
        if (metadata.StartsWith(InlinePrefix, StringComparison.Ordinal))
        {
            this.intent = JsonSerializer.Deserialize<Intent>(metadata[InlinePrefix.Length..], Json);
        }
        else if (metadata.StartsWith(ManifestPrefix, StringComparison.Ordinal))
        {
            manifest = Guid.Parse(metadata[ManifestPrefix.Length..]).ToString("N");
            try
            {
                this.intent = JsonSerializer.Deserialize<Intent>(await store.ReadManifestAsync(manifest, cancellationToken), Json);
            }
            catch (FileNotFoundException) when (topicId is not null)
            {
                // The cluster from which this offset was copied has finished the commit. A link may have lowered the offset.
                (writtenFor, writtenAt) = ("unknown", long.MaxValue);
            }
        }
        else if (metadata.StartsWith(TopicPrefix, StringComparison.Ordinal) && metadata[TopicPrefix.Length..].Split('@') is [var id, var at]
            && ParseOffsets(at) is [var described, .. var earlier])
        {
            (writtenFor, writtenAt, starts) = (id, described, earlier);
        }

        starts = this.intent?.Starts ?? starts;
        (writtenFor, writtenAt) = (this.intent?.Topic ?? writtenFor, this.intent?.First ?? writtenAt);
        if (topicId is not null && writtenFor != topicId)
        {
            offset = await SupersedeAsync(files, writtenFor!, offset, isInsideFile: offset < writtenAt, cancellationToken);
        }
        else if (this.intent is { } intent)
        {
            var stored = await PublishAsync(intent, cancellationToken);
            offset = stored ? intent.Next : offset;
            await ConcludeAsync(offset, cancellationToken);
            StorageSinkTrace.Recovered(logger, partition, stored ? intent.Files.Length : 0, offset);
        }

        abandoned = await store.ListStagedAsync(partition, cancellationToken);
        return offset;
    }

    /// <summary>Call it when offsets repeat. With the id of a deleted topic, the next owner would take the offset for a copy.</summary>
    public async Task RefreshTopicAsync(CancellationToken cancellationToken)
    {
        topicId = await task.GetTopicIdAsync(partition.Topic, cancellationToken);
        if (topicId is not null)
        {
            await store.RegisterLogAsync(partition.Topic, $"{topicId}-reused", cancellationToken);
        }
    }

    /// <summary>After a retriable failure, call it again with the same arguments.</summary>
    public async Task CommitAsync(long first, long next, StagedFile[] files, CancellationToken cancellationToken)
    {
        if (intent is null)
        {
            starts = topicId is null || !layout.Partitioner.HasSeveralDirectories
                ? []
                : [first, .. starts.Where(start => start < first).Take(MaxStarts - 1)];
            var planned = new Intent(next, files, topicId, topicId is null ? null : first, starts is [] ? null : starts);
            intent = await RecordAsync(first, planned, cancellationToken);
        }

        published = published || await PublishAsync(intent, cancellationToken);
        if (!published)
        {
            throw new IOException($"The uploads of {partition} were deleted before they were published. A restart writes them again.");
        }

        await ConcludeAsync(next, cancellationToken);

        // The commit proves that this task owned the partition when it listed these, so they are not a successor's.
        // Those in other directories may belong to a connector whose topics.dir is inside this one's.
        var directories = files.Select(file => layout.TopicDirectoryOf(file.Path)).ToHashSet();
        var isOwn = abandoned.ToLookup(file => file.Path == "" || directories.Contains(layout.TopicDirectoryOf(file.Path)));
        await DiscardAsync(isOwn[true], cancellationToken);
        abandoned = [.. isOwn[false]];
    }

    public Task DiscardAsync(IEnumerable<StagedFile> files, CancellationToken cancellationToken) =>
        CleanUpAsync(ForEachAsync(files, async (file, token) => await store.DiscardAsync(file, token), cancellationToken));

    public static Task ForEachAsync<T>(
        IEnumerable<T> items, Func<T, CancellationToken, ValueTask> call, CancellationToken cancellationToken) =>
        // A failure must not cancel the other requests, since an interrupted append cannot be repeated.
        Parallel.ForEachAsync(
            items,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRequests, CancellationToken = cancellationToken },
            (item, _) => call(item, cancellationToken));

    private static long[]? ParseOffsets(string text)
    {
        var offsets = text.Split(',').Select(static one => long.TryParse(one, CultureInfo.InvariantCulture, out var offset) ? offset : -1);
        return offsets.Contains(-1) ? null : [.. offsets];
    }

    private string Describe(string id, long offset) =>
        $"{TopicPrefix}{id}@{string.Join(',', starts.Where(start => start < offset).Prepend(offset))}";

    /// <summary>
    /// Moves away the files that another cluster wrote after this offset was copied. Their offsets may be reused for other
    /// records, and they may be the only copy of their own.
    /// </summary>
    /// <param name="isInsideFile">Whether the offset was lowered to the end of the copied log.</param>
    private async Task<long> SupersedeAsync(
        PublishedFiles all, string writtenFor, long offset, bool isInsideFile, CancellationToken cancellationToken)
    {
        var files = await all.OfAsync(partition, cancellationToken);
        var start = starts.Max(one => one <= offset ? one : default(long?));
        if (isInsideFile && start is null && layout.Partitioner.HasSeveralDirectories && files.Exists(file => file.First < offset))
        {
            StorageSinkTrace.UnknownRange(logger, partition, offset);
        }

        if (isInsideFile && (start ?? files.Max(file => file.First <= offset ? file.First : default(long?))) is { } first && first < offset)
        {
            (offset, HasRewound) = (first, true);
            task.Seek(partition, offset);
        }

        // This fences a replaced task, and lets a successor continue the move.
        await task.CommitAsync(partition, new(offset, Describe(writtenFor, offset)), cancellationToken);
        var (later, directory) = (files.FindAll(file => file.First >= offset), all.SupersededDirectory(topicId!));
        foreach (var (_, path) in later)
        {
            await task.ConfirmLeaseAsync(cancellationToken);
            await store.MoveAsync(path, StoragePath.Join(directory, path[layout.Root.Length..]), cancellationToken);
        }

        if (later.Count > 0)
        {
            StorageSinkTrace.Superseded(logger, partition, later.Count, offset, directory);
        }

        await ConcludeAsync(offset, cancellationToken);
        return offset;
    }

    private async Task<Intent> RecordAsync(long first, Intent intent, CancellationToken cancellationToken)
    {
        var json = JsonSerializer.Serialize(intent, Json);
        if (json.Length > MaxInlineLength && manifest is null)
        {
            var name = Guid.NewGuid().ToString("N");
            await store.WriteManifestAsync(name, Encoding.UTF8.GetBytes(json), cancellationToken);
            manifest = name;
        }

        var metadata = manifest is null ? InlinePrefix + json : ManifestPrefix + manifest;
        await task.CommitAsync(partition, new(first, metadata), cancellationToken);
        return intent;
    }

    /// <returns>False if all files are gone, in which case their records can be written again.</returns>
    private async Task<bool> PublishAsync(Intent intent, CancellationToken cancellationToken)
    {
        var lost = 0;
        await ForEachAsync(intent.Files, async (file, token) =>
        {
            if (!await store.PublishAsync(file, token))
            {
                Interlocked.Increment(ref lost);
            }
        }, cancellationToken);
        return lost == 0 || lost == intent.Files.Length
            ? lost == 0
            : throw new IOException(
                $"{lost} of the {intent.Files.Length} files in the last commit of {partition} have been deleted. Delete the others, "
                + $"which start at the committed offset or later, to write all again. To skip them, set the offset to {intent.Next}.");
    }

    /// <summary>Commits an offset below which all records are stored.</summary>
    public async Task ConcludeAsync(long next, CancellationToken cancellationToken)
    {
        await task.CommitAsync(partition, new(next, Describe(next)), cancellationToken);
        if (manifest is not null)
        {
            await CleanUpAsync(store.DeleteManifestAsync(manifest, cancellationToken));
        }

        Reset();
    }

    private void Reset() => (intent, manifest, published) = (null, null, false);

    private async Task CleanUpAsync(Task deletion)
    {
        try
        {
            await deletion;
        }
        catch (Exception error) when (error is IOException or RetriableConnectException)
        {
            StorageSinkTrace.CleanUpFailed(logger, partition, error.Message);
        }
    }

    private sealed record Intent(
        long Next,
        StagedFile[] Files,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Topic = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long? First = null,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] long[]? Starts = null);
}
