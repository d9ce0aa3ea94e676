using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Connects, reconciles the offset with the slot, takes a snapshot if one is needed, and streams until an error.</summary>
internal sealed class CaptureAttempt(CaptureState state, SourceTaskContext task, CancellationToken cancellationToken)
{
    private readonly CdcSettings settings = state.Settings;
    private readonly CdcOptions options = state.Settings.Options;
    private readonly bool isReconnection = state.Yielded is not null;
    private PgSlot? slot;
    private long storedCommit;

    private enum StartMode
    {
        Stream,
        Snapshot,

        /// <summary>Rows of an interrupted snapshot may be delivered, so their changes, above all deletes, must be too.</summary>
        CatchUpThenSnapshot,
    }

    public async IAsyncEnumerable<SourceBatch> ReadAsync()
    {
        // The records that a failed attempt left behind are after the offset, and are read again.
        state.Records.Take();
        settings.Requests.Rewind();
        await using var session = await PgSession.OpenAsync(settings, cancellationToken);
        var catalog = await PgCatalog.LoadAsync(session, settings);
        var mode = await PrepareAsync(session);
        state.Offset.TopicId = options.FlushDelay > TimeSpan.Zero ? task.OffsetTopicId : null;
        if (mode != StartMode.Stream && options.SnapshotMode is not ("no_data" or "never"))
        {
            await foreach (var batch in SnapshotAsync(catalog, mode))
            {
                yield return batch;
            }

            await Task.Delay(options.StreamingDelay, settings.Context.Time, cancellationToken);
        }
        else if (settings.Streams && slot is null)
        {
            state.Offset.Commit = await PgSlot.CreateAsync(settings, null, isTemporary: false, cancellationToken);
        }

        if (settings.Streams)
        {
            state.Offset.Snapshot = null;
            await foreach (var batch in StreamAsync(catalog, until: null))
            {
                yield return batch;
            }
        }
    }

    private async Task<StartMode> PrepareAsync(PgSession session)
    {
        var locks = new BoundedLock(task, settings.Context.Time, options.LockTimeoutMs);
        var isNewPublication = settings.Streams && !isReconnection
            && await new PgPublication(session, settings).EnsureAsync(locks, cancellationToken);
        slot = settings.Streams ? await PgSlot.WaitUntilFreeAsync(session, settings, cancellationToken) : null;

        // The offset is read after the slot, which a previous task can advance until it stops.
        var stored = state.Yielded ?? await task.GetOffsetAsync(state.Partition, cancellationToken);
        settings.Gaps.Load(task, stored);
        var offset = state.Offset = stored is null ? new() : CaptureOffset.Parse(stored);
        var needsSnapshot = stored is null || offset.Snapshot is not null || (options.SnapshotMode == "always" && !isReconnection);
        if (!settings.Streams)
        {
            return needsSnapshot ? StartMode.Snapshot : StartMode.Stream;
        }

        var endOfWal = await session.CurrentLsnAsync();
        var (history, divergence) = await PgHistory.CompareAsync(settings, offset.History, offset.Furthest, cancellationToken);
        offset.History = history;
        if ((FindGap(endOfWal) ?? divergence) is { } gap)
        {
            needsSnapshot |= options.SnapshotMode is "when_needed" or "always";
            if (stored is not null)
            {
                AcceptGap(gap, needsSnapshot);
            }

            if (slot is { IsLost: true })
            {
                await PgSlot.DropAsync(session, settings);
                slot = null;
            }

            state.Offset = new() { Commit = slot?.Confirmed ?? 0, Snapshot = stored is null ? null : SnapshotCursor.Unknown };
            state.Offset.SignalPosition = offset.SignalPosition;
            state.Offset.History = history;
            return needsSnapshot ? StartMode.Snapshot : StartMode.Stream;
        }

        if (options.FlushDelay > TimeSpan.Zero && offset is { Snapshot: null, TopicId: { } writtenTo } && writtenTo != task.OffsetTopicId)
        {
            // The offset was mirrored or restored, so each partition of the topics may end before it or after it.
            (offset.Commit, offset.Partial, offset.ReplayUntil) = (slot!.Confirmed, null, endOfWal);
            settings.Logger.Replaying(options.SlotName, PgSlot.FormatLsn(slot.Confirmed));
        }

        storedCommit = isReconnection ? 0 : offset.Commit;
        offset.Commit = Math.Max(offset.Commit, slot!.Confirmed);

        // Without transactions, rows are delivered before the first offset is stored.
        var wasInterrupted = offset.Snapshot is not null || (stored is null && !state.IsExactlyOnce && !isNewPublication);
        return wasInterrupted ? StartMode.CatchUpThenSnapshot : needsSnapshot ? StartMode.Snapshot : StartMode.Stream;
    }

    /// <summary>Returns why the slot cannot deliver all changes after the offset, or null.</summary>
    private string? FindGap(long endOfWal)
    {
        var lsn = state.Offset.Furthest;
        return slot switch
        {
            null => "does not exist",
            { IsLost: true } => "was invalidated because the server removed its WAL",
            _ when lsn > 0 && slot.Confirmed > lsn => $"is already at {PgSlot.FormatLsn(slot.Confirmed)}",
            _ when lsn > endOfWal => $"is on a server whose WAL ends at {PgSlot.FormatLsn(endOfWal)}",
            _ => null,
        };
    }

    private void AcceptGap(string gap, bool takesSnapshot)
    {
        var reason = $"The stored offset is {PgSlot.FormatLsn(state.Offset.Furthest)}, but replication slot {options.SlotName} {gap}.";
        if (!takesSnapshot && !options.DropSlotOnStop && options.MismatchStrategy == OffsetMismatchStrategy.TrustOffset)
        {
            throw new InvalidOperationException($"{reason} Changes may be missing. Set snapshot.mode=when_needed to read the tables "
                + "again, or offset.mismatch.strategy=trust_slot to accept the gap. "
                + "If this cluster is a standby or was restored, lsn.flush.delay.ms was shorter than the age of its copy.");
        }

        if (isReconnection)
        {
            // Offsets that are still in flight must not be confirmed to a different slot.
            throw new RetriableConnectException(reason);
        }

        settings.Logger.ChangesSkipped(reason);
        if (!options.DropSlotOnStop)
        {
            settings.Gaps.Add(CaptureGaps.AllTables, CaptureGaps.PositionLost);
        }
    }

    private async IAsyncEnumerable<SourceBatch> SnapshotAsync(PgCatalog catalog, StartMode mode)
    {
        await Task.Delay(options.SnapshotDelay, settings.Context.Time, cancellationToken);
        await using var reader = await PgSession.OpenAsync(settings, cancellationToken);
        var snapshot = new InitialSnapshot(state, reader, await BeginSnapshotAsync(reader));
        await snapshot.PlanAsync();
        await (settings.Streams ? state.Watch.CheckAsync(reader, state.Offset) : Task.CompletedTask);
        var batches = snapshot.ReadAsync();
        await foreach (var batch in mode == StartMode.CatchUpThenSnapshot ? StreamAsync(catalog, snapshot).Concat(batches) : batches)
        {
            yield return batch;
        }
    }

    private async Task<long> BeginSnapshotAsync(PgSession reader)
    {
        if (settings.Streams)
        {
            // Only a new slot exports a snapshot.
            return await PgSlot.CreateAsync(settings, reader, isTemporary: slot is not null, cancellationToken);
        }

        await reader.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
        return await reader.CurrentLsnAsync();
    }

    private async IAsyncEnumerable<SourceBatch> StreamAsync(PgCatalog catalog, InitialSnapshot? until)
    {
        // The slot was not held during the snapshot, and the server would silently start at a later LSN.
        slot = await PgSlot.WaitUntilFreeAsync(catalog.Session, settings, cancellationToken);
        if (FindGap(long.MaxValue) is { } gap)
        {
            throw new RetriableConnectException($"Replication slot {options.SlotName} {gap}.");
        }

        await using var stream = new ChangeStream(state, catalog, until, cancellationToken)
        {
            Signals = until is null ? new(options, options.TopicPrefix, task, settings.Context.Time) : null,
        };
        await foreach (var batch in stream.ReadAsync(Math.Max(storedCommit, slot!.Confirmed)))
        {
            yield return batch;
        }
    }
}
