namespace ActorBroker.DataFiles;

/// <summary>Private temporary files that disappear with their stream, for input that can be read only once.</summary>
internal static class ScratchFile
{
    /// <summary>Gets the limit for input of unknown size: a quarter of the free space, because a broker may share the disk.</summary>
    public static long MaxBytes => new DriveInfo(Path.GetTempPath()).AvailableFreeSpace / 4;

    public static FileStream Create()
    {
        var path = Path.GetTempFileName();
        var scratch = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        return scratch;
    }

    /// <exception cref="DataFileException">The content is damaged, or exceeds <see cref="MaxBytes"/>.</exception>
    public static FileStream CopyOf(Stream content)
    {
        var (limit, buffer, scratch) = (MaxBytes, new byte[64 * 1024], Create());
        try
        {
            while (content.Read(buffer) is > 0 and var count)
            {
                scratch.Write(buffer, 0, scratch.Position + count <= limit ? count : throw new DataFileException(
                    "The decompressed file needs more than a quarter of the temporary directory's free space. Decompress it first."));
            }

            return scratch;
        }
        catch
        {
            scratch.Dispose();
            throw;
        }
    }
}
