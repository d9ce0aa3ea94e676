using System.IO.Hashing;
using ActorBroker.Connect;

namespace ActorBroker.Connectors.Files;

/// <summary>What a directory listing shows of a file's version.</summary>
internal readonly record struct FileStamp(long Size, long ModifiedMs)
{
    public static FileStamp Of(FileInfo file) => new(file.Length, ToMs(file.LastWriteTimeUtc));

    public static FileStamp Of(FileStream file) =>
        new(RandomAccess.GetLength(file.SafeFileHandle), ToMs(File.GetLastWriteTimeUtc(file.SafeFileHandle)));

    private static long ToMs(DateTime time) => new DateTimeOffset(time).ToUnixTimeMilliseconds();
}

/// <summary>How much of which version of a file has been read. See docs/connectors/files.md.</summary>
/// <param name="Rows">The number of rows, including bad ones. Compressed files and Parquet have no byte position to resume at.</param>
/// <param name="Checksum">The XXH3 of the content, which tells a touched or extended file from a replaced one.</param>
internal sealed record FileOffset(FileStamp Stamp, string Checksum, long Rows = 0, bool IsDone = false)
{
    public const string FileKey = "file";

    /// <exception cref="ArgumentException">A member is missing or invalid.</exception>
    public static FileOffset Parse(IReadOnlyDictionary<string, object?> offset) =>
        offset.GetValueOrDefault("size") is long size and >= 0 && offset.GetValueOrDefault("modified") is long modified
        && offset.GetValueOrDefault("checksum") is string checksum && offset.GetValueOrDefault("rows") is long rows and >= 0
        && offset.GetValueOrDefault("done") is bool isDone
            ? new(new(size, modified), checksum, rows, isDone)
            : throw new ArgumentException("The offset needs the keys size, modified, checksum, rows and done. Change only the last two.");

    public static Dictionary<string, object?> PartitionOf(string name) => new() { [FileKey] = name };

    /// <summary>Returns the checksum of a file's first bytes.</summary>
    public static string ChecksumOf(FileStream file, long size, CancellationToken cancellation)
    {
        var (hash, buffer) = (new XxHash3(), new byte[64 * 1024]);
        file.Position = 0;
        while (file.Read(buffer, 0, (int)Math.Min(buffer.Length, size - file.Position)) is > 0 and var count)
        {
            cancellation.ThrowIfCancellationRequested();
            hash.Append(buffer.AsSpan(0, count));
        }

        return Convert.ToHexStringLower(hash.GetCurrentHash());
    }

    public SourcePosition ToPosition(string name) => new(PartitionOf(name), new Dictionary<string, object?>
    {
        ["size"] = Stamp.Size,
        ["modified"] = Stamp.ModifiedMs,
        ["checksum"] = Checksum,
        ["rows"] = Rows,
        ["done"] = IsDone,
    });
}
