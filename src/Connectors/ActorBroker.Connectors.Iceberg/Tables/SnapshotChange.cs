using System.Text.Json.Nodes;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>A snapshot that can be placed on any parent, so that its manifest is written once for all attempts.</summary>
internal sealed class SnapshotChange(string operation)
{
    public long Id { get; } = Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Gets the entries of the new manifest.</summary>
    public List<AvroRow> Entries { get; } = [];

    /// <summary>Gets the paths of the manifests that the new one replaces.</summary>
    public HashSet<string> Replaced { get; } = [];

    /// <summary>Gets or sets the connector's offsets in the table after this change; null if they stay.</summary>
    public string? Offsets { get; set; }

    public IEnumerable<string> AddedPaths => Files(EntryIds.Added).Select(static file => (string)file[EntryIds.Path]!);

    public void Add(AvroRow file) =>
        Entries.Add(new() { [EntryIds.Status] = EntryIds.Added, [EntryIds.SnapshotId] = Id, [EntryIds.File] = file });

    /// <summary>Returns the summary, with all the counts that engines rely on.</summary>
    /// <param name="manifests">The snapshot's manifest list.</param>
    public JsonObject Summarize(TableSnapshot? parent, List<AvroRow> manifests, PartitionField[] spec)
    {
        var summary = new JsonObject { ["operation"] = operation, ["engine-name"] = "actorbroker" };
        var data = manifests.FindAll(static manifest => manifest.Number(ManifestIds.Content) == 0);
        Count("data-files", "deleted", static _ => 1, data.Sum(ManifestFiles.LiveFiles));
        Count("records", "deleted", static file => file.Number(EntryIds.Records),
            data.Sum(static manifest => manifest.Number(ManifestIds.AddedRows) + manifest.Number(ManifestIds.ExistingRows)));
        Count("files-size", "removed", static file => file.Number(EntryIds.Bytes), parent is null ? Sum(EntryIds.Added, Size) : null);
        foreach (var name in (string[])["delete-files", "position-deletes", "equality-deletes"])
        {
            Set("total-" + name, Previous(name) ?? (data.Count == manifests.Count ? 0 : null));
        }

        Set("changed-partition-count", Files(EntryIds.Added).Concat(Files(EntryIds.Deleted))
            .Select(file => ManifestFiles.KeyOf(ManifestFiles.PartitionOf(spec, file))).Distinct().Count());
        return summary;

        static long? Size(AvroRow file) => file.Number(EntryIds.Bytes);

        long Sum(long status, Func<AvroRow, long?> measure) => Files(status).Sum(measure) ?? 0;

        long? Previous(string name) => long.TryParse(parent?.Summary("total-" + name), out var total) ? total : null;

        void Count(string name, string removal, Func<AvroRow, long?> measure, long? recounted)
        {
            var (added, removed) = (Sum(EntryIds.Added, measure), Sum(EntryIds.Deleted, measure));
            Set("added-" + name, added);
            Set($"{removal}-{name}", removed == 0 ? null : removed);
            Set("total-" + name, (Previous(name) + added - removed) ?? recounted);
        }

        void Set(string name, long? value)
        {
            if (value is { } number)
            {
                summary[name] = ManifestFiles.Text(number);
            }
        }
    }

    private IEnumerable<AvroRow> Files(long status) =>
        Entries.Where(entry => entry.Number(EntryIds.Status) == status).Select(ManifestFiles.FileOf);
}
