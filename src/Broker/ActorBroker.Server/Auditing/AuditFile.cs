namespace ActorBroker.Server.Auditing;

/// <summary>Lines in a file, which is opened for each write: others may rename it at any time. A full one is renamed to end in <c>.1</c>, over the one before.</summary>
public sealed class AuditFile(string path, long maxBytes) : IAuditTarget
{
    public string Name => path;

    public async Task<string?> WriteAsync(IReadOnlyList<byte[]> lines)
    {
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.ReadWrite | FileShare.Delete, BufferSize = 64 * 1024 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;
        }

        long length;
        var file = new FileStream(path, options);
        await using (file.ConfigureAwait(false))
        {
            foreach (var line in lines)
            {
                await file.WriteAsync(line).ConfigureAwait(false);
                file.WriteByte((byte)'\n');
            }

            length = file.Position;
        }

        if (length >= maxBytes)
        {
            File.Move(path, path + ".1", overwrite: true);
        }

        return null;
    }
}
