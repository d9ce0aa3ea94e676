using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Source;

/// <summary>Reads the captured collections for a verification. A cursor holds no lock and no snapshot between its batches.</summary>
internal sealed class MongoSourceTables(MongoSourceSettings settings) : ISourceTables
{
    private const int FetchSize = 2000;

    private readonly MongoConnection connection = settings.Endpoint.Open();

    public async Task<IReadOnlyList<SourceTable>> ListAsync(CancellationToken cancellationToken)
    {
        var names = await settings.Collections.ListAsync(connection.Client, settings.Context.Logger, cancellationToken);
        List<SourceTable> tables = [];
        foreach (var name in names.Where(name => name != settings.Collections.Signals && !ShadowTables.IsTemporary($"{name}")))
        {
            var collection = new CapturedCollection(name, settings);
            var isFiltered = settings.Pipeline.Length > 0 || settings.SnapshotFilters.ContainsKey(collection.FullName);
            tables.Add(new(collection.FullName, collection.Topic, collection.Key)
            {
                EstimatedRows = await Open(name).EstimatedDocumentCountAsync(null, cancellationToken),
                SkipReason = settings.Options.CaptureMode.Contains("update_full", StringComparison.Ordinal)
                    ? VerifiedRows.SkipReason(isFiltered, settings.Options.SkippedOperations)
                    : "with this capture.mode, an update does not have the whole document",
            });
        }

        return tables;
    }

    public async IAsyncEnumerable<IReadOnlyList<ConnectRecord>> ReadAsync(
        SourceTable table, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var collection = new CapturedCollection(MongoName.Parse(table.Name), settings);
        var records = new MongoRecordBuffer(settings);
        var source = records.SnapshotSource(collection, "true");
        var scan = new FindOptions<BsonDocument, RawDocument>
        {
            Sort = MongoSnapshot.ById,
            Hint = MongoSnapshot.ById,
            BatchSize = FetchSize,
            Projection = new RawProjection(null),
        };

        // A secondary must not return a state that is older than the topic's.
        using var session = await connection.Client.StartSessionAsync(new() { CausalConsistency = true }, cancellationToken);
        session.AdvanceOperationTime(new(await connection.GetOperationTimeAsync(cancellationToken)));
        using var cursor = await Open(collection.Name).WithReadConcern(ReadConcern.Majority)
            .FindAsync(session, new BsonDocument(), scan, cancellationToken);
        while (await cursor.MoveNextAsync(cancellationToken))
        {
            foreach (var document in cursor.Current)
            {
                records.AddRead(collection, document, document["_id"u8], source);
                if (records.Count == VerifiedRows.BatchRows || records.IsFull)
                {
                    yield return records.Take();
                }
            }
        }

        if (records.Count > 0)
        {
            yield return records.Take();
        }
    }

    public ValueTask DisposeAsync()
    {
        connection.Dispose();
        return default;
    }

    private IMongoCollection<BsonDocument> Open(MongoName name) =>
        connection.Client.GetDatabase(name.Database).GetCollection<BsonDocument>(name.Collection);
}
