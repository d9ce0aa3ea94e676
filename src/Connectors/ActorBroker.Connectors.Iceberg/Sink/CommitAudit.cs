using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>Checks that a REST catalog still has the commits that it has acknowledged.</summary>
/// <remarks>
/// A catalog without an atomic swap, such as SeaweedFS 4.18, acknowledges two concurrent commits and keeps only the later one.
/// </remarks>
internal sealed class CommitAudit(Lakehouse lake)
{
    /// <summary>The time that a concurrent commit gets to finish.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    private readonly Queue<(TableName Table, List<KeyValuePair<SinkPartition, TableOffset>> Offsets)> pending = [];
    private long committedAt;

    public bool IsEmpty => pending.Count == 0;

    /// <summary>Gets whether <see cref="RunAsync"/> would wait.</summary>
    public bool IsWaiting => !IsEmpty && Remaining > TimeSpan.Zero;

    private TimeSpan Remaining => Delay - lake.Context.Time.GetElapsedTime(committedAt);

    /// <summary>Notes a writer's commit.</summary>
    public void Add(TableWriter writer, IEnumerable<PartitionCursor> cursors)
    {
        if (!lake.Options.UsesNodeCatalog)
        {
            var own = cursors.Select(static cursor => cursor.Partition).ToHashSet();
            pending.Enqueue((writer.Name, [.. writer.Offsets.Where(entry => own.Contains(entry.Key))]));
            committedAt = lake.Context.Time.GetTimestamp();
        }
    }

    /// <exception cref="StaleTableException">A table has lost a commit.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!IsEmpty && Remaining is var wait && wait > TimeSpan.Zero)
        {
            await Task.Delay(wait, lake.Context.Time, cancellationToken);
        }

        while (pending.TryPeek(out var commit))
        {
            var stored = (await lake.OpenAsync(commit.Table, cancellationToken))?.ReadOffsets() ?? [];
            pending.Dequeue();
            if (commit.Offsets.Exists(entry => !stored.TryGetValue(entry.Key, out var offset) || offset.Next < entry.Value.Next))
            {
                IcebergTrace.CommitLost(lake.Context.Logger, commit.Table.Text);
                throw new StaleTableException(commit.Table);
            }
        }
    }
}
