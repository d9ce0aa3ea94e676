namespace ActorBroker.Connect.Offsets;

/// <summary>The source offsets of a standalone worker, in a file that each write replaces atomically.</summary>
internal sealed class FileOffsetStore(string path) : ISourceOffsetStore
{
    private readonly Lock gate = new();

    public Task<IReadOnlyList<OffsetRecord>> ReadAsync(CancellationToken cancellation)
    {
        lock (gate)
        {
            return Task.FromResult<IReadOnlyList<OffsetRecord>>(Load());
        }
    }

    public Task WriteAsync(IReadOnlyList<OffsetRecord> records, CancellationToken cancellation)
    {
        lock (gate)
        {
            var kept = Load().ExceptBy(records.Select(static record => record.Key), static record => record.Key);
            var temporary = Path.GetFullPath(path + ".tmp");
            Directory.CreateDirectory(Path.GetDirectoryName(temporary)!);
            using (var file = File.Create(temporary))
            {
                OffsetFileFormat.Write(file, [.. kept, .. records.Where(static record => record.Value is not null)]);
                file.Flush(flushToDisk: true);
            }

            File.Move(temporary, path, overwrite: true);
            return Task.CompletedTask;
        }
    }

    public ValueTask DisposeAsync() => default;

    private List<OffsetRecord> Load()
    {
        try
        {
            return OffsetFileFormat.Read(File.ReadAllBytes(path));
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
        catch (InvalidDataException error)
        {
            throw new InvalidDataException(
                $"Failed to read the offsets in {path}: {error.Message} Restore the file, or delete it to restart all sources from "
                + "the beginning.", error);
        }
    }
}
