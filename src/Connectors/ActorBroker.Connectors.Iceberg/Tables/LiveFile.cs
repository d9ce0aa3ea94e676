using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>A data file or a delete file of a table, without the metrics that make a manifest's entry large.</summary>
/// <param name="table">The table, with the file's partition spec.</param>
/// <param name="boundsId">The field whose bounds are kept.</param>
internal sealed class LiveFile(TableMetadata table, AvroRow file, int boundsId)
{
    public TableMetadata Table => table;

    public string Path { get; } = (string)file[EntryIds.Path]!;

    public long Bytes { get; } = file.Number(EntryIds.Bytes) ?? 0;

    public int Records { get; } = checked((int)(file.Number(EntryIds.Records) ?? 0));

    public byte[]?[] Partition { get; } = ManifestFiles.PartitionOf(table.Spec, file);

    public (int SpecId, string Values) PartitionKey => (table.SpecId, ManifestFiles.KeyOf(Partition));

    public byte[]? LowerBound { get; } = ManifestFiles.BoundOf(file, EntryIds.LowerBounds, boundsId);

    public byte[]? UpperBound { get; } = ManifestFiles.BoundOf(file, EntryIds.UpperBounds, boundsId);

    /// <summary>Gets the row of the manifest that lists the file, or null before its commit.</summary>
    public AvroRow? Manifest { get; init; }

    public long Sequence { get; init; }

    /// <summary>Gets the files of position deletes that refer only to this file.</summary>
    public List<LiveFile> Deletes { get; } = [];

    /// <summary>Gets other writers' files of position deletes, which can also refer to other files.</summary>
    public List<LiveFile> SharedDeletes { get; } = [];

    public bool HasEqualityDeletes { get; set; }

    public DataFileReader Open(TableSession session, IcebergType projection, CancellationToken cancellationToken) =>
        new(Path, Bytes, projection, async (position, length) =>
        {
            await session.RenewAsync(cancellationToken);
            return await session.Files.ReadAsync(Path, position, length, cancellationToken);
        });
}
