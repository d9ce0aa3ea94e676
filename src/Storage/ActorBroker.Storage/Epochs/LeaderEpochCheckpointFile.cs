using System.Globalization;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Epochs;

/// <summary>The leader epochs of a partition with the offsets at which they started: version, number of entries, then
/// <c>epoch offset</c> lines. See docs/formats/checkpoints.md.</summary>
internal static class LeaderEpochCheckpointFile
{
    private const int Version = 0;
    private const int SectorBytes = 512;

    public static void Write(IFileSystem fileSystem, string path, ReadOnlySpan<EpochStart> entries)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{Version}\n{entries.Length}\n");
        foreach (var entry in entries)
        {
            text.Append(CultureInfo.InvariantCulture, $"{entry.Epoch} {entry.StartOffset}\n");
        }

        // Synced with the next flush: until then recovery takes the epochs from the batches.
        var bytes = Encoding.UTF8.GetBytes(text.ToString());
        if (!TryWriteOver(fileSystem, path, bytes))
        {
            AtomicFile.Write(fileSystem, path, bytes, sync: false);
        }
    }

    /// <summary>
    /// Replacing a file takes ten times as long, for each partition whose leader changes. A crash does not tear one write into one sector; a power failure may
    /// leave it with the old length, which reading notices.
    /// </summary>
    private static bool TryWriteOver(IFileSystem fileSystem, string path, byte[] bytes)
    {
        if (bytes.Length > SectorBytes)
        {
            return false;
        }

        using var file = fileSystem.Open(path, FileOpenMode.OpenOrCreate);
        if (file.Length > bytes.Length)
        {
            return false;
        }

        file.Write(bytes, 0);
        return true;
    }

    /// <summary>Null when there is no file; throws <see cref="CorruptFileException"/> when it is not in the format.</summary>
    public static List<EpochStart>? TryRead(IFileSystem fileSystem, string path)
    {
        if (CheckpointText.TryRead(fileSystem, path, Version, needsLineEnd: true) is not { } lines)
        {
            return null;
        }

        var entries = new List<EpochStart>(lines.Length);
        foreach (var line in lines)
        {
            var words = line.Split(' ');
            if (words.Length != 2
                || !int.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
                || !long.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
            {
                throw new CorruptFileException(path, $"'{line}' is not 'epoch offset'");
            }

            entries.Add(new EpochStart(new LeaderEpoch(epoch), new Offset(offset)));
        }
        return entries;
    }
}
