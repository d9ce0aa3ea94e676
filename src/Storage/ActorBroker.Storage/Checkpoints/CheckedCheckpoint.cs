using System.Text;
using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>An offset checkpoint after the comparison with its <see cref="CheckedCopy"/>.</summary>
/// <param name="Offsets">The entries that are safe to use.</param>
/// <param name="Problem">What is wrong with the file; null if nothing is.</param>
/// <param name="HasCopy">Whether a valid copy exists, which shows that no other version has replaced the file.</param>
internal sealed record CheckedCheckpoint(Dictionary<TopicPartition, Offset> Offsets, string? Problem, bool HasCopy)
{
    public static CheckedCheckpoint Read(IFileSystem fileSystem, string path) =>
        From(path, AtomicFile.TryRead(fileSystem, path), CheckedCopy.TryRead(fileSystem, path));

    /// <summary>Decides which offsets to believe. Does no I/O.</summary>
    /// <param name="file">The content of the file; null if it is missing.</param>
    /// <param name="copy">The content of a valid copy; null if there is none.</param>
    public static CheckedCheckpoint From(string path, byte[]? file, byte[]? copy)
    {
        var found = Parse(path, file, out var problem);
        if (copy is null || copy.AsSpan().SequenceEqual(file))
        {
            return new(found, problem, HasCopy: copy is not null);
        }

        // A log start that is too low brings deleted records back. For the other offsets, lower is always safe.
        var written = Parse(path, copy, out _);
        var offsets = Path.GetFileName(path) == LogFileNames.LogStartOffsetCheckpoint
            ? written
            : written.ToDictionary(static entry => entry.Key, entry => Offset.Min(entry.Value, found.GetValueOrDefault(entry.Key)));
        return new(offsets, problem ?? $"{path} differs from its checksummed copy; the damaged entries are ignored", HasCopy: true);
    }

    /// <summary>Durably replaces a checkpoint and its copy.</summary>
    public static void Write(IFileSystem fileSystem, string path, IReadOnlyCollection<KeyValuePair<TopicPartition, Offset>> entries)
    {
        var content = Encoding.UTF8.GetBytes(OffsetCheckpointFile.Format(entries));
        AtomicFile.Write(fileSystem, path, content, sync: true);
        CheckedCopy.Write(fileSystem, path, content, sync: true);
    }

    private static Dictionary<TopicPartition, Offset> Parse(string path, byte[]? content, out string? problem)
    {
        try
        {
            problem = null;
            return OffsetCheckpointFile.Parse(path, content is null ? null : Encoding.UTF8.GetString(content));
        }
        catch (CorruptFileException e)
        {
            problem = e.Message;
            return [];
        }
    }
}
