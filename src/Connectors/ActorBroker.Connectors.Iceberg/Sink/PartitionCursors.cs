using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Iceberg.Tables;
using ActorBroker.Model;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>A task's partitions: where each resumes, and whether its topic has lost records or been created again.</summary>
internal sealed class PartitionCursors(Lakehouse lake, SinkTaskContext task)
{
    private readonly Dictionary<SinkPartition, PartitionCursor> cursors = [];
    private readonly IMirrorHistory? mirrors = lake.Context.Services?.GetService(typeof(IMirrorHistory)) as IMirrorHistory;

    public IReadOnlyCollection<PartitionCursor> All => cursors.Values;

    /// <summary>Gets whether a cluster link has truncated one of the partitions since it was resumed.</summary>
    public bool IsAnyTruncated => All.Any(cursor => FindMirror(cursor)?.TruncationEpoch > cursor.Log.TruncationEpoch);

    public PartitionCursor this[SinkPartition partition] => cursors[partition];

    public void Add(SinkPartition partition) => cursors[partition] = new(partition);

    public void Remove(SinkPartition partition) => cursors.Remove(partition);

    /// <summary>Returns the lowest offset of the tables, or -1 unless all have one.</summary>
    public static long StoredIn(IEnumerable<TableWriter> tables, PartitionCursor cursor) =>
        tables.Select(table => table.StoredOffset(cursor) ?? -1).DefaultIfEmpty(-1).Min();

    /// <summary>Notes where the partitions of a batch start, so that the batch can be read again.</summary>
    public void NoteStarts(IReadOnlyList<SinkRecord> records)
    {
        for (var i = 0; i < records.Count; i++)
        {
            if (i == 0 || records[i].Origin != records[i - 1].Origin)
            {
                cursors[records[i].Origin].First ??= records[i].Offset;
            }
        }
    }

    /// <summary>Reads the topics' ids, and returns whether one has changed.</summary>
    public async Task<bool> FindRecreatedAsync(CancellationToken cancellationToken)
    {
        var hasChanged = false;
        foreach (var topic in All.GroupBy(static cursor => cursor.Partition.Topic))
        {
            var id = await task.GetTopicIdAsync(topic.Key, cancellationToken) ?? "";
            foreach (var cursor in topic)
            {
                if (cursor.TopicId is not null && cursor.TopicId != id)
                {
                    (hasChanged, cursor.IsRecreated, cursor.First) = (true, true, 0);
                }

                cursor.TopicId = id;
            }
        }

        return hasChanged;
    }

    /// <summary>Moves each partition to the first record that a table may not have. The tables skip those that they do have.</summary>
    /// <param name="listed">The tables that the settings name.</param>
    /// <param name="broadcasts">Whether each of them gets every record, so that its offset is never left behind.</param>
    public async Task ResumeAsync(List<TableWriter> listed, bool broadcasts, CancellationToken cancellationToken)
    {
        await FindRecreatedAsync(cancellationToken);
        foreach (var cursor in All)
        {
            await ResumeAsync(cursor, listed, broadcasts, cancellationToken);
        }
    }

    /// <summary>Checks offsets that the task was not given. Transaction markers, compaction and filters leave such gaps too.</summary>
    /// <exception cref="PermanentConnectException">The topic has deleted records that the tables do not have.</exception>
    public async Task CheckGapAsync(PartitionCursor cursor, long offset, CancellationToken cancellationToken)
    {
        var expected = Math.Max(cursor.Next!.Value, cursor.Stored);
        if (offset <= expected || await task.GetLogStartAsync(cursor.Partition, cancellationToken) is var start && start <= expected)
        {
            return;
        }

        var end = Math.Min(start, offset);
        IcebergTrace.RecordsLost(lake.Context.Logger, cursor.Partition, expected, end - 1);
        if (!lake.Options.SkipsGaps)
        {
            throw new PermanentConnectException(
                $"The offsets {expected} to {end - 1} of {cursor.Partition} were deleted before they reached the table. To continue "
                + $"without them, stop the connector and set its offset to {end}, or set {IcebergSinkOptions.GapSetting}.");
        }
    }

    private MirrorHistory? FindMirror(PartitionCursor cursor) => cursor.TopicId is { } id ? mirrors?.Find(cursor.Partition, id) : null;

    private async Task ResumeAsync(PartitionCursor cursor, List<TableWriter> listed, bool broadcasts, CancellationToken cancellationToken)
    {
        // A group loses its offsets with their topic. If they name another id, they came with a mirror or a backup of it.
        var checkpoint = await task.GetCheckpointAsync(cursor.Partition, cancellationToken);
        var known = PartitionCursor.ParseMetadata(checkpoint?.Metadata);
        (checkpoint, known) = cursor.IsRecreated && known?.Origin != cursor.TopicId ? (null, null) : (checkpoint, known);
        (cursor.Origin, cursor.Committed, cursor.Confirmed, cursor.TimestampMs) = (known?.Origin ?? cursor.TopicId!, null, null, -1);

        var (previous, mirror) = (cursor.Log, FindMirror(cursor));
        (cursor.Log, cursor.Mirror) = (new(cursor.TopicId!, mirror?.TruncationEpoch ?? -1), mirror);
        cursor.First = previous.TopicId == cursor.TopicId ? Limit(cursor.First, previous) : cursor.First;
        var committed = Limit(checkpoint?.Offset, known?.Log);
        cursor.GroupOffset = committed ?? 0;
        cursor.Stored = StoredIn(listed, cursor);
        WarnAboutTables(cursor, listed, known?.Stored >= 0 ? committed : null);

        var wasRolledBack = broadcasts && cursor.Stored >= 0 && cursor.Stored < known?.Stored && cursor.Stored < committed;
        cursor.Next = wasRolledBack || (committed is null && cursor.Stored >= 0) ? cursor.Stored : committed ?? cursor.First;
        cursor.LeaderEpoch = LogPosition.NoEpoch;
        if (cursor.Next is { } start)
        {
            // The worker has the epoch of the group's offset.
            var stored = listed.Select(table => table.StoredPosition(cursor)).Where(position => position?.Offset == start);
            task.Seek(cursor.Partition, stored.MinBy(static position => position!.Value.LeaderEpoch) ?? LogPosition.At(start));
        }

        long? Limit(long? offset, LogVersion? log) => cursor.FindSharedEnd(log) is { } end && end < offset ? end : offset;
    }

    /// <param name="written">The group's offset, if all listed tables have had the records before it.</param>
    private void WarnAboutTables(PartitionCursor cursor, List<TableWriter> listed, long? written)
    {
        var offsets = listed.Where(table => table.Offsets.ContainsKey(cursor.Partition))
            .Select(table => (Stored: table.Offsets[cursor.Partition], Usable: table.StoredOffset(cursor))).ToList();
        if (offsets.Exists(static offset => offset.Usable is null))
        {
            IcebergTrace.TopicRecreated(lake.Context.Logger, cursor.Partition);
        }
        else if (offsets.Find(static offset => offset.Usable < offset.Stored.Next) is ({ } stored, { } end))
        {
            IcebergTrace.LogDiverged(lake.Context.Logger, end, stored.Next - 1, cursor.Partition);
        }
        else if (cursor.Stored < 0 && written is { } offset)
        {
            IcebergTrace.TableEmptied(lake.Context.Logger, cursor.Partition, offset);
        }
    }
}
