using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>
/// Builds the driver's writes. Their documents are encoded here, so that a bad one fails its record and not the batch. A record's
/// data never becomes an operator.
/// </summary>
internal static class DocumentWrites
{
    public const string Id = "_id";

    private const int MaxDocumentBytes = 16 << 20;

    public static BsonDocument ById(BsonValue id) => new(Id, id);

    public static WriteModel<BsonDocument> Insert(BsonDocument document, SinkDocuments record) =>
        new InsertOneModel<BsonDocument>(Encode(Available(document, record)));

    /// <summary>Replaces the matching document, or creates it. A field with Debezium's placeholder keeps its stored value.</summary>
    public static WriteModel<BsonDocument> Replace(BsonDocument match, BsonDocument document, SinkDocuments record)
    {
        RequirePlainNames(document);
        if (!document.Values.Any(record.IsUnavailable))
        {
            return new ReplaceOneModel<BsonDocument>(Equalities(match), Encode(document)) { IsUpsert = true };
        }

        // Setting a field to a missing value removes it, so a new document does not get the placeholder either.
        var replacement = Literal(document);
        foreach (var field in document.Where(field => record.IsUnavailable(field.Value)))
        {
            var stored = new BsonDocument("$getField", Literal(field.Name));
            replacement =
                new("$setField", new BsonDocument { { "field", Literal(field.Name) }, { "input", replacement }, { "value", stored } });
        }

        var pipeline = new BsonDocumentStagePipelineDefinition<BsonDocument, BsonDocument>([Encode(new("$replaceWith", replacement))]);
        return new UpdateOneModel<BsonDocument>(Equalities(match), pipeline) { IsUpsert = true };
    }

    /// <param name="operators">The update, such as <c>{$set: {…}}</c>.</param>
    public static WriteModel<BsonDocument> Update(BsonDocument match, BsonDocument operators, bool isUpsert) =>
        new UpdateOneModel<BsonDocument>(Equalities(match), Encode(operators)) { IsUpsert = isUpsert };

    public static WriteModel<BsonDocument> Delete(BsonDocument match) => new DeleteOneModel<BsonDocument>(Equalities(match));

    /// <summary>Returns the fields that are not Debezium's placeholder.</summary>
    public static BsonDocument Available(BsonDocument document, SinkDocuments record) =>
        document.Values.Any(record.IsUnavailable) ? [.. document.Where(field => !record.IsUnavailable(field.Value))] : document;

    /// <summary>Removes the null fields of a document and of the documents in it.</summary>
    public static void RemoveNulls(BsonValue value)
    {
        if (value is BsonDocument document)
        {
            for (var i = document.ElementCount - 1; i >= 0; i--)
            {
                if (document[i].IsBsonNull)
                {
                    document.RemoveAt(i);
                }
            }
        }

        foreach (var child in (value as BsonDocument)?.Values ?? value as BsonArray ?? [])
        {
            RemoveNulls(child);
        }
    }

    private static BsonDocument Literal(BsonValue value) => new("$literal", value);

    private static BsonDocument Equalities(BsonDocument match)
    {
        RequirePlainNames(match);
        return match.ElementCount > 0
            ? Encode([.. match.Select(static field => new BsonElement(field.Name, new BsonDocument("$eq", field.Value)))])
            : throw new ConnectDataException("The record has no fields that identify its document.");
    }

    private static void RequirePlainNames(BsonDocument document)
    {
        if (document.Names.FirstOrDefault(static name => name.StartsWith('$')) is { } name)
        {
            throw new ConnectDataException($"MongoDB would read the field {name} as an operator. Rename it.");
        }
    }

    private static BsonDocument Encode(BsonDocument document) => BsonCodec.Encode(document) is { Length: <= MaxDocumentBytes } bytes
        ? new RawBsonDocument(bytes)
        : throw new ConnectDataException("The document exceeds MongoDB's limit of 16 MiB.");
}
