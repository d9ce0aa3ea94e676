using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>Opens change streams with the connector's scope, filters and options.</summary>
internal sealed class ChangeCursorFactory(MongoSourceSettings settings, IMongoClient client)
{
    /// <summary>The <c>operationType</c> of what remains of an event that is skipped for its size.</summary>
    public const string Oversized = "oversized";

    private const string SplitStage = "$changeStreamSplitLargeEvent";

    // Leaves room for the rest of an event within 16 MiB.
    private const int MaxEventContentBytes = (16 << 20) - (64 << 10);

    private readonly MongoSourceOptions options = settings.Options;

    /// <summary>Gets whether the server looks up the current document for each update.</summary>
    public bool LooksUpDocuments => HasFullUpdates && options.FullUpdateType == "lookup";

    private bool HasFullUpdates => options.CaptureMode.Contains("update_full", StringComparison.Ordinal);

    public static RawDocument TokenOf(IChangeStreamCursor<RawDocument> cursor) =>
        cursor.GetResumeToken() is { } token ? new(token.ToBson()) : default;

    /// <summary>Returns the token of the present.</summary>
    public async Task<RawDocument> GetCurrentTokenAsync(CancellationToken cancellationToken)
    {
        // The first response has a token only if it has no events.
        using var cursor = await WatchAsync(new(), ["invalidate"], cancellationToken);
        return TokenOf(cursor) is { Exists: true } token
            ? token
            : throw new NotSupportedException("The server returned no resume token. The connector needs MongoDB 4.4 or later.");
    }

    public Task<IChangeStreamCursor<RawDocument>> OpenAsync(MongoOffset offset, bool deletesOnly, CancellationToken cancellationToken)
    {
        var wait = options.MaxAwaitTime > TimeSpan.Zero ? options.MaxAwaitTime : TimeSpan.FromSeconds(1);
        var stream = new ChangeStreamOptions
        {
            BatchSize = options.StreamFetchSize > 0 ? options.StreamFetchSize : options.MaxBatchSize,
            MaxAwaitTime = options.HeartbeatInterval > TimeSpan.Zero && options.HeartbeatInterval < wait ? options.HeartbeatInterval : wait,

            // Unlike resumeAfter, this continues after the drop of the watched database or collection.
            StartAfter = offset.Token.Exists ? BsonCodec.Decode(offset.Token.Bytes.ToArray(), "The resume token") : null,
            StartAtOperationTime = offset.Token.Exists ? null : new BsonTimestamp(offset.Time),
        };
        return WatchAsync(stream, deletesOnly ? ["delete", "invalidate"] : null, cancellationToken);
    }

    /// <summary>Returns the stream's stages that filter and reshape events. They also work in an ordinary aggregation.</summary>
    public IEnumerable<BsonDocument> EventStages() => Stages(null).Where(static stage => !stage.Contains(SplitStage));

    private static BsonDocument SizeOf(string field) => new("$ifNull", new BsonArray { new BsonDocument("$bsonSize", field), 0 });

    private static BsonDocument Exceeds(BsonValue size, int limit) => new("$gt", new BsonArray { size, limit });

    private static BsonDocument OperationIn(params IEnumerable<string> names) =>
        new("operationType", new BsonDocument("$in", new BsonArray(names)));

    private Task<IChangeStreamCursor<RawDocument>> WatchAsync(
        ChangeStreamOptions stream, string[]? onlyOperations, CancellationToken cancellationToken)
    {
        if (HasFullUpdates)
        {
            stream.FullDocument = LooksUpDocuments
                ? ChangeStreamFullDocumentOption.UpdateLookup
                : ChangeStreamFullDocumentOption.WhenAvailable;
        }

        if (options.CaptureMode.EndsWith("pre_image", StringComparison.Ordinal))
        {
            stream.FullDocumentBeforeChange = ChangeStreamFullDocumentBeforeChangeOption.WhenAvailable;
        }

        var pipeline = new BsonDocumentStagePipelineDefinition<ChangeStreamDocument<BsonDocument>, RawDocument>(
            Stages(onlyOperations), RawDocument.Serializer);
        var (database, collection) = settings.Collections.Target;
        return database.Length == 0 ? client.WatchAsync(pipeline, stream, cancellationToken)
            : collection.Length == 0 ? client.GetDatabase(database).WatchAsync(pipeline, stream, cancellationToken)
            : client.GetDatabase(database).GetCollection<BsonDocument>(collection).WatchAsync(pipeline, stream, cancellationToken);
    }

    private List<BsonDocument> Stages(string[]? onlyOperations)
    {
        List<BsonDocument> stages = options.PipelineOrder switch
        {
            "user_only" => [.. settings.Pipeline],
            "user_first" => [.. settings.Pipeline, Filter()],
            _ => [Filter(), .. settings.Pipeline],
        };
        if (onlyOperations is not null)
        {
            stages.Add(new("$match", OperationIn(onlyOperations)));
        }

        if (options.OversizeMode != "fail")
        {
            stages.Add(options.OversizeMode == "split" ? new(SplitStage, new BsonDocument()) : ShrinkOversized());
        }

        return stages;
    }

    private BsonDocument Filter()
    {
        (string Code, string Name)[] operations = [("c", "insert"), ("u", "update"), ("u", "replace"), ("d", "delete")];
        var captured = operations.Where(operation => !options.SkippedOperations.Contains(operation.Code)).Select(static each => each.Name);
        BsonArray alternatives =
        [
            new BsonDocument("$and", new BsonArray(settings.Collections.ServerConditions().Prepend(OperationIn(captured)))),
            OperationIn("drop", "rename", "invalidate"),
        ];
        if (settings.Collections.Signals is { } signals)
        {
            alternatives.Add(new BsonDocument { { "ns.db", signals.Database }, { "ns.coll", signals.Collection } });
        }

        return new("$match", new BsonDocument("$or", alternatives));
    }

    // The event is replaced, not dropped, so that the connector can log it.
    private BsonDocument ShrinkOversized()
    {
        var (before, after) = (SizeOf("$fullDocumentBeforeChange"), SizeOf("$fullDocument"));
        var total = new BsonDocument("$add", new BsonArray { before, after, SizeOf("$updateDescription") });
        BsonArray tests =
            [Exceeds(before, options.SkipThreshold), Exceeds(after, options.SkipThreshold), Exceeds(total, MaxEventContentBytes)];
        var remains = new BsonDocument("operationType", Oversized).AddRange(
            "_id ns documentKey clusterTime wallTime lsid txnNumber".Split(' ').Select(static name => new BsonElement(name, "$" + name)));
        return new("$replaceWith", new BsonDocument("$cond", new BsonArray { new BsonDocument("$or", tests), remains, "$$ROOT" }));
    }
}
