using System.Globalization;
using System.Numerics;
using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>meta.properties: whose log directory this is. See docs/formats/log-directory.md.</summary>
/// <param name="DirectoryId">Zero when the file does not say.</param>
public sealed record MetaProperties(string ClusterId, NodeId NodeId, TopicId DirectoryId)
{
    private const string Remedy = ". If the directory belongs to this node, delete the file: the node then creates a new one";

    /// <summary>Reads the file of a log directory, version 0 or 1; null when there is none. Throws <see cref="CorruptFileException"/>.</summary>
    public static MetaProperties? TryRead(IFileSystem fileSystem, string directory)
    {
        var path = Path.Combine(directory, LogFileNames.MetaProperties);
        if (AtomicFile.TryReadText(fileSystem, path) is not { } text)
        {
            return null;
        }

        var values = Parse(text);
        var version = values.GetValueOrDefault("version", "0");
        if (version is not ("0" or "1"))
        {
            throw new CorruptFileException(path,
                $"version {version} is unknown (expected 0 or 1): another program or another version of ActorBroker wrote it. Run "
                + "that program, or choose another directory");
        }

        var nodeKey = version == "0" ? "broker.id" : "node.id";
        var node = -1;
        if (values.TryGetValue(nodeKey, out var nodeText)
            && !int.TryParse(nodeText, NumberStyles.None, CultureInfo.InvariantCulture, out node))
        {
            throw new CorruptFileException(path, $"{nodeKey}={nodeText} is not a valid node id{Remedy}");
        }

        if (version == "1" ? node < 0 || !values.ContainsKey("cluster.id") : node < 0 && !values.ContainsKey("version"))
        {
            throw new CorruptFileException(path, $"cluster.id or node.id is missing{Remedy}");
        }

        var id = TopicId.Zero;
        if (values.TryGetValue("directory.id", out var idText) && !TopicId.TryParse(idText, out id))
        {
            throw new CorruptFileException(path, $"directory.id={idText} is not a valid id{Remedy}");
        }

        return new MetaProperties(values.GetValueOrDefault("cluster.id", ""), new NodeId(node), id);
    }

    /// <summary>Writes version 1 of the file; it survives a power failure when this returns.</summary>
    public void Write(IFileSystem fileSystem, string directory) =>
        AtomicFile.WriteText(
            fileSystem,
            Path.Combine(directory, LogFileNames.MetaProperties),
            $"cluster.id={ClusterId}\ndirectory.id={DirectoryId}\nnode.id={NodeId}\nversion=1\n",
            sync: true);

    /// <summary>
    /// Restores the file from its <see cref="CheckedCopy"/> if it is truncated, has zeros or differs in one bit. Any other
    /// difference may be an operator's edit, and stays.
    /// </summary>
    /// <returns>Whether the file was restored.</returns>
    internal static bool TryRestore(IFileSystem fileSystem, string directory)
    {
        var path = Path.Combine(directory, LogFileNames.MetaProperties);
        if (CheckedCopy.TryRead(fileSystem, path) is not { } copy || AtomicFile.TryRead(fileSystem, path) is not { } found)
        {
            return false;
        }

        var flipped = found.Zip(copy, static (left, right) => BitOperations.PopCount((uint)(left ^ right))).Sum();
        var isFlipped = found.Length == copy.Length && flipped == 1;
        var isCut = found.Length < copy.Length && flipped == 0;
        if (!isFlipped && !isCut && !found.Contains((byte)0))
        {
            return false;
        }

        AtomicFile.Write(fileSystem, path, copy, sync: true);
        return true;
    }

    /// <summary>Stores the copy for <see cref="TryRestore"/>, once the file is known to belong to this node.</summary>
    internal static void KeepCopy(IFileSystem fileSystem, string directory)
    {
        var path = Path.Combine(directory, LogFileNames.MetaProperties);
        if (AtomicFile.TryRead(fileSystem, path) is { } content && !content.AsSpan().SequenceEqual(CheckedCopy.TryRead(fileSystem, path)))
        {
            CheckedCopy.Write(fileSystem, path, content, sync: false);
        }
    }

    private static Dictionary<string, string> Parse(string text)
    {
        var values = new Dictionary<string, string>();
        foreach (var raw in text.Split('\n'))
        {
            var line = raw.Trim();
            var equals = line.IndexOf('=');
            if (line.Length > 0 && line[0] is not ('#' or '!') && equals > 0)
            {
                values[line[..equals].Trim()] = line[(equals + 1)..].Trim();
            }
        }
        return values;
    }
}
