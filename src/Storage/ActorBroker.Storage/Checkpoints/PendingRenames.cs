using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>
/// Notes the topics whose logs the checkpoints may still list under an earlier name, so that renaming a topic takes one write
/// instead of new checkpoints for each log. A name appears in at most one pair. Used under the directory's checkpoint lock.
/// </summary>
internal sealed class PendingRenames(DirectoryState state)
{
    /// <summary>Limits the size of the file, which is replaced for each new pair.</summary>
    private const int MaxPairs = 64;

    private Dictionary<string, string> newNames = [];

    public bool IsEmpty => newNames.Count == 0;

    private string FilePath => Path.Combine(state.Path, ".actorbroker_renames");

    public void Load()
    {
        foreach (var line in (AtomicFile.TryReadText(state.FileSystem, FilePath) ?? "").Split('\n'))
        {
            if (line.Split(' ') is [var from, var to])
            {
                newNames[from] = to;
            }
        }
    }

    public bool Involves(string topic) => newNames.ContainsKey(topic) || newNames.ContainsValue(topic);

    /// <summary>Stores a pair durably. Returns false if the present pairs must be cleared first.</summary>
    public bool TryAdd(string from, string to)
    {
        if (newNames.GetValueOrDefault(from) == to)
        {
            return true;
        }

        if (newNames.Count >= MaxPairs || Involves(from) || Involves(to))
        {
            return false;
        }

        var pairs = new Dictionary<string, string>(newNames) { [from] = to };
        AtomicFile.WriteText(state.FileSystem, FilePath, string.Concat(pairs.Select(static p => $"{p.Key} {p.Value}\n")), sync: true);
        newNames = pairs;
        return true;
    }

    /// <summary>Call it once all checkpoints have the present names.</summary>
    public void Clear()
    {
        state.FileSystem.DeleteFile(FilePath);
        state.FileSystem.SyncDirectory(state.Path);
        newNames = [];
    }

    /// <summary>Returns a checkpoint's entries under the names that their directories have now.</summary>
    public Dictionary<TopicPartition, Offset> Apply(Dictionary<TopicPartition, Offset> offsets)
    {
        if (IsEmpty)
        {
            return offsets;
        }

        var current = new Dictionary<TopicPartition, Offset>(offsets);
        foreach (var (partition, offset) in offsets)
        {
            if (newNames.TryGetValue(partition.Topic, out var name) && !Exists(partition) && Exists(new(name, partition.Partition)))
            {
                current.Remove(partition);
                current[new(name, partition.Partition)] = offset;
            }
        }

        return current;
    }

    private bool Exists(TopicPartition partition) =>
        state.FileSystem.DirectoryExists(Path.Combine(state.Path, LogFileNames.Directory(partition)));
}
