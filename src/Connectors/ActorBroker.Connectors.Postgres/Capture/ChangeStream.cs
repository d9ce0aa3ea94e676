using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Postgres.Catalog;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Streams changes from the offset on, and decides when a batch ends.</summary>
internal sealed class ChangeStream : IAsyncDisposable
{
    /// <summary>How often a position without records is reported.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long messages accumulate in the socket. Waking up for each one would cost more than decoding it.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(5);

    private readonly CaptureState state;
    private readonly PgSession session;
    private readonly WalStream wal;
    private readonly StreamedTables tables;
    private readonly IncrementalSnapshot incremental;
    private readonly ChangeDecoder decoder;
    private readonly TimeProvider time;
    private readonly long endLsn;
    private readonly CancellationToken cancellationToken;
    private long lastBatchAt;
    private long lastProbeAt;
    private long? lastHeartbeatAt;
    private long reportedCommit;

    /// <param name="until">A snapshot at whose LSN the stream ends.</param>
    public ChangeStream(CaptureState state, PgCatalog catalog, InitialSnapshot? until, CancellationToken cancellationToken)
    {
        (this.state, this.cancellationToken, session, time) = (state, cancellationToken, catalog.Session, state.Settings.Context.Time);
        endLsn = until?.Lsn ?? long.MaxValue;
        wal = new(state.Settings, cancellationToken);
        tables = new(state.Settings, catalog, until?.UntouchedTables ?? []);
        incremental = new(state, catalog);
        decoder = new(state, tables, incremental, endLsn);
    }

    public SignalTopic? Signals { get; init; }

    /// <param name="confirmed">An LSN that is already stored or confirmed.</param>
    public async IAsyncEnumerable<SourceBatch> ReadAsync(long confirmed)
    {
        state.Confirm(confirmed, wal);
        await wal.StartAsync(state.Offset.Commit);
        while (state.Offset.Commit < endLsn)
        {
            cancellationToken.ThrowIfCancellationRequested();
            state.ConfirmDue();
            var isDrained = await DrainAsync();
            if (isDrained && !state.Records.IsEmpty)
            {
                await Task.Delay(Min(Linger, state.Settings.Options.PollInterval), time, cancellationToken);
                isDrained = await DrainAsync();
            }

            var isAtBoundary = !decoder.InTransaction && state.Offset.Partial is null;
            var snapshotAdvanced = isAtBoundary && (await ReadSignalsAsync() | await incremental.AdvanceAsync() | await WatchAsync());
            await HeartbeatAsync();
            var positionIsDue = state.Offset.Commit != reportedCommit
                && (state.IsMidTransaction || time.GetElapsedTime(lastBatchAt) >= IdleInterval);
            if (!state.Records.IsEmpty || state.Records.IsFull || snapshotAdvanced || positionIsDue)
            {
                (lastBatchAt, reportedCommit) = (time.GetTimestamp(), state.Offset.Commit);
                yield return state.TakeBatch();
            }
            else if (isDrained && state.Offset.Commit < endLsn)
            {
                await WaitAsync();
            }
        }
    }

    public ValueTask DisposeAsync() => wal.DisposeAsync();

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    /// <summary>Decodes the messages that have arrived. Returns false if the batch has to end before the last one.</summary>
    private async Task<bool> DrainAsync()
    {
        while (wal.TryRead())
        {
            DecodeOutcome outcome;
            while ((outcome = decoder.Decode(wal.Message.Span, wal.MessageLsn)) == DecodeOutcome.NeedsCatalog)
            {
                await tables.LoadAsync(decoder.TransactionId, cancellationToken);
            }

            if (outcome == DecodeOutcome.ReachedEnd)
            {
                (state.Offset.Commit, state.Offset.Partial) = (endLsn, null);
                return false;
            }

            if (incremental.Signal is not null)
            {
                await incremental.HandleSignalAsync();
            }

            var needsBoundary = (state.IsMidTransaction && state.DefinesTransactions) || incremental.IsDue || Signals?.IsDue == true;
            if (state.Records.IsFull || (needsBoundary && !decoder.InTransaction))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Applies the new signals of the signal topic. Returns whether the offset changed.</summary>
    private async Task<bool> ReadSignalsAsync()
    {
        if (Signals?.IsDue != true)
        {
            return false;
        }

        var before = state.Offset.SignalPosition;
        (var signals, state.Offset.SignalPosition) = await Signals.ReadAsync(before, cancellationToken);
        foreach (var signal in signals)
        {
            incremental.Signal = signal;
            await incremental.HandleSignalAsync();
        }

        return state.Offset.SignalPosition != before;
    }

    /// <summary>Checks the catalog if that is due. Returns whether the offset changed.</summary>
    private async ValueTask<bool> WatchAsync() =>
        state.Watch.IsDue ? await state.Watch.CheckAsync(session, state.Offset) : state.Settings.Gaps.HasChanged;

    // Keepalives move the position while the published tables are quiet.
    private async Task WaitAsync()
    {
        // A server that shuts down closes this session, but its WAL sender waits for a confirmation that can be delayed for hours.
        if (time.GetElapsedTime(lastProbeAt) >= ProbeInterval)
        {
            lastProbeAt = time.GetTimestamp();
            await session.ExecuteAsync("SELECT");
        }

        var heartbeat = state.Settings.Options.HeartbeatInterval;
        var timeout = endLsn != long.MaxValue || incremental.IsWorking ? Linger : IdleInterval;
        if (await wal.WaitAsync(heartbeat > TimeSpan.Zero ? Min(heartbeat, timeout) : timeout) is { } idleAt && !decoder.InTransaction)
        {
            state.Offset.Commit = Math.Clamp(idleAt, state.Offset.Commit, endLsn);
        }
    }

    private async Task HeartbeatAsync()
    {
        var options = state.Settings.Options;
        if (options.HeartbeatInterval == default || (lastHeartbeatAt is { } last && time.GetElapsedTime(last) < options.HeartbeatInterval))
        {
            return;
        }

        if (options.HeartbeatQuery is { Length: > 0 } query)
        {
            await session.ExecuteAsync(query);
        }

        lastHeartbeatAt = time.GetTimestamp();
        state.Records.AddHeartbeat();
    }
}
