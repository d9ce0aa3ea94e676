using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>Serves a verification between the stream's responses. Documents are read as they were at the stream's position.</summary>
internal sealed class MongoRecapture(MongoCapture capture)
{
    private readonly CaptureRequests requests = capture.Settings.Requests;
    private readonly MongoRecordBuffer records = capture.Records;
    private (CaptureRequest? Request, long Time) target;

    /// <summary>Returns whether a batch is due.</summary>
    /// <param name="token">The position after the last response.</param>
    /// <param name="isDrained">Whether the server waited for events, and found none.</param>
    public async Task<bool> TryServeAsync(RawDocument token, bool isDrained, CancellationToken cancellationToken)
    {
        if (capture.Offset.Transaction is not null || requests.Current is not { } request)
        {
            return false;
        }

        if (target.Request != request)
        {
            target = (request, await capture.Connection.GetOperationTimeAsync(cancellationToken));
        }

        var reached = MongoOffset.TimeOf(token);
        if (reached < target.Time || (reached == target.Time && !isDrained))
        {
            return false;
        }

        try
        {
            await (request.Table is null ? Task.CompletedTask : ReadAsync(request, reached, cancellationToken));
            requests.MarkServed(request);
        }
        catch (Exception error) when (error is ConnectDataException or NotSupportedException
            || (error is MongoCommandException && !MongoErrors.IsTransient(error)))
        {
            request.Fail(error);
        }

        return true;
    }

    /// <summary>Reads the JSON of a record's key, or the plain text that a copy has for a string or an ObjectId.</summary>
    private static BsonValue[] CandidatesOf(string? text)
    {
        if (ObjectId.TryParse(text, out var id))
        {
            return [id, text];
        }

        try
        {
            return [BsonCodec.ParseValue(text ?? "null", "The key")];
        }
        catch (ConnectDataException)
        {
            return [text];
        }
    }

    private static RawElement ToRaw(BsonValue id) => new RawDocument(BsonCodec.Encode(new("_id", id)))["_id"u8];

    private async Task ReadAsync(CaptureRequest request, long position, CancellationToken cancellationToken)
    {
        var collection = capture.Find(MongoName.Parse(request.Table!)) ?? throw new NotSupportedException("It is not captured.");
        VerifiedRows.CheckKeys(request.Keys, collection.Key);
        var keys = request.Keys.Select(static key => CandidatesOf(key[0])).ToList();
        var time = Math.Min(position, await capture.Connection.GetOperationTimeAsync(cancellationToken));
        var documents = await new PointInTimeReader(capture.Connection, collection.Name, time).FindAsync(
            new("_id", new BsonDocument("$in", new BsonArray(keys.SelectMany(static ids => ids)))),
            new() { Projection = new RawProjection(null) },
            cursor => ReadWithinLimitAsync(cursor, request.CanShrink ? capture.Settings.MaxBatchBytes : long.MaxValue, cancellationToken),
            cancellationToken);
        if (documents is null)
        {
            request.Shrink();
            await ReadAsync(request, position, cancellationToken);
            return;
        }

        var found = documents.Select(document => records.KeyOf(document["_id"u8])).ToHashSet();
        foreach (var ids in keys.Where(ids => !ids.Any(id => found.Contains(records.KeyOf(ToRaw(id))))))
        {
            records.AddChange(collection, new() { Id = ToRaw(ids[0]), ClusterTime = time }, "d", null);
        }

        var source = records.SnapshotSource(collection, "incremental");
        documents.ForEach(document => records.AddRead(collection, document, document["_id"u8], source));
    }

    private static async Task<List<RawDocument>?> ReadWithinLimitAsync(
        IAsyncCursor<RawDocument> cursor, long freeBytes, CancellationToken cancellationToken)
    {
        List<RawDocument> documents = [];
        while (freeBytes >= 0 && await cursor.MoveNextAsync(cancellationToken))
        {
            documents.AddRange(cursor.Current);
            freeBytes -= cursor.Current.Sum(static document => (long)document.Bytes.Length);
        }

        return freeBytes >= 0 ? documents : null;
    }
}
