using System.Buffers.Binary;
using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>The offsets that a changelog partition currently has, including those of open transactions.</summary>
internal sealed record ChangelogRange(Guid TopicId, long Start, long End);

/// <summary>
/// A task's local state, which outlives changes of its role and thread. Only its current owner calls the methods; any
/// thread may read the properties.
/// </summary>
/// <param name="directory">The task's directory; null for in-memory stores.</param>
internal sealed class LocalTask(StreamTaskId id, SubtopologyDefinition subtopology, StreamsOptions options, string? directory)
{
    /// <summary>State that is rebuilt more often than this in quick succession has a cause that rebuilding does not fix.</summary>
    private const int MaxRebuilds = 3;
    private const long RebuildWindowMs = 600_000;

    private volatile ITaskState? state;
    private volatile StreamTaskStatus? status;
    private long offsetSum;
    private long rebuiltAtMs;
    private int rebuilds;

    public StreamTaskId Id => id;

    public SubtopologyDefinition Subtopology => subtopology;

    /// <summary>Gets the changelog partitions by store name.</summary>
    public Dictionary<string, TopicPartition> Changelogs { get; } = subtopology.Stores.Where(static store => store.Logging)
        .ToDictionary(static store => store.Name,
            store => new TopicPartition(store.Changelog.Resolve(options.ApplicationId), id.Partition));

    /// <summary>Gets the stores; null while they are closed.</summary>
    public ITaskState? State => state;

    /// <summary>Gets or sets the progress; null while the task is not assigned.</summary>
    public StreamTaskStatus? Status { get => status; set => status = value; }

    /// <summary>Gets the sum of the committed changelog offsets, by which the broker compares copies of the state.</summary>
    public long OffsetSum => Volatile.Read(ref offsetSum);

    public ITaskState Open()
    {
        while (state is null)
        {
            try
            {
                state = TaskStores.Open(subtopology.Stores, options.Stores, directory ?? $"{id}", options.CacheBytes);
                UpdateOffsetSum();
            }
            catch (CorruptStateException error)
            {
                Rebuild(error.Message);
            }
        }

        return state;
    }

    /// <summary>Returns the offsets at which restoration starts. Discards state that the changelogs cannot continue.</summary>
    public Dictionary<string, long> Align(Dictionary<string, ChangelogRange> ranges)
    {
        foreach (var (name, range) in ranges)
        {
            if (Open().OffsetOf(TopicIdName(name)) is { } known && known != Fingerprint(range.TopicId))
            {
                Rebuild($"The topic of '{name}' was recreated.");
            }
            else if (Open().OffsetOf(name) is { } offset && (offset < range.Start || offset > range.End))
            {
                Rebuild($"'{name}' is at offset {offset}, but its topic has the offsets {range.Start} to {range.End}.");
            }
        }

        var starts = ranges.ToDictionary(static range => range.Key, range => Open().OffsetOf(range.Key) ?? range.Value.Start);
        var ids = ranges.Select(static range => KeyValuePair.Create(TopicIdName(range.Key), Fingerprint(range.Value.TopicId)));
        Open().Commit(starts.Concat(ids).ToDictionary());
        UpdateOffsetSum();
        return starts;
    }

    public void UpdateOffsetSum() => Volatile.Write(ref offsetSum, Changelogs.Keys.Sum(store => state?.OffsetOf(store) ?? 0));

    /// <summary>Deletes the state, so that it is restored from the start of the changelogs.</summary>
    public void Rebuild(string reason)
    {
        Delete();
        var nowMs = Environment.TickCount64;
        (rebuilds, rebuiltAtMs) = (nowMs - rebuiltAtMs < RebuildWindowMs ? rebuilds + 1 : 1, nowMs);
        if (rebuilds > MaxRebuilds)
        {
            throw new CorruptStateException($"The state of task {id} is still not usable after {MaxRebuilds} rebuilds: {reason}");
        }

        StreamsTrace.Rebuilding(StreamsTrace.Create(options), id, reason);
    }

    public void Close()
    {
        Interlocked.Exchange(ref state, null)?.Dispose();
        if (directory is null)
        {
            UpdateOffsetSum();
        }
    }

    public void Delete()
    {
        Close();
        UpdateOffsetSum();
        if (Directory.Exists(directory))
        {
            // The rename is atomic, so that a crash cannot leave a part of a database under the task's name.
            var deleted = $"{directory}.{Guid.NewGuid():N}{ProcessDirectory.DeletedSuffix}";
            Directory.Move(directory, deleted);
            Directory.Delete(deleted, recursive: true);
        }
    }

    private static string TopicIdName(string name) => $"{name}/topic-id";

    private static long Fingerprint(Guid topicId)
    {
        var bytes = topicId.ToByteArray();
        return (BinaryPrimitives.ReadInt64BigEndian(bytes) ^ BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(8))) & long.MaxValue;
    }
}
