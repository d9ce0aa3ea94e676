using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Settings;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Merges a table's small manifests, and the sink's small data files in them, in one <c>replace</c> snapshot.</summary>
internal sealed class TableCompactor(TableSession session)
{
    /// <summary>Bounds how long a task stops reading.</summary>
    public const long MaxBytesPerRun = 256 << 20;

    private readonly TableMetadata basis = session.Metadata;
    private readonly SnapshotChange change = new("replace");
    private readonly long memoryBytes = session.Lake.Context.BufferLimitBytes;

    /// <summary>Returns the memory that a decoded manifest entry takes, with its metrics.</summary>
    public static long EntryBytes(IcebergType schema) => 1024 + (1536L * schema.Flatten().Count());

    /// <summary>Returns the files of a partition that are worth merging into one.</summary>
    public static List<T> SelectSmallest<T>(IEnumerable<T> files, Func<T, long> sizeOf, long maxBytes)
    {
        var total = 0L;
        var group = files.OrderBy(sizeOf).TakeWhile(file => (total += sizeOf(file)) <= maxBytes).ToList();

        // A file is rewritten only if that makes it half as large again, so that each row is copied a few times at most.
        while (group.Count > 1 && sizeOf(group[^1]) > 2 * group.SkipLast(1).Sum(sizeOf))
        {
            group.RemoveAt(group.Count - 1);
        }

        return group;
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var maxEntries = Math.Clamp(memoryBytes / 2 / EntryBytes(basis.Schema), 100, 10_000);
        var manifests = await session.ReadManifestsAsync(basis.Head(session.Branch), cancellationToken);
        var small = manifests.FindAll(manifest => manifest.Number(ManifestIds.Content) == 0
            && manifest.Number(ManifestIds.SpecId) == basis.SpecId && ManifestFiles.LiveFiles(manifest) <= maxEntries / 2);
        if (small.Count < session.Lake.Options.MinManifests || basis.IsDisabled("commit.manifest-merge.enabled"))
        {
            return;
        }

        foreach (var manifest in small.TakeWhile(manifest => change.Entries.Count + ManifestFiles.LiveFiles(manifest) <= maxEntries))
        {
            change.Replaced.Add(ManifestFiles.PathOf(manifest));
            change.Entries.AddRange((await session.ReadEntriesAsync(manifest, cancellationToken))
                .Where(static entry => entry.Number(EntryIds.Status) != EntryIds.Deleted));
        }

        change.Entries.ForEach(static entry => entry[EntryIds.Status] = EntryIds.Existing);
        var lastDelete = LastDelete(manifests);
        var budget = MaxBytesPerRun;
        foreach (var group in Plan(lastDelete).TakeWhile(_ => budget > 0))
        {
            budget -= group.Sum(SizeOf);
            await MergeAsync(group, cancellationToken);
        }

        // Whoever removes or rewrites a file replaces its manifest. A delete file would not apply to the merged file.
        await session.CommitAsync(change, basis, current => change.Replaced.IsSubsetOf(current.Select(ManifestFiles.PathOf))
            && LastDelete(current) <= lastDelete, cancellationToken);
    }

    private static long SizeOf(AvroRow entry) => ManifestFiles.FileOf(entry).Number(EntryIds.Bytes) ?? 0;

    private static string PathOf(AvroRow entry) => (string)ManifestFiles.FileOf(entry)[EntryIds.Path]!;

    private static long LastDelete(List<AvroRow> manifests) => manifests
        .Where(static manifest => manifest.Number(ManifestIds.Content) != 0 && ManifestFiles.LiveFiles(manifest) != 0)
        .Max(static manifest => manifest.Number(ManifestIds.Sequence)) ?? -1;

    /// <summary>Groups files by partition and schema. No delete file can apply to those with a higher sequence number.</summary>
    private List<List<AvroRow>> Plan(long lastDelete)
    {
        var maxBytes = Math.Min(session.TargetFileBytes, memoryBytes / 2);
        var groups = new List<List<AvroRow>>();
        var partitions =
            from entry in change.Entries
            let schemaId = DataFileWriter.SchemaIdOf(PathOf(entry))
            where schemaId is { } id && basis.FindSchema(id) is not null && entry.Number(EntryIds.Sequence) > lastDelete
            group entry by (schemaId, ManifestFiles.KeyOf(ManifestFiles.PartitionOf(basis.Spec, ManifestFiles.FileOf(entry))));
        foreach (var files in partitions)
        {
            groups.Add([.. SelectSmallest(files, SizeOf, maxBytes).OrderBy(static entry => entry.Number(EntryIds.Sequence))]);
        }

        return groups.FindAll(static group => group.Count > 1);
    }

    private async Task MergeAsync(List<AvroRow> group, CancellationToken cancellationToken)
    {
        var schemaId = DataFileWriter.SchemaIdOf(PathOf(group[0]))!.Value;
        var layout = new DataFileLayout(IcebergType.Parse(basis.FindSchema(schemaId)!), schemaId);
        var partition = ManifestFiles.PartitionOf(basis.Spec, ManifestFiles.FileOf(group[0]));
        var writer = new DataFileWriter(layout, session.Codec, partition, session.Lake.Scratch);
        foreach (var entry in group)
        {
            var source = await session.Files.ReadAsync(PathOf(entry), cancellationToken);
            try
            {
                writer.Merge(source, ManifestFiles.FileOf(entry).Number(EntryIds.Records) ?? 0);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                IcebergTrace.MaintenanceFailed(session.Lake.Context.Logger, session.Name.Text, $"{PathOf(entry)}: {error.Message}");
                return;
            }
        }

        var (content, file) = writer.Finish(basis, session.WriteProperty);
        await session.Files.WriteAsync((string)file[EntryIds.Path]!, content, cancellationToken);
        group.ForEach(entry => (entry[EntryIds.Status], entry[EntryIds.SnapshotId]) = (EntryIds.Deleted, change.Id));
        change.Add(file);
    }
}
