using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>The data files that are being built for a table, one for each partition.</summary>
/// <param name="basis">The metadata whose partition spec the files have.</param>
internal sealed class OpenDataFiles(TableSession session, TableMetadata basis)
{
    private const int CheckBytes = 256 << 10;

    private readonly Dictionary<string, DataFileWriter> open = [];
    private readonly long targetBytes = session.TargetFileBytes;
    private DataFileWriter? last;
    private long uncheckedBytes;

    /// <summary>Reports a file with its description for a manifest.</summary>
    public event Action<DataFileWriter, AvroRow>? Uploaded;

    public IEnumerable<DataFileWriter> All => open.Values;

    /// <summary>Gets the file of the row that was just appended.</summary>
    public DataFileWriter Last => last!;

    public bool IsLastFull => last?.Bytes >= targetBytes;

    /// <summary>Appends the shredder's row, and returns the memory that it takes.</summary>
    public int Append(RowShredder shredder, byte[]?[] partition)
    {
        var size = 0;
        if ((last is null || partition.Length > 0) && ManifestFiles.KeyOf(partition) is var key && !open.TryGetValue(key, out last))
        {
            open[key] = last = new(shredder.Layout, session.Codec, partition, session.Lake.Scratch);
            size = (int)last.MemoryBytes;
        }

        size += last!.Append(shredder.Row);
        uncheckedBytes += size;
        return size;
    }

    /// <summary>Keeps the files within half of the task's budget, for rows that the task does not count itself.</summary>
    public Task UploadIfFullAsync(CancellationToken cancellationToken)
    {
        if (uncheckedBytes < CheckBytes)
        {
            return Task.CompletedTask;
        }

        uncheckedBytes = 0;
        var limit = session.Lake.Context.BufferLimitBytes / 2;
        if (All.Sum(static file => file.MemoryBytes) > limit)
        {
            All.ToList().ForEach(static file => file.Shrink());
        }

        var isFull = All.Sum(static file => file.Bytes) > limit * 3 / 4 || All.Sum(static file => file.MemoryBytes) > limit;
        return UploadAsync([.. All.Where(file => isFull || file.Bytes >= targetBytes)], cancellationToken);
    }

    public async Task UploadAsync(HashSet<DataFileWriter> files, CancellationToken cancellationToken)
    {
        foreach (var (key, file) in open.Where(entry => files.Contains(entry.Value)).ToList())
        {
            var description = await session.UploadAsync(file, basis, cancellationToken);
            Uploaded?.Invoke(file, description);
            open.Remove(key);
            last = null;
        }
    }
}
