using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Driver;
using MongoDB.Driver.Core.Clusters;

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
    private readonly string skipped = string.Concat(capture.Options.SkippedOperations.Except(["none"]));
    private MongoChange change;
    private RawDocument session;
    private RawDocument yieldedToken;
    private long yieldedAt;
    private long? heartbeatAt;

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
                change = default;
                for (var isFirst = true; await next; isFirst = false)
                {
                    // The next events are fetched while these are converted and delivered, unless these fill the buffer.
                    var (events, token) = (cursor.Current, ChangeCursorFactory.TokenOf(cursor));
                    var isLarge = events.Sum(static each => (long)each.Bytes.Length) > capture.Settings.MaxBatchBytes;
                    next = isLarge ? next : cursor.MoveNextAsync(reading.Token);
                    foreach (var fragment in events)
                    {
                        if (!change.Add(fragment))
                        {
                            continue;
                        }

                        if (IsSignal())
                        {
                            await incremental.HandleSignalAsync(change.After, cancellationToken);
                        }

                        Accept();
                        if (records.IsFull)
                        {
                            yield return TakeBatch();
                        }
                    }

                    var isDue = FinishResponse(token, isDrained: !isFirst && !events.Any());
                    if (await incremental.ReadSignalTopicAsync(cancellationToken) || isDue)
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
                foreach (var fragment in cursor.Current)
                {
                    if (change.Add(fragment))
                    {
                        Accept();
                    }

                    if (records.IsFull)
                    {
                        yield return TakeBatch();
                    }
                }

                FinishResponse(ChangeCursorFactory.TokenOf(cursor), isDrained: false);
                var reached = MongoOffset.TimeOf(ChangeCursorFactory.TokenOf(cursor));
                isDone = change.Bytes == 0 && (reached > endTime || ((reached == endTime || reached == 0) && !cursor.Current.Any()));
            }
        }

        EndTransaction();
    }

    private bool IsSignal() => capture.Settings.Collections.Signals is { } signals
        && change.After.Exists && change.Code == "c" && capture.Find(change.Namespace)?.Name == signals;

    /// <summary>Adds the records of the complete event, and moves the offset past it.</summary>
    private void Accept()
    {
        if (change.Code is not { } operation)
        {
            Report();
        }
        else if (!change.Namespace.Exists || !change.Id.Exists)
        {
            throw new PluginSettingsException(
                "cursor.pipeline", "A change event has no ns or no documentKey. The pipeline must keep both.");
        }
        else if (capture.Find(change.Namespace) is { } collection)
        {
            AddRecords(collection, operation);
        }

        offset.MoveTo(change.Token, change.ClusterTime == 0 ? null : change.ClusterTime);
        change = default;
    }

    private void AddRecords(CapturedCollection collection, string operation)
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

    private void Report()
    {
        var operation = change.Operation.Text;
        if (operation.Length == 0)
        {
            throw new PluginSettingsException("cursor.pipeline", "A change event has no operationType. The pipeline must keep it.");
        }

        if (change.Namespace.Exists && capture.Find(change.Namespace) is { } collection)
        {
            if (operation == ChangeCursorFactory.Oversized)
            {
                capture.Logger.OversizedChangeSkipped(change.Id.Exists ? records.KeyOf(change.Id) : "", collection.FullName);
            }
            else
            {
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
        if (change.Bytes == 0 && token.Exists)
        {
            // All changes of a transaction have one time. A router can hold some of them back while it waits for another shard.
            var isSharded = capture.Connection.Client.Cluster.Description.Type is ClusterType.Sharded or ClusterType.LoadBalanced;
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
