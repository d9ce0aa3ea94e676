using System.Text;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>The data files of a branch's head, each with the deletes that apply to it.</summary>
/// <param name="Dangling">The delete files whose data file another writer has removed.</param>
internal sealed record TableContents(long? SnapshotId, List<LiveFile> Files, List<LiveFile> Dangling)
{
    /// <param name="boundsId">The field whose bounds the caller needs, or 0.</param>
    public static async Task<TableContents> LoadAsync(TableSession session, int boundsId, CancellationToken cancellationToken)
    {
        var head = session.Parent;
        var files = new Dictionary<string, LiveFile>();
        var deletes = new List<(LiveFile File, string? Target)>();
        var lastEqualityDelete = -1L;
        var manifests = await session.ReadManifestsAsync(head, cancellationToken);
        foreach (var manifest in manifests.Where(static manifest => ManifestFiles.LiveFiles(manifest) != 0))
        {
            var table = session.Metadata.WithSpec((int)manifest.Number(ManifestIds.SpecId)!);
            var entries = await session.ReadEntriesAsync(manifest, cancellationToken);
            foreach (var entry in entries.Where(static entry => entry.Number(EntryIds.Status) != EntryIds.Deleted))
            {
                var row = ManifestFiles.FileOf(entry);
                var file = new LiveFile(table, row, boundsId) { Manifest = manifest, Sequence = entry.Number(EntryIds.Sequence) ?? 0 };
                switch (ManifestFiles.ContentOf(row))
                {
                    case EntryIds.Data: files[file.Path] = file; break;
                    case EntryIds.PositionDeletes: deletes.Add((file, TargetOf(row))); break;
                    default: lastEqualityDelete = Math.Max(lastEqualityDelete, file.Sequence); break;
                }
            }
        }

        var byTarget = deletes.ToLookup(static delete => delete.Target, static delete => delete.File);
        var shared = byTarget[null].ToLookup(static delete => delete.PartitionKey);
        foreach (var file in files.Values)
        {
            file.Deletes.AddRange(byTarget[file.Path].Where(delete => delete.Sequence >= file.Sequence));
            file.SharedDeletes.AddRange(shared[file.PartitionKey].Where(delete => delete.Sequence >= file.Sequence));
            file.HasEqualityDeletes = lastEqualityDelete > file.Sequence;
        }

        var dangling = byTarget.Where(group => group.Key is not null && !files.ContainsKey(group.Key)).SelectMany(static group => group);
        return new(head?.Id, [.. files.Values], [.. dangling]);
    }

    private static string? TargetOf(AvroRow deletes) => (string?)deletes[EntryIds.ReferencedFile]
        ?? (ManifestFiles.BoundOf(deletes, EntryIds.LowerBounds, PositionDeletes.PathId) is { } path
            && path.AsSpan().SequenceEqual(ManifestFiles.BoundOf(deletes, EntryIds.UpperBounds, PositionDeletes.PathId))
                ? Encoding.UTF8.GetString(path)
                : null);
}
