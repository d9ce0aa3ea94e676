using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Mirrors;

/// <summary>Merges a mirror's small files, and rewrites those of which a quarter is deleted. Their delete files go with them.</summary>
internal sealed class MirrorCompactor(TableSession session)
{
    private const int MinDeletedRows = 1000;
    private const int MaxAttempts = 3;

    public Task RunAsync(CancellationToken cancellationToken) =>
        new TableRewriter(session, session.Metadata, session.Metadata).RunAsync(Plan, MaxAttempts, cancellationToken);

    private static bool IsSparse(LiveFile file) =>
        file.Deletes.Sum(static deletes => (long)deletes.Records) >= Math.Max(MinDeletedRows, file.Records / 4);

    private List<List<LiveFile>> Plan(TableContents contents)
    {
        var maxBytes = Math.Min(session.TargetFileBytes, session.Lake.Context.BufferLimitBytes / 3);
        var groups = new List<List<LiveFile>>();
        var own = contents.Files.Where(static file => DataFileWriter.SchemaIdOf(file.Path) is not null && !file.HasEqualityDeletes);
        foreach (var partition in own.GroupBy(static file => file.PartitionKey))
        {
            var small = partition.Where(file => file.Bytes <= maxBytes / 2).ToList();
            var merged = small.Count < session.Lake.Options.MinManifests
                ? []
                : TableCompactor.SelectSmallest(small, static file => file.Bytes, maxBytes);
            if (merged.Count > 1)
            {
                groups.Add([.. merged.OrderBy(static file => file.Sequence)]);
            }

            groups.AddRange(partition.Except(merged.Count > 1 ? merged : []).Where(IsSparse).Select(static file => (List<LiveFile>)[file]));
        }

        var total = 0L;
        return [.. groups.TakeWhile(group => (total += group.Sum(static file => file.Bytes)) <= TableCompactor.MaxBytesPerRun)];
    }
}
