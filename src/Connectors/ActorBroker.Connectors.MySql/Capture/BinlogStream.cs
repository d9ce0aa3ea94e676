using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Follows the binlog from the offset, and yields a batch when it is full or the server has nothing more to send.</summary>
internal sealed class BinlogStream : IDisposable
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private readonly CaptureScope scope;
    private readonly CaptureIo io;
    private readonly TimeProvider time;
    private readonly TransactionAssembler assembler;
    private readonly TransactionDecoder decoder;
    private readonly PreparedTransactions prepared;
    private readonly ChunkedSnapshot chunks;
    private readonly SignalTopic signals;
    private readonly DefinitionReconciler definitions;
    private readonly GtidAdoption gtids;
    private BinlogConnection connection = null!;
    private BinlogConnection? rereading;
    private BinlogTransaction? current;
    private BinlogTransaction? xaCommit;
    private int applied;
    private bool isHistoryComplete;
    private (string File, long Position, bool IsInTransaction) yielded;
    private long yieldedAt;
    private long heartbeatAt;

    public BinlogStream(CaptureScope scope, CaptureIo io)
    {
        (this.scope, this.io, time) = (scope, io, scope.Settings.Context.Time);
        assembler = new(() => scope.Settings.MaxTransactionBytes);
        decoder = new(scope) { ChecksDefinitions = true };
        definitions = new(scope, io);
        gtids = new(scope, io);
        prepared = new(scope, io);
        chunks = new(scope, io, decoder);
        signals = new(scope.Settings.Options, scope.Settings.Options.TopicPrefix, io.Task, time);
        decoder.OnChange = chunks.Observe;
    }

    /// <summary>What the stream needs before it can continue.</summary>
    private enum Need
    {
        Data,
        Flush,
        PreparedRows,
        Rereading,
        Chunk,
        Definition,
        History,
        GtidMode,
    }

    public async IAsyncEnumerable<SourceBatch> ReadAsync()
    {
        scope.Settings.Logger.StreamingChanges(scope.Offset.Place.ToString());
        scope.WantsStatements = scope.Offset.CountsStatements == true;
        connection = await BinlogConnection.OpenAsync(scope, scope.Offset.Place, follows: true, io.Cancellation);

        // The first batch tells the connector that it is connected again.
        yielded = ("", 0, false);
        io.CloseShared();
        while (true)
        {
            var need = TryAdvance(out var failure);
            if (need is Need.Definition or Need.History or Need.GtidMode)
            {
                await SatisfyAsync(need);
                continue;
            }

            var receiving = need == Need.Data ? (rereading ?? connection).FillAsync() : Task.CompletedTask;
            await SendHeartbeatAsync();
            if (need == Need.Flush || (!receiving.IsCompletedSuccessfully && scope.Records.Count > 0) || HasProgressToStore())
            {
                (yielded, yieldedAt) = ((scope.Offset.File, scope.Offset.Position, scope.Offset.IsInTransaction), time.GetTimestamp());
                yield return await io.FlushAsync(scope);
            }

            await (failure is null ? receiving : Task.FromException(failure));
            if (decoder.Rejected is var (place, cause))
            {
                io.Task.Report(place, cause);
                decoder.Rejected = null;
            }

            await SatisfyAsync(need);
            await ReadSignalsAsync();
        }
    }

    public void Dispose()
    {
        connection?.Dispose();
        rereading?.Dispose();
    }

    // The offset also advances while only other tables change, so that the server can purge its binlog.
    private bool HasProgressToStore() => time.GetElapsedTime(yieldedAt) > ProgressInterval
        && (scope.Records.Count > 0 || scope.Settings.Gaps.HasChanged
            || (yielded.File, yielded.Position) != (scope.Offset.File, scope.Offset.Position));

    private async ValueTask SatisfyAsync(Need need)
    {
        switch (need)
        {
            case Need.PreparedRows:
                Begin(await prepared.TakeAsync(xaCommit!), xaCommit!);
                break;
            case Need.Rereading:
                rereading = await BinlogConnection.OpenAsync(scope, new(current!.File, current.Start), follows: false, io.Cancellation);
                break;
            case Need.Definition:
                var (_, name, map) = decoder.Unchecked!.Value;
                await definitions.ReconcileAsync(name, map, decoder.EndOfTransaction);
                break;
            case Need.History:
                await definitions.CompleteHistoryAsync(new(current!.File, current.Start));
                isHistoryComplete = true;
                break;
            case Need.GtidMode:
                await gtids.CheckAsync(connection.Framer.File);
                break;
            case Need.Chunk:
                await chunks.ReadAsync();
                break;
        }
    }

    private async ValueTask ReadSignalsAsync()
    {
        if (current is null && signals.IsDue)
        {
            (var rows, scope.Offset.Signals) = await signals.ReadAsync(scope.Offset.Signals, io.Cancellation);
            rows.ForEach(row => chunks.Signal($"{row[0]}", $"{row[1]}", row[2] as string));
        }
    }

    private async ValueTask SendHeartbeatAsync()
    {
        var options = scope.Settings.Options;
        if (options.HeartbeatInterval > TimeSpan.Zero && current is null && time.GetElapsedTime(heartbeatAt) >= options.HeartbeatInterval)
        {
            heartbeatAt = time.GetTimestamp();
            scope.Records.AddHeartbeat();
            if (!string.IsNullOrWhiteSpace(options.HeartbeatQuery))
            {
                await io.QueryAsync(options.HeartbeatQuery);
            }
        }
    }

    /// <param name="failure">The error to throw after the records before it are delivered.</param>
    private Need TryAdvance(out Exception? failure)
    {
        try
        {
            failure = null;
            return Advance();
        }
        catch (Exception error) when (error is InvalidDataException or BinlogException { IsPositionLost: false })
        {
            var place = current is null ? $"{connection.Framer.File}:{connection.Framer.Position}" : $"{current.File}:{current.Start}";
            failure = new PermanentConnectException($"Failed to read the binlog at {place}. {error.Message}", error);
            return Need.Flush;
        }
    }

    private Need Advance()
    {
        while (true)
        {
            if (current is not null && Decode() is { } need)
            {
                return need;
            }

            // A batch that ended within a transaction is followed by one that ends with it, so that the worker can commit.
            if (scope.Records.IsFull || (yielded.IsInTransaction && !scope.Offset.IsInTransaction))
            {
                return Need.Flush;
            }

            if (gtids.NeedsCheck(connection.Framer.File))
            {
                return Need.GtidMode;
            }

            if (!assembler.IsOpen && !scope.Offset.IsInTransaction && gtids.TryAdopt(connection.Framer))
            {
                return Need.Flush;
            }

            if (chunks.IsWorking && !assembler.IsOpen && !scope.Offset.IsInTransaction)
            {
                if (chunks.Deliver(connection.Framer))
                {
                    return Need.Flush;
                }

                if (chunks.NeedsChunk)
                {
                    return Need.Chunk;
                }
            }

            if (!connection.TryRead(out var next))
            {
                return Need.Data;
            }

            if (assembler.Add(connection.Framer.File, next) is { } complete && !Accept(complete))
            {
                return Need.PreparedRows;
            }

            if (next.IsControl && Follow(next))
            {
                return Need.Flush;
            }
        }
    }

    /// <summary>Moves an idle offset to the server's current file. Returns whether it now belongs to another server.</summary>
    private bool Follow(in BinlogEvent control)
    {
        var offset = scope.Offset;
        var previous = offset.Server;
        if (control.Type == BinlogEventType.Format)
        {
            scope.FileStamp = PositionCheck.StampOf(connection.Framer.File, control);
        }
        else if (control.Type == BinlogEventType.Heartbeat && !assembler.IsOpen && !offset.HasBegun)
        {
            // Debezium's offset after DDL is recognized by its position, so it does not move within its file.
            if (offset.File != connection.Framer.File || (previous is not null && previous != scope.Server.Identity))
            {
                (offset.File, offset.Position) = (connection.Framer.File, connection.Framer.Position);
            }

            if (offset.Position <= connection.Framer.Position)
            {
                scope.StampOffset();
            }
        }

        return offset.Server != previous;
    }

    /// <returns>False if the transaction commits prepared rows, which must be found first.</returns>
    private bool Accept(BinlogTransaction complete)
    {
        gtids.Observe(complete);
        switch (complete.Outcome)
        {
            case BinlogOutcome.CommitsPrepared:
                xaCommit = complete;
                return false;
            case BinlogOutcome.Prepared:
                prepared.Add(complete);
                decoder.Pass(complete);
                break;
            case BinlogOutcome.RollsBackPrepared:
                prepared.Remove(complete);
                decoder.Pass(complete);
                break;
            default:
                Begin(complete, complete);
                break;
        }

        return true;
    }

    private void Begin(BinlogTransaction changes, BinlogTransaction decision)
    {
        (current, applied) = (changes, 0);
        decoder.Begin(changes, decision);
    }

    /// <returns>Null when the transaction is finished.</returns>
    private Need? Decode()
    {
        // Only the first transaction shows where the offset is in this server's files.
        if (!isHistoryComplete)
        {
            return Need.History;
        }

        if (decoder.Unchecked is not null)
        {
            decoder.BindChecked();
        }

        while (decoder.Continue())
        {
            if (applied == current!.EventCount)
            {
                decoder.End();
                rereading?.Dispose();
                (current, rereading) = (null, null);
                return null;
            }

            if (current.Events is { } events)
            {
                decoder.Apply(events[applied++]);
            }
            else if (rereading is null || !rereading.TryRead(out var next))
            {
                return rereading is null ? Need.Rereading : Need.Data;
            }
            else if (!next.IsControl)
            {
                // A proxy may have chosen another server for the second connection.
                decoder.Apply(applied++ > 0 || (next.Start == current.Start && next.ServerId == current.ServerId)
                    ? next
                    : throw new IOException("The binlog differs between two connections."));
            }
        }

        return decoder.Unchecked is null ? Need.Flush : Need.Definition;
    }
}
