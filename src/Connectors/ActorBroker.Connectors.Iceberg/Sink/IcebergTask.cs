using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>Routes a task's records, and commits them with their offsets. See docs/decisions/0055.</summary>
/// <remarks>After any failure or conflict, it drops its rows and resumes from the tables, which alone decide what is written.</remarks>
internal sealed class IcebergTask(Lakehouse lake, SinkTaskContext task)
{
    private readonly TableRouter router = new(lake.Options);
    private readonly TableSet tables = new(lake);
    private readonly PartitionCursors cursors = new(lake, task);
    private readonly DeadLetterRows deadLetterRows = new();
    private readonly HashSet<SinkPartition> suspended = [];
    private long committedAt = lake.Context.Time.GetTimestamp();
    private bool mustResume;
    private bool isReporting;
    private RetriableConnectException? outage;
    private long unrouted;
    private (long Count, SinkPartition Partition, long Offset, string Reason) rejected;

    private bool IsDue =>
        tables.IsFull || (lake.Context.Time.GetElapsedTime(committedAt) >= lake.Options.CommitInterval && !tables.Audit.IsWaiting);

    private bool CanConfirm => tables.Audit is { IsEmpty: false, IsWaiting: false };

    public string DescribeOffset(SinkPartition partition) => cursors[partition].Metadata;

    public Task OpenAsync(IReadOnlyList<SinkPartition> partitions, CancellationToken cancellationToken) => GuardAsync(async () =>
    {
        try
        {
            await (mustResume ? Task.CompletedTask : CommitAsync(cancellationToken));
        }
        finally
        {
            partitions.ToList().ForEach(cursors.Add);
        }

        await ResumeAsync(cancellationToken);
    });

    public void Close(IReadOnlyList<SinkPartition> partitions)
    {
        // The open files can have rows of these partitions.
        partitions.ToList().ForEach(cursors.Remove);
        mustResume = true;
    }

    public async Task WriteAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        cursors.NoteStarts(records);
        if (!mustResume && cursors.IsAnyTruncated)
        {
            // The rows in memory may be the last copy of their records.
            await GuardAsync(() => CommitAsync(cancellationToken));
            mustResume = true;
        }

        if (outage is null)
        {
            await GuardAsync(() => mustResume ? ResumeAsync(cancellationToken) : AppendAsync(records, cancellationToken));
        }

        (var failure, outage) = (outage, null);
        if (failure is not null)
        {
            throw failure;
        }

        if (IsDue || CanConfirm)
        {
            task.RequestCommit();
        }
    }

    public async Task FlushAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken)
    {
        var isDue = IsDue;
        if (!mustResume && (isDue || task.IsFinalFlush))
        {
            await GuardAsync(async () =>
            {
                mustResume = await cursors.FindRecreatedAsync(cancellationToken);
                await (mustResume ? Task.CompletedTask : AdvanceAsync(offsets, cancellationToken));
                var written = await CommitAsync(cancellationToken);
                await MaintainAsync(isDue && !task.IsFinalFlush ? written : [], cancellationToken);
            });
        }

        if (!mustResume && (CanConfirm || task.IsFinalFlush))
        {
            await GuardAsync(() => ConfirmAsync(cancellationToken));
        }

        foreach (var partition in offsets.Keys.ToList())
        {
            offsets.Remove(partition);
            if (!mustResume && cursors[partition].Confirmed is { } confirmed)
            {
                offsets[partition] = confirmed;
            }
        }
    }

    /// <summary>Keeps an outage for the next batch, where the worker shows it and backs off.</summary>
    private async Task GuardAsync(Func<Task> action)
    {
        try
        {
            await action();
        }
        catch (Exception error) when (error is RetriableConnectException or StaleTableException or TableFailedException)
        {
            (mustResume, outage) = (true, error as RetriableConnectException);
            IcebergTrace.Rewinding(lake.Context.Logger, error.Message);
        }
    }

    /// <summary>Moves to the worker's offsets, which also cover filtered records and transaction markers.</summary>
    private async Task AdvanceAsync(IDictionary<SinkPartition, long> offsets, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var (partition, offset) in offsets.Where(entry => !suspended.Contains(entry.Key)))
            {
                var cursor = cursors[partition];
                await (offset > cursor.Next + 1 ? cursors.CheckGapAsync(cursor, offset, cancellationToken) : Task.CompletedTask);
                cursor.Next = offset;
                cursor.LeaderEpoch = task.Locate(partition, offset).LeaderEpoch;
            }
        }
        catch (PermanentConnectException)
        {
            // The topic may no longer have the records before the gap either.
            await CommitAsync(cancellationToken);
            throw;
        }
    }

    private async Task ResumeAsync(CancellationToken cancellationToken)
    {
        await tables.DiscardAsync(cancellationToken);
        tables.IsolatesFailures = !router.Broadcasts && cursors.All.DistinctBy(static cursor => cursor.Partition.Topic).Count() > 1;
        var listed = new List<TableWriter>();
        foreach (var name in router.Listed)
        {
            listed.Add(await tables.OpenAsync(name, cancellationToken));
            if (listed[^1] is { Offsets.Count: 0, Session: { } session }
                && session.Metadata.History(session.Branch).Any(static snapshot => snapshot.Summary("kafka.connect.commit-id") is not null))
            {
                IcebergTrace.TakingOver(lake.Context.Logger, name.Text);
            }
        }

        await cursors.ResumeAsync(listed, router.Broadcasts, cancellationToken);
        (mustResume, unrouted, rejected) = (false, 0, default);
    }

    private async Task AppendAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        PartitionCursor? cursor = null;
        var isChecked = false;
        suspended.ExceptWith(records.Select(static record => record.Origin));
        for (var i = 0; i < records.Count; i++)
        {
            var record = records[i];
            if (suspended.Count > 0 && suspended.Contains(record.Origin))
            {
                continue;
            }

            if (cursor is null || cursor.Partition != record.Origin)
            {
                (cursor, isChecked) = (cursors[record.Origin], false);
            }

            if (record.Offset < cursor.Next && await cursors.FindRecreatedAsync(cancellationToken))
            {
                mustResume = true;
                await CommitAsync(cancellationToken);
                return;
            }

            if (record.Offset < cursor.Next)
            {
                // The log was truncated. The rows in memory are committed with the position in the log that they came from.
                await CommitAsync(cancellationToken);
                cursor.Rewind(record.Offset);
            }

            try
            {
                // The worker's consumer skips deleted records only between fetches, so one check for each run of records finds that.
                if (record.Offset > cursor.Next && (!isChecked || record.Offset > cursor.Next + records.Count))
                {
                    isChecked = true;
                    await cursors.CheckGapAsync(cursor, record.Offset, cancellationToken);
                }

                cursor.TimestampMs = Math.Max(cursor.TimestampMs, record.Record.Timestamp ?? -1);
                cursor.LeaderEpoch = record.LeaderEpoch;
                await RouteAsync(cursor, record, cancellationToken);
                cursor.Next = record.Offset + 1;
            }
            catch (Exception error) when (!mustResume && (isReporting || TableFailedException.IsCause(error)))
            {
                // The partition stops here. The records before this one are good.
                isReporting = false;
                await CommitAsync(cancellationToken);
                if (error is RetriableConnectException or OperationCanceledException || !task.TrySuspend(record, error))
                {
                    throw;
                }

                suspended.Add(record.Origin);
            }

            if (tables.IsFull)
            {
                await MaintainAsync(await CommitAsync(cancellationToken), cancellationToken);
            }
        }
    }

    private async ValueTask RouteAsync(PartitionCursor cursor, SinkRecord record, CancellationToken cancellationToken)
    {
        var data = record.Record.Value;
        if (data.Value is null && !lake.Options.AppliesTombstones)
        {
            return;
        }

        TableName[] targets = [];
        try
        {
            targets = router.Route(data.Value);
            unrouted += targets.Length == 0 ? 1 : 0;
        }
        catch (ConnectDataException error)
        {
            await RejectAsync(cursor, record, null, error, cancellationToken);
        }

        foreach (var name in targets)
        {
            try
            {
                await AppendAsync(name, cursor, record, record.Record, cancellationToken);
            }
            catch (ConnectDataException error) when (!mustResume)
            {
                await RejectAsync(cursor, record, name.Text, error, cancellationToken);
            }
        }
    }

    private async ValueTask AppendAsync(
        TableName name, PartitionCursor cursor, SinkRecord record, ConnectRecord row, CancellationToken cancellationToken)
    {
        var table = tables.Find(name) ?? await LoadAsync(name, cancellationToken);
        if (table.Contains(cursor, record))
        {
            return;
        }

        if (tables.Failed.Contains(name))
        {
            await ProbeAsync(name, cursor, record, row, cancellationToken);
        }
        else if (await table.WriteAsync(cursor, record.Offset, row, cancellationToken) is { } size)
        {
            await tables.ChargeAsync(size, cancellationToken);
        }
        else
        {
            await CommitAsync(cancellationToken);
            await AppendAsync(name, cursor, record, row, cancellationToken);
        }
    }

    /// <summary>Commits a single record to a table that has failed, so that another failure stops only that record's partition.</summary>
    private async Task ProbeAsync(TableName name, PartitionCursor cursor, SinkRecord record, ConnectRecord row, CancellationToken token)
    {
        await CommitAsync(token);
        var table = new TableWriter(lake, name, await lake.OpenAsync(name, token));
        if (!table.Contains(cursor, record) && await table.WriteAsync(cursor, record.Offset, row, token) is not null && table.HasRows)
        {
            tables.Audit.Add(await table.CommitAsync(cursors.All, token) ? table : throw new StaleTableException(name), cursors.All);
            tables.Failed.Remove(name);
        }
    }

    private async Task<TableWriter> LoadAsync(TableName name, CancellationToken cancellationToken)
    {
        // A table that was rolled back gets its records again.
        var table = await tables.OpenAsync(name, cancellationToken);
        return router.Broadcasts && router.Listed.Contains(name) && cursors.All.Any(cursor => table.StoredOffset(cursor) < cursor.Stored)
            ? throw new StaleTableException(name)
            : table;
    }

    private async Task RejectAsync(
        PartitionCursor cursor, SinkRecord record, string? table, Exception cause, CancellationToken cancellationToken)
    {
        if (lake.Options.DeadLetterTable == "")
        {
            // The worker throws its own exception unless it tolerates the record.
            isReporting = true;
            await task.ReportAsync(
                record, table is null ? cause : new ConnectDataException($"Table {table}: {cause.Message}", cause), cancellationToken);
            isReporting = false;
            return;
        }

        var letter = record.Record with { Value = deadLetterRows.Describe(record, table, cause) };
        await AppendAsync(new(lake.Options.DeadLetterTable), cursor, record, letter, cancellationToken);
        rejected = (rejected.Count + 1, record.Origin, record.Offset, cause.Message);
    }

    private async Task MaintainAsync(List<TableWriter> written, CancellationToken cancellationToken)
    {
        var sessions = written.Where(table => table.HasRows && lake.Options.Maintains).Select(static table => table.Session!).ToList();
        written.Clear();
        foreach (var session in sessions)
        {
            await tables.MaintainAsync(session, cancellationToken);
        }
    }

    /// <summary>Lets the group's offsets follow the commits so far.</summary>
    private async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        await tables.Audit.RunAsync(cancellationToken);
        foreach (var cursor in cursors.All)
        {
            cursor.Confirmed = cursor.Committed;
        }
    }

    private async Task<List<TableWriter>> CommitAsync(CancellationToken cancellationToken)
    {
        // This commit's offsets would hide the loss of the previous one.
        await ConfirmAsync(cancellationToken);

        // A commit that fails has dropped rows, so no later one may move the offsets.
        var wasResuming = mustResume;
        mustResume = true;
        var written = await tables.CommitAsync(cursors.All, cancellationToken);
        mustResume = wasResuming;
        var listed = written.FindAll(table => router.Listed.Contains(table.Name));
        foreach (var cursor in cursors.All)
        {
            (cursor.Committed, cursor.Confirmed) = (cursor.Next, tables.Audit.IsEmpty ? cursor.Next : cursor.Confirmed);
            cursor.Stored = listed.Count == router.Listed.Length ? PartitionCursors.StoredIn(listed, cursor) : cursor.Stored;
        }

        if (unrouted > 0)
        {
            IcebergTrace.Unrouted(lake.Context.Logger, unrouted);
        }

        if (rejected is ( > 0 and var count, var partition, var offset, var reason))
        {
            IcebergTrace.DeadLettered(lake.Context.Logger, count, lake.Options.DeadLetterTable, partition, offset, reason);
        }

        (committedAt, unrouted, rejected) = (lake.Context.Time.GetTimestamp(), 0, default);
        return written;
    }
}
