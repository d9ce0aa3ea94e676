using System.Collections;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Mirrors;

/// <summary>The upserts and deletes of one commit, which it turns into position deletes. See docs/decisions/0077.</summary>
internal sealed class MirrorBatch(TableSession session, TableMetadata basis, RowKeys keys, RowShredder shredder, OpenDataFiles files)
{
    private const int PartialFieldBytes = 128;

    private readonly ChangedKeys changes = new(keys);
    private readonly Dictionary<DataFileWriter, NewFile> open = [];
    private readonly List<NewFile> uploaded = [];
    private readonly StringComparer names = session.Lake.Options.Rules.Names;
    private long partialBytes;

    public string[] KeyNames => keys.Names;

    public long MemoryBytes => changes.MemoryBytes + partialBytes;

    public void Delete(ConnectData row) => Supersede(changes.GetOrAdd(row));

    /// <summary>Adds the row that the shredder holds, and returns the memory that it takes in a file.</summary>
    public int Upsert(ConnectData row, byte[]?[] partition) => Write(changes.GetOrAdd(row), partition);

    /// <summary>Keeps the row that the shredder holds until the commit.</summary>
    public void Defer(PartialRow row)
    {
        var change = changes.GetOrAdd(row.Row);
        change.Partial = change.Partial is { } earlier ? row.After(earlier, names) : row;
        partialBytes += shredder.Row.Sum(static column => (PartialFieldBytes * column.Count) + (2L * column.Values.Length));
    }

    public void OnUploaded(DataFileWriter writer, AvroRow description)
    {
        if (open.Remove(writer, out var file))
        {
            file.Stored = new(basis, description, 0);
            uploaded.Add(file);
        }
    }

    /// <summary>Commits the rows and deletes. If another writer commits first, it searches only that writer's files again.</summary>
    /// <param name="added">The uploaded data files.</param>
    /// <param name="prepare">Adds the offsets, or returns false if the rows are no longer valid.</param>
    public async Task<bool> CommitAsync(List<AvroRow> added, Func<SnapshotChange, bool> prepare, CancellationToken cancellationToken)
    {
        await session.ReloadAsync(cancellationToken);
        for (var attempt = 1; new SnapshotChange("append") is var change && prepare(change); attempt++)
        {
            change.Properties[KeyColumnChange.Property] = string.Join(',', keys.Projection.Flatten().Select(static one => one.Field.Id));
            var head = session.Parent?.Id;
            var editor = new ManifestEditor(session, change, basis, cancellationToken);
            try
            {
                var contents = await TableContents.LoadAsync(session, keys.First.Field.Id, cancellationToken);
                await CompletePartialRowsAsync(contents, cancellationToken);
                await WriteDeletesAsync(contents, change, editor, cancellationToken);
                foreach (var file in added)
                {
                    await editor.AddAsync(basis.SpecId, file);
                }

                var isCommitted = await editor.CommitAsync(contents, () => prepare(change));
                if (isCommitted || change.UnknownOutcomes > 0)
                {
                    return isCommitted;
                }
            }
            catch (IOException)
            {
                // Another writer may have replaced a file, and expired the snapshot that had it.
                await session.ReloadAsync(cancellationToken);
                if (session.Parent?.Id == head)
                {
                    throw;
                }

                return false;
            }

            await session.BackOffAsync(attempt, cancellationToken);
        }

        await session.Files.TryDeleteAsync(added.Select(static file => (string)file[EntryIds.Path]!), cancellationToken);
        return false;
    }

    private static void Supersede(KeyChange change)
    {
        change.File?.Superseded.Add(change.Position);
        change.File = null;
        change.Partial = null;
        change.IsReplaced = true;
    }

    private int Write(KeyChange change, byte[]?[] partition)
    {
        Supersede(change);
        var size = files.Append(shredder, partition);
        change.File = open.GetValueOrDefault(files.Last) ?? (open[files.Last] = new());
        change.Position = (int)files.Last.Rows - 1;
        return size;
    }

    /// <summary>Gives each affected data file one delete file with all its deletes, or removes the data file if no row is left.</summary>
    private async Task WriteDeletesAsync(TableContents contents, SnapshotChange change, ManifestEditor editor, CancellationToken token)
    {
        foreach (var file in contents.Files)
        {
            var found = await changes.FindAsync(session, file, token);
            if (found.Count > 0 && await PositionDeletes.ReadAsync(session, file, token) is var deleted
                && found.Exists(row => !deleted[row.Position]))
            {
                found.ForEach(row => deleted[row.Position] = true);
                editor.Remove(deleted.HasAllSet() ? [file, .. file.Deletes] : file.Deletes);
                await (deleted.HasAllSet() ? Task.CompletedTask : AddAsync(file, deleted));
            }
        }

        foreach (var file in uploaded.Where(static file => file.Superseded.Count > 0))
        {
            var deleted = new BitArray(file.Stored!.Records);
            file.Superseded.ForEach(position => deleted[position] = true);
            await AddAsync(file.Stored, deleted);
        }

        async Task AddAsync(LiveFile data, BitArray deleted)
        {
            var deletes = await PositionDeletes.WriteAsync(session, data, deleted, token);
            change.Owned.Add((string)deletes[EntryIds.Path]!);
            await editor.AddAsync(data.Table.SpecId, deletes);
        }
    }

    private async Task CompletePartialRowsAsync(TableContents contents, CancellationToken token)
    {
        var partial = changes.All.Where(static change => change.Partial is not null).ToList();
        foreach (var group in partial.Where(static change => change.File is not null).GroupBy(static change => change.File!).ToList())
        {
            await CompleteFromAsync(group.Key.Stored!, group.ToDictionary(static change => change.Position), token);
        }

        // The newest row comes first, because another writer's equality deletes may have removed older ones.
        foreach (var file in contents.Files.Where(_ => partial.Count > 0).OrderByDescending(static file => file.Sequence))
        {
            var found = (await changes.FindAsync(session, file, token)).FindAll(static row => !row.Change.IsReplaced);
            if (found.Count > 0 && await PositionDeletes.ReadAsync(session, file, token) is var deleted)
            {
                await CompleteFromAsync(file, found.Where(row => !deleted[row.Position]).ToDictionary(), token);
            }
        }

        foreach (var change in partial.Where(static change => change.Partial is not null))
        {
            change.Partial!.Missing.ForEach(column => session.Lake.ReportUnavailable(session.Name, column));
            Write(change, shredder.Shred(change.Partial.Row));
        }

        await files.UploadAsync([.. files.All], token);
    }

    private async Task CompleteFromAsync(LiveFile file, Dictionary<int, KeyChange> rows, CancellationToken token)
    {
        var columns = rows.Values.SelectMany(static change => change.Partial!.Missing).Distinct().ToList();
        var reader = file.Open(session, basis.Schema.Project(columns, names), token);
        while (rows.Count > 0 && await reader.ReadAsync() is { } earlier)
        {
            if (rows.Remove(reader.Position, out var change) && change.Partial is { } update)
            {
                Write(change, shredder.Shred(update.CompleteFrom(earlier, names)));
                await files.UploadIfFullAsync(token);
            }
        }
    }
}
