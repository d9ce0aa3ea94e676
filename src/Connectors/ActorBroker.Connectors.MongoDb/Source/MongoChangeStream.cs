using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>Turns the events after the task's offset into batches.</summary>
internal sealed class MongoChangeStream(MongoCapture capture)
{
    /// <summary>How often a position without records is stored. It keeps the token of an idle connector in the oplog.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(2);

    private readonly MongoSourceOptions options = capture.Options;
    private readonly MongoOffset offset = capture.Offset;
    private readonly MongoRecordBuffer records = capture.Records;
    private readonly TimeProvider time = capture.Settings.Context.Time;
    private readonly ChangeCursorFactory cursors = new(capture.Settings, capture.Connection.Client);
    private readonly MongoIncrementalSnapshot incremental = new(capture);
    private readonly MongoRecapture recapture = new(capture);
    private readonly string skipped = string.Concat(capture.Options.SkippedOperations.Except(["none"]));
    private MongoChange incomplete;
    private RawDocument session;
    private RawDocument yieldedToken;
    private long yieldedAt;
    private long? heartbeatAt;

    private ShardKeyChanges ShardKeys => field ??= new(capture, cursors);

    /// <summary>Reads until cancelled.</summary>
    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // The server closes a cursor when its database or collection is dropped.
        while (true)
        {
            using var cursor = await cursors.OpenAsync(offset, deletesOnly: false, cancellationToken);
            using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var next = cursor.MoveNextAsync(reading.Token);
            try
            {
                incomplete = default;
                for (var isFirst = true; await next; isFirst = false)
                {
                    if (capture.History.IsDue)
                    {
                        await capture.History.CheckAsync(offset, cancellationToken);
                    }

                    // The next events are fetched while these are converted and delivered, unless these fill the buffer.
                    var (events, token) = (cursor.Current, ChangeCursorFactory.TokenOf(cursor));
                    var isLarge = events.Sum(static each => (long)each.Bytes.Length) > capture.Settings.MaxBatchBytes;
                    next = isLarge ? next : cursor.MoveNextAsync(reading.Token);
                    var changes = Assemble(events);
                    var affected = capture.Connection.IsSharded ? await ShardKeys.FindAffectedAsync(changes, cancellationToken) : null;
                    foreach (var (index, change) in changes.Index())
                    {
                        if (IsSignal(change))
                        {
                            await incremental.HandleSignalAsync(change.After, cancellationToken);
                        }

                        if (affected?.Contains(index) == true)
                        {
                            Accept(await ShardKeys.CorrectAsync(change, cancellationToken));
                        }
                        else
                        {
                            Accept(change);
                        }

                        if (records.IsFull)
                        {
                            yield return TakeBatch();
                        }
                    }

                    var isDue = FinishResponse(token, isDrained: !isFirst && !events.Any());
                    if (await incremental.ReadSignalTopicAsync(cancellationToken) || isDue || capture.Settings.Gaps.HasChanged)
                    {
                        yield return TakeBatch();
                    }

                    while (incomplete.Bytes == 0 && await recapture.TryServeAsync(token, !isFirst && !events.Any(), cancellationToken))
                    {
                        yield return TakeBatch();
                    }

                    next = isLarge ? cursor.MoveNextAsync(reading.Token) : next;
                    await foreach (var chunk in incremental.ReadUntilAsync(next, cancellationToken))
                    {
                        yield return chunk;
                    }
                }
            }
            finally
            {
                await reading.CancelAsync();
                await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }
        }
    }

    /// <summary>
    /// Reads only the deletes up to a cluster time. A snapshot that starts again needs them, because its first attempt may have
    /// delivered those documents.
    /// </summary>
    public async IAsyncEnumerable<SourceBatch> ReadDeletesAsync(long endTime, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var isDone = false; !isDone;)
        {
            using var cursor = await cursors.OpenAsync(offset, deletesOnly: true, cancellationToken);
            while (!isDone && await cursor.MoveNextAsync(cancellationToken))
            {
                foreach (var change in Assemble(cursor.Current))
                {
                    Accept(change);
                    if (records.IsFull)
                    {
                        yield return TakeBatch();
                    }
                }

                FinishResponse(ChangeCursorFactory.TokenOf(cursor), isDrained: false);
                var reached = MongoOffset.TimeOf(ChangeCursorFactory.TokenOf(cursor));
                isDone = incomplete.Bytes == 0 && (reached > endTime || ((reached == endTime || reached == 0) && !cursor.Current.Any()));
            }
        }

        EndTransaction();
    }

    /// <summary>Returns the events that a response completes. The fragments of an event can span responses.</summary>
    private List<MongoChange> Assemble(IEnumerable<RawDocument> fragments)
    {
        var changes = new List<MongoChange>(fragments.Count());
        foreach (var fragment in fragments)
        {
            if (incomplete.Add(fragment))
            {
                changes.Add(incomplete);
                incomplete = default;
            }
        }

        return changes;
    }

    private bool IsSignal(in MongoChange change) => capture.Settings.Collections.Signals is { } signals
        && change.After.Exists && change.Code == "c" && capture.Find(change.Namespace)?.Name == signals;

    /// <summary>Adds the records of the changes that stand for one event, and moves the offset past that event.</summary>
    private void Accept(params ReadOnlySpan<MongoChange> changes)
    {
        foreach (ref readonly var change in changes)
        {
            Convert(change);
        }

        offset.MoveTo(changes[0].Token, changes[0].ClusterTime == 0 ? null : changes[0].ClusterTime);
    }

    private void Convert(in MongoChange change)
    {
        if (change.Code is not { } operation)
        {
            Report(change);
        }
        else if (!change.Namespace.Exists || !change.Id.Exists)
        {
            throw new PluginSettingsException(
                "cursor.pipeline", "A change event has no ns or no documentKey. The pipeline must keep both.");
        }
        else if (capture.Find(change.Namespace) is { } collection)
        {
            AddRecords(collection, change, operation);
        }
    }

    private void AddRecords(CapturedCollection collection, in MongoChange change, string operation)
    {
        if (skipped.Contains(operation[0]))
        {
            return;
        }

        if (!change.Session.Exists)
        {
            EndTransaction();
        }
        else if (offset.Transaction?.Number != change.TransactionNumber || !change.Session.Bytes.Span.SequenceEqual(session.Bytes.Span))
        {
            var transaction = new MongoTransaction(records.JsonOf(change.Session)!, change.TransactionNumber) { TimeMs = change.TimeMs };
            session = new(change.Session.Bytes.ToArray());
            if (transaction.Id != offset.Transaction?.Id)
            {
                EndTransaction();
                offset.Transaction = transaction;
            }
        }

        try
        {
            records.AddChange(collection, change, operation, offset.Transaction);
        }
        catch (ConnectDataException error)
        {
            capture.Report(collection, change.Id, error);
        }
    }

    private void Report(in MongoChange change)
    {
        var operation = change.Operation.Text;
        if (operation.Length == 0)
        {
            throw new PluginSettingsException("cursor.pipeline", "A change event has no operationType. The pipeline must keep it.");
        }

        if (change.RenamedTo.Exists && capture.Find(change.RenamedTo) is { } target)
        {
            capture.Settings.Gaps.Add(target.FullName, CaptureGaps.Replaced);
        }

        if (change.Namespace.Exists && capture.Find(change.Namespace) is { } collection)
        {
            if (operation == ChangeCursorFactory.Oversized)
            {
                capture.Settings.Gaps.Add(collection.FullName, "An oversized change was skipped, as configured.");
                capture.Logger.OversizedChangeSkipped(change.Id.Exists ? records.KeyOf(change.Id) : "", collection.FullName);
            }
            else
            {
                capture.Settings.Gaps.Add(collection.FullName, CaptureGaps.Removed);
                capture.Logger.NamespaceChanged(operation, collection.FullName);
            }
        }
    }

    /// <param name="token">The position after all events of the response.</param>
    /// <param name="isDrained">Whether the server waited for events, and found none.</param>
    /// <returns>Whether a batch is due.</returns>
    private bool FinishResponse(RawDocument token, bool isDrained)
    {
        // The token must not point between the fragments of an event.
        if (incomplete.Bytes == 0 && token.Exists)
        {
            // A transaction's changes on one shard have one time. A router can hold some back while it waits for another shard.
            var isSharded = capture.Connection.IsSharded;
            if (offset.Transaction is not null && (MongoOffset.TimeOf(token) > offset.Time || (isDrained && !isSharded)))
            {
                EndTransaction();
                (yieldedToken, yieldedAt) = (default, 0);
            }

            if (offset.Transaction is null && !token.Bytes.Span.SequenceEqual(offset.Token.Bytes.Span) && records.Count == 0)
            {
                offset.MoveTo(token);
            }
        }

        if (options.HeartbeatInterval > TimeSpan.Zero
            && (heartbeatAt is not { } last || time.GetElapsedTime(last) >= options.HeartbeatInterval))
        {
            records.AddHeartbeat();
            heartbeatAt = time.GetTimestamp();
        }

        return records.Count > 0
            || (!offset.Token.Bytes.Span.SequenceEqual(yieldedToken.Bytes.Span) && time.GetElapsedTime(yieldedAt) >= IdleInterval);
    }

    private void EndTransaction()
    {
        if (offset.Transaction is { } transaction)
        {
            records.AddEnd(transaction);
            offset.Transaction = null;
        }
    }

    private SourceBatch TakeBatch()
    {
        (yieldedToken, yieldedAt) = (new(offset.Token.Bytes.ToArray()), time.GetTimestamp());
        return capture.TakeBatch();
    }
}
