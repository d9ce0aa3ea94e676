using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Adds and removes the files of a change, and writes its manifests whenever their entries fill the memory budget.</summary>
internal sealed class ManifestEditor(TableSession session, SnapshotChange change, TableMetadata basis, CancellationToken cancellationToken)
{
    private readonly Dictionary<(int SpecId, bool IsData), List<AvroRow>> pending = [];
    private readonly List<LiveFile> removed = [];
    private readonly long maxEntries =
        Math.Clamp(session.Lake.Context.BufferLimitBytes / 4 / TableCompactor.EntryBytes(basis.Schema), 50, 5000);

    /// <summary>Adds a file, which is kept for another attempt if the change is invalid.</summary>
    public Task AddAsync(int specId, AvroRow file) => PutAsync(specId, change.EntryFor(file));

    public void Remove(IEnumerable<LiveFile> files) => removed.AddRange(files);

    /// <summary>Commits the change, if the branch still has the contents that it was planned for.</summary>
    /// <param name="prepare">Returns whether the change is otherwise valid on the session's latest metadata.</param>
    public async Task<bool> CommitAsync(TableContents contents, Func<bool> prepare)
    {
        foreach (var manifest in removed.GroupBy(static file => file.Manifest!, static file => file.Path))
        {
            await ReplaceAsync(manifest.Key, [.. manifest]);
        }

        foreach (var (kind, entries) in pending)
        {
            await session.StageAsync(change, basis.WithSpec(kind.SpecId), entries, cancellationToken);
        }

        return await session.CommitAsync(change, basis, _ => prepare() && session.Parent?.Id == contents.SnapshotId, cancellationToken);
    }

    private async Task ReplaceAsync(AvroRow manifest, HashSet<string> removedPaths)
    {
        change.Replaced.Add(ManifestFiles.PathOf(manifest));
        var entries = await session.ReadEntriesAsync(manifest, cancellationToken);
        foreach (var entry in entries.Where(static entry => entry.Number(EntryIds.Status) != EntryIds.Deleted))
        {
            var isRemoved = removedPaths.Contains((string)ManifestFiles.FileOf(entry)[EntryIds.Path]!);
            entry[EntryIds.Status] = isRemoved ? EntryIds.Deleted : EntryIds.Existing;
            entry[EntryIds.SnapshotId] = isRemoved ? change.Id : entry[EntryIds.SnapshotId];
            await PutAsync((int)manifest.Number(ManifestIds.SpecId)!, entry);
        }
    }

    private Task PutAsync(int specId, AvroRow entry)
    {
        var kind = (specId, ManifestFiles.ContentOf(ManifestFiles.FileOf(entry)) == EntryIds.Data);
        var entries = pending[kind] = pending.GetValueOrDefault(kind) ?? [];
        entries.Add(entry);
        return entries.Count < maxEntries
            ? Task.CompletedTask
            : session.StageAsync(change, basis.WithSpec(specId), entries, cancellationToken);
    }
}
