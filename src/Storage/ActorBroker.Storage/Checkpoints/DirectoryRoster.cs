using System.Globalization;
using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Checkpoints;

/// <summary>A data directory as the node last used it.</summary>
internal sealed record RememberedDirectory(TopicId Id, string Path)
{
    public bool IsGivenUp => Id == TopicId.Zero;
}

/// <summary>The data directories of a node that may hold logs. Each directory has a copy. See docs/formats/log-directory.md.</summary>
/// <param name="Generation">Grows with each change, because an offline directory misses changes.</param>
internal sealed record DirectoryRoster(long Generation, IReadOnlyList<RememberedDirectory> Directories)
{
    private const string Name = ".actorbroker_directories";

    /// <summary>Returns the newest intact copy, or an empty roster.</summary>
    public static DirectoryRoster Read(IFileSystem files, IEnumerable<string> directories) =>
        directories.Select(directory => TryRead(files, directory)).OfType<DirectoryRoster>().MaxBy(static one => one.Generation)
        ?? new(0, []);

    public static bool ExistsIn(IFileSystem files, string directory) => files.FileExists(Path.Combine(directory, Name));

    public void Write(IFileSystem files, string directory)
    {
        var body = string.Join('\n', Directories.Select(static one => $"{one.Id} {one.Path}").Prepend($"{Generation}")) + '\n';
        AtomicFile.WriteText(files, Path.Combine(directory, Name), $"{ChecksumOf(body)}\n{body}", sync: true);
    }

    private static string ChecksumOf(string body) => $"{Crc32C.Compute(Encoding.UTF8.GetBytes(body)):x8}";

    private static DirectoryRoster? TryRead(IFileSystem files, string directory)
    {
        try
        {
            if (AtomicFile.TryReadText(files, Path.Combine(directory, Name))?.Split('\n', 2) is not [var checksum, [_, ..] body]
                || checksum != ChecksumOf(body))
            {
                return null;
            }

            var lines = body.Split('\n');
            return new(long.Parse(lines[0], CultureInfo.InvariantCulture), [.. lines.Skip(1).Select(Parse).OfType<RememberedDirectory>()]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Opening the directory reports the error.
            return null;
        }

        static RememberedDirectory? Parse(string line) =>
            line.Split(' ', 2) is [var text, var path] && TopicId.TryParse(text, out var id) ? new(id, path) : null;
    }
}
