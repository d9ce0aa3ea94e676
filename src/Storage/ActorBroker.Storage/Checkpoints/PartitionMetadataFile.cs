using System.Text;
using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>partition.metadata: the id of the topic that a partition's directory belongs to. See docs/formats/log-directory.md.</summary>
public static class PartitionMetadataFile
{
    public static void Write(IFileSystem fileSystem, string path, TopicId id) =>
        AtomicFile.WriteText(fileSystem, path, Format(id), sync: false);

    /// <summary>Returns whether the file is a truncated or partly overwritten form of the one for a topic.</summary>
    internal static bool IsDamagedFormOf(IFileSystem fileSystem, string path, TopicId id) =>
        AtomicFile.TryRead(fileSystem, path) is { } found && Encoding.UTF8.GetBytes(Format(id)) is var expected
        && (found.Length == expected.Length || expected.AsSpan().StartsWith(found.AsSpan().TrimEnd((byte)0)));

    private static string Format(TopicId id) => $"version: 0\ntopic_id: {id}";

    /// <summary>Zero when the file is absent or empty, as after a power failure right after the partition was created.</summary>
    public static TopicId Read(IFileSystem fileSystem, string path)
    {
        var text = AtomicFile.TryReadText(fileSystem, path);
        if (string.IsNullOrWhiteSpace(text))
        {
            return TopicId.Zero;
        }

        foreach (var line in text.Split('\n'))
        {
            var colon = line.IndexOf(':');
            if (colon > 0 && line[..colon].Trim() == "topic_id")
            {
                if (TopicId.TryParse(line[(colon + 1)..].Trim(), out var id))
                {
                    return id;
                }

                break;
            }
        }
        throw new CorruptFileException(path, "topic_id is missing or invalid");
    }
}
