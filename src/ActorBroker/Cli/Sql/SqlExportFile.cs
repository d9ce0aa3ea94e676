namespace ActorBroker.Cli.Sql;

/// <summary>The file of <c>--parquet</c>. It is written under a temporary name, and renamed when it is complete.</summary>
internal sealed class SqlExportFile : IDisposable
{
    private readonly string temporary;
    private readonly FileStream stream;

    /// <summary>Creates the temporary file, so that a wrong path fails before any statement runs.</summary>
    public SqlExportFile(string name)
    {
        if (name is "" or "-" || Directory.Exists(name) || Path.GetDirectoryName(Path.GetFullPath(name)) is "/dev" or "/dev/fd")
        {
            throw CommandException.Usage("--parquet: expected the name of a regular file, such as orders.parquet.");
        }

        (Name, temporary) = (name, $"{name}.{Random.Shared.Next():x8}.tmp");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        try
        {
            if (!OperatingSystem.IsWindows() && File.Exists(name))
            {
                // Replacing a private file must not make it readable.
                options.UnixCreateMode = File.GetUnixFileMode(name);
            }

            stream = new(temporary, options);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Failed(error);
        }
    }

    public string Name { get; }

    public bool IsComplete { get; private set; }

    public void Append(byte[] piece) => stream.Write(piece);

    public void Complete()
    {
        try
        {
            stream.Flush(flushToDisk: true);
            stream.Dispose();
            File.Move(temporary, Name, overwrite: true);
            IsComplete = true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw Failed(error);
        }
    }

    public void Dispose()
    {
        stream.Dispose();
        File.Delete(temporary);
    }

    private CommandException Failed(Exception cause) => new($"failed to write {Name}: {cause.Message}");
}
