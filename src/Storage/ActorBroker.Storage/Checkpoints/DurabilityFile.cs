using System.Collections.Immutable;
using System.Text;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>The content of <c>.actorbroker_durability</c>. See docs/formats/checkpoints.md.</summary>
/// <param name="Incarnations">The broker processes that the lists cover, oldest first.</param>
/// <param name="UnsyncedTopics">The topics whose records may have been acknowledged before they were synced.</param>
/// <param name="TruncatedPartitions">The partitions that lost records in recovery, as <c>topic-index</c>.</param>
internal sealed record DurabilityFile(
    ImmutableArray<Guid> Incarnations, ImmutableArray<string> UnsyncedTopics, ImmutableArray<string> TruncatedPartitions)
{
    /// <summary>Replaces a list of more than <see cref="MaxNames"/> names, and matches every name.</summary>
    public const string All = "*";

    private const string Name = ".actorbroker_durability";
    private const string Version = "0";
    private const int MaxNames = 1_000;

    public static ImmutableArray<string> Bounded(IEnumerable<string> names)
    {
        var distinct = names.Distinct().Take(MaxNames + 1).ToList();
        return distinct.Count > MaxNames || distinct.Contains(All) ? [All] : [.. distinct.Order(StringComparer.Ordinal)];
    }

    /// <summary>Reads the file. A missing or unreadable file covers no incarnation.</summary>
    public static DurabilityFile Read(DirectoryState directory)
    {
        try
        {
            var (files, path) = (directory.FileSystem, Path.Combine(directory.Path, Name));
            var lines = AtomicFile.TryRead(files, path) is { } found
                ? Encoding.UTF8.GetString(CheckedCopy.TryRead(files, path) ?? found).Split('\n')
                : null;
            return lines is [Version, var incarnations, var unsynced, var truncated, ""]
                ? new([.. Words(incarnations).Select(Guid.Parse)], [.. Words(unsynced)], [.. Words(truncated)])
                : new([], [], []);
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            return new([], [], []);
        }
    }

    /// <summary>Replaces the file. If that fails, deletes it, because outdated lists would hide a loss.</summary>
    /// <exception cref="IOException">The file can be neither replaced nor deleted.</exception>
    public static void Write(DirectoryState directory, string text)
    {
        var path = Path.Combine(directory.Path, Name);
        try
        {
            AtomicFile.WriteText(directory.FileSystem, path, text, sync: true);
            CheckedCopy.Write(directory.FileSystem, path, Encoding.UTF8.GetBytes(text), sync: false);
        }
        catch (IOException)
        {
            directory.FileSystem.DeleteFile(path);
            directory.FileSystem.SyncDirectory(directory.Path);
        }
    }

    public string Format() =>
        $"{Version}\n{string.Join(' ', Incarnations)}\n{string.Join(' ', UnsyncedTopics)}\n{string.Join(' ', TruncatedPartitions)}\n";

    private static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
