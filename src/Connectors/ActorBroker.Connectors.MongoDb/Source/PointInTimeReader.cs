using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>Reads a collection as it was at a cluster time, or in a later state if the server cannot provide that one.</summary>
internal sealed class PointInTimeReader(MongoConnection connection, MongoName name, long clusterTime)
{
    private readonly IMongoCollection<BsonDocument> collection =
        connection.Client.GetDatabase(name.Database).GetCollection<BsonDocument>(name.Collection);

    /// <param name="read">Consumes the cursor. It can be called twice.</param>
    public Task<T> FindAsync<T>(
        BsonDocument filter, FindOptions<BsonDocument, RawDocument> options, Func<IAsyncCursor<RawDocument>, Task<T>> read,
        CancellationToken cancellationToken) =>
        ReadAsync((source, session) => source.FindAsync(session, filter, options, cancellationToken), read, cancellationToken);

    /// <summary>Returns the first result of a pipeline, or the default.</summary>
    public Task<RawDocument> AggregateFirstAsync(BsonDocument[] stages, CancellationToken cancellationToken)
    {
        var pipeline = new BsonDocumentStagePipelineDefinition<BsonDocument, RawDocument>(stages, RawDocument.Serializer);
        return ReadAsync(
            (source, session) => source.AggregateAsync(session, pipeline, null, cancellationToken),
            cursor => cursor.FirstOrDefaultAsync(cancellationToken), cancellationToken);
    }

    private async Task<T> ReadAsync<T>(
        Func<IMongoCollection<BsonDocument>, IClientSessionHandle, Task<IAsyncCursor<RawDocument>>> open,
        Func<IAsyncCursor<RawDocument>, Task<T>> read, CancellationToken cancellationToken)
    {
        var time = new BsonTimestamp(clusterTime);
        try
        {
            using var snapshot =
                await connection.Client.StartSessionAsync(new() { Snapshot = true, SnapshotTime = time }, cancellationToken);
            using var cursor = await open(collection, snapshot);
            return await read(cursor);
        }
        catch (Exception error) when (MongoErrors.IsSnapshotUnavailable(error))
        {
            // With a newer state, the stream's next changes still bring each document up to date.
            using var session = await connection.Client.StartSessionAsync(new() { CausalConsistency = true }, cancellationToken);
            session.AdvanceOperationTime(time);
            using var cursor = await open(collection.WithReadConcern(ReadConcern.Majority), session);
            return await read(cursor);
        }
    }
}
