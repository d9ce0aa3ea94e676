using System.Text.Json.Nodes;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>A snapshot that can be placed on any parent, so that its manifests are written once for all attempts.</summary>
internal sealed class SnapshotChange(string operation)
{
    private readonly List<(AvroRow Row, long? MinSequence)> staged = [];
    private readonly List<ChangedFile> changed = [];
    private readonly HashSet<string> partitions = [];

    public long Id { get; } = Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Gets the entries of a last manifest of data files, which the commit writes.</summary>
    public List<AvroRow> Entries { get; } = [];

    /// <summary>Gets the paths of the manifests that the new ones replace.</summary>
    public HashSet<string> Replaced { get; } = [];

    /// <summary>Gets the files that are deleted if the change turns out to be invalid.</summary>
    public List<string> Owned { get; } = [];

    /// <summary>Gets or sets the connector's offsets in the table after this change; null if they stay.</summary>
    public string? Offsets { get; set; }

    /// <summary>Gets the table properties that the commit sets.</summary>
    public Dictionary<string, string> Properties { get; } = [];

    /// <summary>Gets whether the commit also makes the schema of its files the table's schema.</summary>
    public bool SetsSchema { get; init; }

    /// <summary>Gets or sets the number of attempts that may have succeeded.</summary>
    public int UnknownOutcomes { get; set; }

    public AvroRow EntryFor(AvroRow file) =>
        new() { [EntryIds.Status] = EntryIds.Added, [EntryIds.SnapshotId] = Id, [EntryIds.File] = file };

    public void Add(AvroRow file)
    {
        Entries.Add(EntryFor(file));
        Owned.Add((string)file[EntryIds.Path]!);
    }

    /// <summary>Notes a manifest that was written for this change.</summary>
    public void Stage(AvroRow manifest, List<AvroRow> entries, PartitionField[] spec)
    {
        var isKept = entries.ToLookup(static entry => entry.Number(EntryIds.Status) == EntryIds.Existing);
        staged.Add((manifest, isKept[true].Min(static entry => entry.Number(EntryIds.Sequence))));
        Owned.Add(ManifestFiles.PathOf(manifest));
        foreach (var entry in isKept[false])
        {
            var file = ManifestFiles.FileOf(entry);
            var isAdded = entry.Number(EntryIds.Status) == EntryIds.Added;
            changed.Add(new(isAdded, ManifestFiles.ContentOf(file), file.Number(EntryIds.Records) ?? 0, file.Number(EntryIds.Bytes) ?? 0));
            partitions.Add(ManifestFiles.KeyOf(ManifestFiles.PartitionOf(spec, file)));
        }
    }

    /// <summary>Turns the parent's manifest list into this snapshot's.</summary>
    public void ApplyTo(List<AvroRow> manifests, long sequence)
    {
        manifests.RemoveAll(old => ManifestFiles.LiveFiles(old) == 0 || Replaced.Contains(ManifestFiles.PathOf(old)));
        foreach (var (manifest, minSequence) in staged)
        {
            manifest[ManifestIds.Sequence] = sequence;
            manifest[ManifestIds.MinSequence] = minSequence ?? sequence;
            manifests.Insert(0, manifest);
        }
    }

    /// <summary>Returns the summary, with all the counts that engines rely on.</summary>
    /// <param name="manifests">The snapshot's manifest list.</param>
    public JsonObject Summarize(TableSnapshot? parent, List<AvroRow> manifests)
    {
        var removesRows = operation == "append" && changed.Exists(static file => !file.IsAdded || file.Content != EntryIds.Data);
        var summary = new JsonObject { ["operation"] = removesRows ? "overwrite" : operation, ["engine-name"] = "actorbroker" };
        var data = manifests.FindAll(static manifest => manifest.Number(ManifestIds.Content) == 0);
        long? deletes = data.Count == manifests.Count ? 0 : null;
        Count("data-files", "deleted", static file => file.Content == EntryIds.Data ? 1 : 0, data.Sum(ManifestFiles.LiveFiles));
        Count("records", "deleted", RowsOf(EntryIds.Data),
            data.Sum(static manifest => manifest.Number(ManifestIds.AddedRows) + manifest.Number(ManifestIds.ExistingRows)));
        Count("files-size", "removed", static file => file.Bytes, null);
        Count("delete-files", "removed", static file => file.Content == EntryIds.Data ? 0 : 1, deletes);
        Count("position-deletes", "removed", RowsOf(EntryIds.PositionDeletes), deletes);
        Count("equality-deletes", "removed", RowsOf(EntryIds.EqualityDeletes), deletes);
        Set("changed-partition-count", partitions.Count);
        return summary;

        static Func<ChangedFile, long> RowsOf(long content) => file => file.Content == content ? file.Records : 0;

        void Count(string name, string removal, Func<ChangedFile, long> measure, long? recounted)
        {
            var added = changed.Where(static file => file.IsAdded).Sum(measure);
            var removed = changed.Sum(measure) - added;
            long? previous = parent is null ? 0 : long.TryParse(parent.Summary("total-" + name), out var total) ? total : null;
            Set("added-" + name, added == 0 && name.Contains("delete", StringComparison.Ordinal) ? null : added);
            Set($"{removal}-{name}", removed == 0 ? null : removed);
            Set("total-" + name, (previous + added - removed) ?? recounted);
        }

        void Set(string name, long? value)
        {
            if (value is { } number)
            {
                summary[name] = ManifestFiles.Text(number);
            }
        }
    }

    private readonly record struct ChangedFile(bool IsAdded, long Content, long Records, long Bytes);
}
