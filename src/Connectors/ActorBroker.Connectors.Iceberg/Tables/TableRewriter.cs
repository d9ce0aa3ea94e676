using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Replaces data files with copies of their live rows, in one snapshot that can also change the columns' types.</summary>
/// <param name="source">The table as it is.</param>
/// <param name="target">The same instance, or the table with its next schema.</param>
internal sealed class TableRewriter(TableSession session, TableMetadata source, TableMetadata target)
{
    /// <summary>The copies of each group of files, as an encoded manifest. A retry copies only the groups that have changed.</summary>
    private readonly Dictionary<string, byte[]> copies = [];
    private readonly HashSet<string> unused = [];

    private bool HasSourceSchema => session.Metadata.SchemaId == source.SchemaId && session.Metadata.LastColumnId == source.LastColumnId;

    /// <summary>Commits the copies. It gives up if another writer changes the schema, or wins all attempts.</summary>
    /// <param name="plan">Returns the groups of files whose rows are merged.</param>
    /// <exception cref="Connect.ConnectDataException">A stored value does not fit the new schema.</exception>
    public async Task RunAsync(Func<TableContents, List<List<LiveFile>>> plan, int maxAttempts, CancellationToken cancellationToken)
    {
        try
        {
            for (var attempt = 1; HasSourceSchema && !await TryCommitAsync(plan, cancellationToken) && attempt < maxAttempts; attempt++)
            {
                await session.BackOffAsync(attempt, cancellationToken);
            }
        }
        finally
        {
            await session.Files.TryDeleteAsync(unused, cancellationToken);
        }
    }

    /// <returns>False if the commit has certainly failed.</returns>
    private async Task<bool> TryCommitAsync(Func<TableContents, List<List<LiveFile>>> plan, CancellationToken cancellationToken)
    {
        var contents = await TableContents.LoadAsync(session, 0, cancellationToken);
        var change = new SnapshotChange("replace") { SetsSchema = target != source };
        var editor = new ManifestEditor(session, change, target, cancellationToken);
        var groups = plan(contents);
        if (groups is [] && !change.SetsSchema)
        {
            return true;
        }

        var added = new List<string>();
        editor.Remove(contents.Dangling);
        foreach (var group in groups)
        {
            List<LiveFile> inputs = [.. group, .. group.SelectMany(static file => file.Deletes)];
            var key = string.Join('\n', inputs.Concat(group.SelectMany(static one => one.SharedDeletes)).Select(static one => one.Path));
            copies[key] = copies.GetValueOrDefault(key) ?? await CopyAsync(group, change, cancellationToken);
            editor.Remove(inputs);
            foreach (var file in AvroRows.Read(copies[key]).Select(ManifestFiles.FileOf))
            {
                added.Add((string)file[EntryIds.Path]!);
                await editor.AddAsync(target.SpecId, file);
            }
        }

        unused.ExceptWith(added);
        var mayBeCommitted = await editor.CommitAsync(contents, () => HasSourceSchema) || change.UnknownOutcomes > 0;
        unused.UnionWith(mayBeCommitted ? [] : added);
        return mayBeCommitted;
    }

    private async Task<byte[]> CopyAsync(List<LiveFile> group, SnapshotChange change, CancellationToken cancellationToken)
    {
        var shredder = new RowShredder(new(target.Schema, target.SchemaId), target.Spec, RowRules.ForStoredRows);
        var files = new OpenDataFiles(session, target);
        var entries = new List<AvroRow>();
        files.Uploaded += (_, description) =>
        {
            unused.Add((string)description[EntryIds.Path]!);
            entries.Add(change.EntryFor(description));
        };
        foreach (var file in group)
        {
            var deleted = await PositionDeletes.ReadAsync(session, file, cancellationToken);
            var reader = file.Open(session, source.Schema, cancellationToken);
            while (await reader.ReadAsync() is { } row)
            {
                if (!deleted[reader.Position])
                {
                    files.Append(shredder, shredder.Shred(row));
                    await files.UploadIfFullAsync(cancellationToken);
                }
            }
        }

        await files.UploadAsync([.. files.All], cancellationToken);
        return ManifestFiles.Write(target, "", change.Id, entries).Content;
    }
}
