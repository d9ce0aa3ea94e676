using System.Buffers.Binary;
using System.Text;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>
/// The checksummed copy of a small file whose own format has no checksum. It has the file's temporary name, which Kafka
/// and every release overwrite and rename when they replace the file. A copy therefore never outlives the content that it
/// describes. See docs/formats/checkpoints.md.
/// </summary>
internal static class CheckedCopy
{
    /// <summary>Stores the copy. Call it after the file was replaced. On a full disk the file stays without a copy.</summary>
    public static void Write(IFileSystem fileSystem, string path, ReadOnlySpan<byte> content, bool sync)
    {
        var bytes = new byte[sizeof(uint) + content.Length];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Checksum(path, content));
        content.CopyTo(bytes.AsSpan(sizeof(uint)));
        try
        {
            using var file = fileSystem.Open(path + AtomicFile.TemporarySuffix, FileOpenMode.CreateEmpty);
            file.Write(bytes, 0);
            if (sync)
            {
                file.Sync();
            }
        }
        catch (DiskFullException)
        {
            // An incomplete copy fails its checksum and counts as absent.
        }
    }

    /// <summary>Returns the content that the file was given, or null if its copy is missing or damaged.</summary>
    public static byte[]? TryRead(IFileSystem fileSystem, string path) =>
        AtomicFile.TryRead(fileSystem, path + AtomicFile.TemporarySuffix) is { Length: >= sizeof(uint) } bytes
        && BinaryPrimitives.ReadUInt32BigEndian(bytes) == Checksum(path, bytes.AsSpan(sizeof(uint)))
            ? bytes[sizeof(uint)..]
            : null;

    /// <summary>Includes the name, so that the copy of another file is not accepted.</summary>
    private static uint Checksum(string path, ReadOnlySpan<byte> content) =>
        Crc32C.Append(Crc32C.Compute(Encoding.UTF8.GetBytes(Path.GetFileName(path))), content);
}
