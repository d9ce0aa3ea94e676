using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>
/// Reads the existing documents. The offset's token is from before the first read, so the stream then delivers every later change,
/// also those that the snapshot has seen.
/// </summary>
internal sealed class MongoSnapshot(MongoCapture capture)
{
    private readonly MongoOffset offset = capture.Offset;
    private readonly MongoSourceOptions options = capture.Options;
    private readonly MongoRecordBuffer records = capture.Records;
    private readonly ChangeCursorFactory cursors = new(capture.Settings, capture.Connection.Client);

    /// <summary>
    /// Gets the order and the index of a scan that can resume. Unlike <c>$gt</c>, an index bound covers ids of all types.
    /// </summary>
    public static BsonDocument ById => new("_id", 1);

    /// <summary>Gets the options of the query for the largest id.</summary>
    public static FindOptions<BsonDocument, RawDocument> MaxKeyQuery =>
        new() { Sort = new BsonDocument("_id", -1), Limit = 1, Projection = new RawProjection(ById) };

    public async IAsyncEnumerable<SourceBatch> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (offset.SnapshotCollection is null)
        {
            await Task.Delay(options.SnapshotDelay, capture.Settings.Context.Time, cancellationToken);
            var token = await cursors.GetCurrentTokenAsync(cancellationToken);
            if (offset.Time > 0 || offset.Token.Exists)
            {
                var now = await capture.Connection.GetOperationTimeAsync(cancellationToken);
                await foreach (var batch in new MongoChangeStream(capture).ReadDeletesAsync(now, cancellationToken))
                {
                    yield return batch;
                }
            }

            offset.MoveTo(token);
            offset.SnapshotCollection = "";

            // Buffered records precede the new token, so it must not be stored before them.
            if (records.Count == 0)
            {
                capture.MarkStart();
            }
        }
        else
        {
            // Fails now, and not after hours of reading, if the oplog has lost the token.
            using var probe = await cursors.OpenAsync(offset, deletesOnly: false, cancellationToken);
        }

        // A read must see every change before the token, also on a secondary, and none that a failover can roll back.
        using var session = await capture.Connection.Client.StartSessionAsync(new() { CausalConsistency = true }, cancellationToken);
        session.AdvanceOperationTime(new(await capture.Connection.GetOperationTimeAsync(cancellationToken)));
        foreach (var name in await ListAsync(cancellationToken))
        {
            await foreach (var batch in ScanAsync(session, capture.Find(name)!, cancellationToken))
            {
                yield return batch;
            }
        }

        records.MarkLast();
        (offset.InSnapshot, offset.SnapshotCollection, offset.SnapshotKey) = (false, null, default);
        yield return capture.TakeBatch();
        await Task.Delay(options.StreamingDelay, capture.Settings.Context.Time, cancellationToken);
    }

    private async Task<List<MongoName>> ListAsync(CancellationToken cancellationToken)
    {
        var names = await capture.ListCollectionsAsync(cancellationToken);
        if (names.Count == 0)
        {
            capture.Logger.NoCollectionMatches();
        }

        var selected = capture.Settings.SnapshotCollections;
        return names.FindAll(name => (selected.IsEmpty || selected.Matches(name.ToString()))
            && string.CompareOrdinal(name.SortKey, offset.SnapshotCollection) >= 0);
    }

    private async IAsyncEnumerable<SourceBatch> ScanAsync(
        IClientSessionHandle session, CapturedCollection captured, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (offset.SnapshotCollection != captured.Name.SortKey)
        {
            (offset.SnapshotCollection, offset.SnapshotKey) = (captured.Name.SortKey, default);
        }

        var collection =
            capture.Connection.Client.GetDatabase(captured.Name.Database).GetCollection<BsonDocument>(captured.Name.Collection);
        var source = records.SnapshotSource(captured, "true");
        var resumeKey = offset.SnapshotKey;

        // A collection that fits into one batch is read in its natural order, as Debezium does. A larger one must be resumable.
        if (!resumeKey.Exists && await ReadIfSmallAsync(session, collection, cancellationToken) is { } documents)
        {
            if (documents.Count > 0 && records.Count > 0 && (records.IsFull || records.Count + documents.Count > options.MaxBatchSize))
            {
                yield return capture.TakeBatch();
            }

            // A bad document can still end the batch early.
            capture.IsMidCollection = true;
            documents.ForEach(document => capture.AddRead(captured, document, document["_id"u8], source));
            Finish(captured, documents.Count);
            yield break;
        }

        if (!resumeKey.Exists)
        {
            offset.SnapshotMaxKey = await FindMaxKeyAsync(session, collection, cancellationToken);
        }

        using var cursor = await FindAsync(session, collection, isOrdered: true, cancellationToken);
        var count = 0L;
        await foreach (var (id, group) in IdGroups.ReadAsync(cursor, resumeKey, offset.SnapshotMaxKey, cancellationToken))
        {
            // A batch ends only before another document, so that the last record can still be marked.
            if (records.IsFull)
            {
                yield return capture.TakeBatch();
            }

            foreach (var document in group)
            {
                capture.AddRead(captured, document, document["_id"u8], source);
            }

            offset.SnapshotKey = id;
            count += group.Count;
        }

        Finish(captured, count);
    }

    private void Finish(CapturedCollection captured, long count)
    {
        // The smallest name after this one.
        (offset.SnapshotCollection, offset.SnapshotKey, capture.IsMidCollection) = (captured.Name.SortKey + "\u0001", default, false);
        capture.Logger.CollectionRead(captured.FullName, count);
    }

    /// <summary>Returns the collection's documents, or null if they do not fit into one batch.</summary>
    private async Task<List<RawDocument>?> ReadIfSmallAsync(
        IClientSessionHandle session, IMongoCollection<BsonDocument> collection, CancellationToken cancellationToken)
    {
        // The estimate can be too low, such as after a crash of the server.
        if (await collection.EstimatedDocumentCountAsync(null, cancellationToken) > options.MaxBatchSize)
        {
            return null;
        }

        using var cursor = await FindAsync(session, collection, isOrdered: false, cancellationToken);
        List<RawDocument> documents = [];
        for (var bytes = 0L; await cursor.MoveNextAsync(cancellationToken);)
        {
            documents.AddRange(cursor.Current);
            bytes += cursor.Current.Sum(static document => (long)document.Bytes.Length);
            if (documents.Count > options.MaxBatchSize || (documents.Count > 1 && bytes > capture.Settings.MaxBatchBytes))
            {
                return null;
            }
        }

        return documents;
    }

    private static async Task<RawElement> FindMaxKeyAsync(
        IClientSessionHandle session, IMongoCollection<BsonDocument> collection, CancellationToken cancellationToken)
    {
        BsonDocument all = [];
        using var cursor = await collection.WithReadConcern(ReadConcern.Majority).FindAsync(session, all, MaxKeyQuery, cancellationToken);
        var last = await cursor.FirstOrDefaultAsync(cancellationToken);
        return last["_id"u8];
    }

    private Task<IAsyncCursor<RawDocument>> FindAsync(
        IClientSessionHandle session, IMongoCollection<BsonDocument> collection, bool isOrdered, CancellationToken cancellationToken)
    {
        var find = new FindOptions<BsonDocument, RawDocument>
        {
            BatchSize = options.SnapshotFetchSize > 0 ? options.SnapshotFetchSize : options.MaxBatchSize,
            Projection = new RawProjection(null),
        };
        if (isOrdered)
        {
            (find.Sort, find.Hint) = (ById, ById);
            find.Min = offset.SnapshotKey.Exists ? RawDocument.Of([offset.SnapshotKey]).ToDriver() : null;
        }

        var filter = capture.Settings.SnapshotFilters.GetValueOrDefault(collection.CollectionNamespace.FullName) ?? [];
        return collection.WithReadConcern(ReadConcern.Majority).FindAsync(session, filter, find, cancellationToken);
    }
}
