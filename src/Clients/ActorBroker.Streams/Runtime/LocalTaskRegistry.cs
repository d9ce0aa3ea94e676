using System.Collections.Concurrent;

namespace ActorBroker.Streams;

/// <summary>
/// The local state of an instance. A thread, or the cleaner, must acquire a task before it touches the task's files.
/// Thread-safe.
/// </summary>
internal sealed class LocalTaskRegistry(StreamTopology topology, StreamsOptions options) : IDisposable
{
    private readonly ProcessDirectory? directory = options.Stores is MemoryStoreEngine ? null : ProcessDirectory.Lock(options);
    private readonly Guid transientId = Guid.NewGuid();
    private readonly ConcurrentDictionary<StreamTaskId, LocalTask> tasks = [];
    private readonly ConcurrentDictionary<StreamTaskId, long> releasedAtMs = [];

    public Guid ProcessId => directory?.ProcessId ?? transientId;

    public IEnumerable<LocalTask> All => tasks.Values;

    public LocalTask? Find(StreamTaskId id) => tasks.GetValueOrDefault(id);

    /// <summary>Reads the offsets of the state on disk, so that the broker can assign those tasks to this instance.</summary>
    public void Load()
    {
        foreach (var path in directory is null ? [] : Directory.GetDirectories(directory.Root))
        {
            if (Path.GetFileName(path).Split('_') is [var first, var second]
                && int.TryParse(first, out var subtopology) && int.TryParse(second, out var partition)
                && topology.Subtopologies.Any(part => part.Id == subtopology)
                && TryAcquire(new StreamTaskId(subtopology, partition)) is { } task)
            {
                task.Open();
                task.Close();
                Release(task);
            }
        }
    }

    /// <summary>Returns null while another owner has the task.</summary>
    public LocalTask? TryAcquire(StreamTaskId id)
    {
        if (tasks.TryGetValue(id, out var task))
        {
            return releasedAtMs.TryRemove(id, out _) ? task : null;
        }

        var subtopology = topology.Subtopologies.Concat(topology.GlobalSubtopologies).First(part => part.Id == id.Subtopology);
        task = new LocalTask(id, subtopology, options, directory is null ? null : Path.Combine(directory.Root, $"{id}"));
        return tasks.TryAdd(id, task) ? task : null;
    }

    /// <summary>Ends the ownership. The state is retained for a while, in case the task returns.</summary>
    public void Release(LocalTask task)
    {
        task.Status = null;
        releasedAtMs[task.Id] = Environment.TickCount64;
    }

    public void DeleteExpired()
    {
        foreach (var released in releasedAtMs.ToArray())
        {
            if (Environment.TickCount64 - released.Value >= options.StateCleanupDelay.TotalMilliseconds && releasedAtMs.TryRemove(released))
            {
                try
                {
                    tasks[released.Key].Delete();
                }
                finally
                {
                    Release(tasks[released.Key]);
                }
            }
        }
    }

    public void Dispose()
    {
        foreach (var task in All)
        {
            task.Status = null;
            task.Close();
        }

        directory?.Dispose();
    }
}
