using ActorBroker.Connectors.MongoDb.Client;
using ActorBroker.Connectors.MongoDb.Source;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>A write, and its collection.</summary>
internal readonly record struct AddressedWrite(MongoName Name, WriteModel<BsonDocument> Model);

/// <param name="Applied">The number of writes that MongoDB has acknowledged, from the first.</param>
/// <param name="Rejection">Why MongoDB rejected the next write, or null if that write was not sent.</param>
internal readonly record struct MongoWriteOutcome(int Applied, WriteError? Rejection = null);

/// <summary>
/// Sends writes in order. The commands <c>insert</c>, <c>update</c> and <c>delete</c> hold one kind of write for one collection, and
/// each waits for the write concern. Mixed writes therefore use <c>bulkWrite</c>, which MongoDB has from version 8.0.
/// </summary>
internal sealed class MongoWriteSender(MongoConnection connection)
{
    private const int BulkWriteWireVersion = 25;

    // The driver would replace an id that is all zeros. In a bulkWrite, it leaves the id of a RawBsonDocument as it is.
    private static readonly MongoCollectionSettings KeepsIds = new() { AssignIdOnInsert = false };

    private bool? hasBulkWrite;

    /// <summary>Sends at least the first write.</summary>
    /// <exception cref="MongoException">The request failed, and no single write is the cause. Any of the writes may be applied.</exception>
    public async Task<MongoWriteOutcome> SendAsync(AddressedWrite[] writes, CancellationToken cancellationToken)
    {
        var first = writes[0];
        if (Array.Exists(writes, write => write.Name != first.Name || KindOf(write) != KindOf(first))
            && (hasBulkWrite ??= await HasBulkWriteAsync(cancellationToken)))
        {
            try
            {
                await connection.Client.BulkWriteAsync([.. writes.Select(ToBulkModel)], new() { IsOrdered = true }, cancellationToken);
                return new(writes.Length);
            }
            catch (ClientBulkWriteException error) when (error.InnerException is MongoCommandException { Code: 59 or 115 })
            {
                // CommandNotFound or CommandNotSupported: the server has an older featureCompatibilityVersion, or is an emulation.
                hasBulkWrite = false;
            }
            catch (ClientBulkWriteException error) when (error is { InnerException: null, WriteConcernErrors: [], WriteErrors.Count: 1 }
                && error.WriteErrors.Single() is var (index, rejection) && MongoErrors.IsCausedByWrite(rejection.Code))
            {
                return new(index, rejection);
            }
        }

        var run = writes.TakeWhile(write => write.Name == first.Name && KindOf(write) == KindOf(first)).ToList();
        try
        {
            await connection.Client.GetDatabase(first.Name.Database).GetCollection<BsonDocument>(first.Name.Collection, KeepsIds)
                .BulkWriteAsync(run.Select(static write => write.Model), new() { IsOrdered = true }, cancellationToken);
            return new(run.Count);
        }
        catch (MongoBulkWriteException error)
            when (error is { WriteConcernError: null, WriteErrors: [var rejection, ..] } && MongoErrors.IsCausedByWrite(rejection.Code))
        {
            return new(rejection.Index, rejection);
        }
    }

    private static WriteModelType KindOf(AddressedWrite write) =>
        write.Model.ModelType == WriteModelType.ReplaceOne ? WriteModelType.UpdateOne : write.Model.ModelType;

    private static BulkWriteModel ToBulkModel(AddressedWrite write)
    {
        var name = new CollectionNamespace(write.Name.Database, write.Name.Collection);
        return write.Model switch
        {
            InsertOneModel<BsonDocument> insert => new BulkWriteInsertOneModel<RawBsonDocument>(name, (RawBsonDocument)insert.Document),
            ReplaceOneModel<BsonDocument> replace =>
                new BulkWriteReplaceOneModel<BsonDocument>(name, replace.Filter, replace.Replacement, isUpsert: replace.IsUpsert),
            UpdateOneModel<BsonDocument> update =>
                new BulkWriteUpdateOneModel<BsonDocument>(name, update.Filter, update.Update, isUpsert: update.IsUpsert),
            _ => new BulkWriteDeleteOneModel<BsonDocument>(name, ((DeleteOneModel<BsonDocument>)write.Model).Filter),
        };
    }

    private async Task<bool> HasBulkWriteAsync(CancellationToken cancellationToken) =>
        (await connection.RunAdminAsync("isMaster", cancellationToken)).GetValue("maxWireVersion", 0).ToInt32() >= BulkWriteWireVersion;
}
