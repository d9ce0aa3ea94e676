using System.Text.Json.Nodes;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Iceberg.Tables;

/// <summary>Removes a branch's old snapshots, and the files that only they use. A table opts in with its maximum age.</summary>
internal sealed class SnapshotExpiry(TableSession session)
{
    public const string MaxAgeProperty = "history.expire.max-snapshot-age-ms";

    private const int MaxSnapshotsPerRun = 100;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var before = session.Metadata;
        var expired = Select(before);
        if (expired.Count < session.Lake.Options.MinManifests)
        {
            return;
        }

        var removal = new JsonObject
        {
            ["action"] = "remove-snapshots",
            ["snapshot-ids"] = new JsonArray([.. expired.Select(static snapshot => (JsonNode)snapshot.Id)]),
        };
        if (await session.TryUpdateAsync([session.RequireHead()], [removal], cancellationToken))
        {
            expired.RemoveAll(snapshot => session.Metadata.Snapshots.ContainsKey(snapshot.Id));
            var unused = await FindUnusedAsync(expired, cancellationToken);
            await session.Files.TryDeleteAsync(
                unused.Where(path => path.StartsWith(before.DataPath(""), StringComparison.Ordinal)
                    || path.StartsWith(before.MetadataPath(""), StringComparison.Ordinal)), cancellationToken);
        }
    }

    private List<TableSnapshot> Select(TableMetadata table)
    {
        if (table.Number(MaxAgeProperty) is not { } maxAgeMs || table.IsDisabled("gc.enabled"))
        {
            return [];
        }

        var nowMs = session.Lake.Context.Time.ExpiryNowMs();
        var kept = new HashSet<long>();
        foreach (var name in table.Refs.Select(static entry => entry.Key).Append(session.Branch))
        {
            var settings = table.Refs[name];
            var count = (long?)settings?["min-snapshots-to-keep"] ?? table.Number("history.expire.min-snapshots-to-keep") ?? 1;
            var ageMs = (long?)settings?["max-snapshot-age-ms"] ?? maxAgeMs;
            var isBranch = (string?)settings?["type"] != "tag";
            kept.UnionWith(table.History(name)
                .TakeWhile((snapshot, index) => index == 0 || (isBranch && (index < count || nowMs - snapshot.TimestampMs < ageMs)))
                .Select(static snapshot => snapshot.Id));
        }

        return [.. table.History(session.Branch).Where(snapshot => !kept.Contains(snapshot.Id)).TakeLast(MaxSnapshotsPerRun)];
    }

    private async Task<List<string>> FindUnusedAsync(List<TableSnapshot> expired, CancellationToken cancellationToken)
    {
        // A snapshot has only what its parent has and what it adds. So an old file is in use only if a snapshot that has lost its
        // parent has it, or one from which the expired ones have forked, or if a writer has added it again, which the heads show.
        var table = session.Metadata;
        var heads = table.Refs.Select(entry => table.Head(entry.Key)).Append(table.Head(session.Branch)).OfType<TableSnapshot>();
        var roots = table.Snapshots.Values.Where(snapshot => snapshot.ParentId is not { } parent || !table.Snapshots.ContainsKey(parent));
        var forks = expired.Select(snapshot => table.Snapshots.GetValueOrDefault(snapshot.ParentId ?? -1)).OfType<TableSnapshot>();
        var used = await ListAsync(roots.Union(forks).Union(heads), cancellationToken);
        var unused = (await ListAsync(expired, cancellationToken)).Where(entry => !used.ContainsKey(entry.Key)).ToList();
        var files = new HashSet<string>();
        foreach (var (_, manifest) in unused.Where(static entry => entry.Value.Number(ManifestIds.DeletedFiles) > 0))
        {
            files.UnionWith(Paths(await session.ReadEntriesAsync(manifest, cancellationToken), isDeleted: true));
        }

        foreach (var manifest in used.Values.TakeWhile(_ => files.Count > 0))
        {
            files.ExceptWith(Paths(await session.ReadEntriesAsync(manifest, cancellationToken), isDeleted: false));
        }

        return [.. files, .. unused.Select(static entry => entry.Key), .. expired.Select(static snapshot => snapshot.ManifestList)];

        static IEnumerable<string> Paths(IEnumerable<AvroRow> entries, bool isDeleted) => entries
            .Where(entry => entry.Number(EntryIds.Status) == EntryIds.Deleted == isDeleted)
            .Select(static entry => (string)ManifestFiles.FileOf(entry)[EntryIds.Path]!);
    }

    private async Task<Dictionary<string, AvroRow>> ListAsync(IEnumerable<TableSnapshot> snapshots, CancellationToken cancellationToken)
    {
        var manifests = new Dictionary<string, AvroRow>();
        foreach (var snapshot in snapshots)
        {
            (await session.ReadManifestsAsync(snapshot, cancellationToken)).ForEach(row => manifests[ManifestFiles.PathOf(row)] = row);
        }

        return manifests;
    }
}
