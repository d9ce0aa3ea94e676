using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Client;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;
using static ActorBroker.Connectors.MongoDb.Sink.DocumentWrites;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>Turns change events into the writes that repeat them.</summary>
internal sealed class ChangeHandlers(MongoSinkOptions options, PositionIds ids, ILogger logger)
{
    public const string Relational = MongoSinkOptions.Package + "cdc.debezium.rdbms.RdbmsHandler";
    public const string Native = MongoSinkOptions.Package + "cdc.mongodb.ChangeStreamHandler";

    private readonly bool isRelational = options.Handler.Contains(".rdbms.", StringComparison.Ordinal);

    public WriteModel<BsonDocument>[] Map(SinkDocuments record) => record.Value is not { ElementCount: > 0 } change ? []
        : isRelational ? [MapRow(record, change)]
        : options.Handler == Native ? MapStreamEvent(record, change)
        : MapDocument(record, change);

    private static string OperationOf(BsonDocument change) => change.GetValue("op", null) switch
    {
        BsonString { Value: "c" or "r" or "u" or "d" } operation => operation.Value,
        BsonString other => throw new ConnectDataException($"The operation '{other}' cannot be applied. Expected c, r, u or d."),
        _ => throw new ConnectDataException(
            "The value is not a Debezium envelope: it has no op. Remove ExtractNewRecordState, if it is used."),
    };

    private static BsonDocument Require(BsonDocument change, string name) => change.GetValue(name, null) switch
    {
        BsonDocument { ElementCount: > 0 } document => document,
        BsonString => throw new ConnectDataException(
            $"The change's {name} is a string, not a row. For MongoDB's own changes, "
            + "use com.mongodb.kafka.connect.MongoSinkConnector with a ChangeStreamHandler."),
        _ => throw new ConnectDataException($"The change has no {name}."),
    };

    private static BsonDocument? Embedded(BsonDocument change, string name) =>
        change.GetValue(name, null) is BsonString json ? BsonCodec.Parse(json.Value, $"The change's {name}") : null;

    private static IEnumerable<BsonValue> Items(BsonDocument description, string name) =>
        description.GetValue(name, null) as BsonArray ?? [];

    /// <summary>The key becomes the _id, and its fields leave the row. Without a key, all of <c>before</c> finds the document.</summary>
    private WriteModel<BsonDocument> MapRow(SinkDocuments record, BsonDocument change)
    {
        var (operation, key) = (OperationOf(change), record.Key ?? []);
        var id = key.ElementCount > 0 ? key : operation is "c" or "r" ? ids.ObjectIdOf(record.Record) : null;
        var match = id is null ? Clean(Available(Require(change, "before"), record)) : ById(id);
        if (operation == "d")
        {
            return Delete(match);
        }

        var document = id is null ? [] : ById(id);
        foreach (var column in Clean(Require(change, "after")).Where(column => !key.Contains(column.Name)))
        {
            document[column.Name] = column.Value;
        }

        // A column named _id takes the place of the key.
        return Replace(document.TryGetValue(Id, out var own) ? ById(own) : match, document, record);
    }

    private WriteModel<BsonDocument>[] MapDocument(SinkDocuments record, BsonDocument change)
    {
        var operation = OperationOf(change);
        var after = operation == "d" ? null : Embedded(change, "after");
        var match = ById(after?.GetValue(Id, null) ?? (record.Key?.GetValue("id", null) is BsonString id
            ? BsonCodec.ParseValue(id.Value, "The key's id")
            : throw new ConnectDataException("The key has no id. Expected a record of Debezium's MongoDB connector.")));
        if (operation == "d")
        {
            return [Delete(match)];
        }

        // Debezium 1.x sent the oplog's entry: a new document, or update operators.
        var patch = after is null ? Embedded(change, "patch") : null;
        patch?.Remove("$v");
        return (after ?? (patch?.Contains(Id) == true ? patch : null)) is { } document ? [Replace(match, Clean(document), record)]
            : patch is { ElementCount: > 0 } && patch.Names.All(static name => name is "$set" or "$unset") ? [Update(match, patch, false)]
            : change.GetValue("updateDescription", null) is BsonDocument description
                ? MapUpdate(match, description, Embedded(description, "updatedFields"))
                : throw new ConnectDataException("The change has neither after nor updateDescription.");
    }

    private WriteModel<BsonDocument>[] MapStreamEvent(SinkDocuments record, BsonDocument change)
    {
        switch (change.GetValue("operationType", null))
        {
            case BsonString { Value: "delete" }:
                return [Delete(Require(change, "documentKey"))];
            case BsonString { Value: "update" } when change.GetValue("fullDocument", null) is not BsonDocument:
                var description = Require(change, "updateDescription");
                return MapUpdate(Require(change, "documentKey"), description, description.GetValue("updatedFields", null) as BsonDocument);
            case BsonString { Value: "insert" or "replace" or "update" }:
                return [Replace(Require(change, "documentKey"), Clean(Require(change, "fullDocument")), record)];
            case BsonString other:
                logger.StreamEventSkipped(other.Value);
                return [];
            default:
                throw new ConnectDataException("The value is not a change stream event: it has no operationType.");
        }
    }

    // Arrays are truncated in a separate write, because one update cannot both shorten an array and set its items.
    private WriteModel<BsonDocument>[] MapUpdate(BsonDocument match, BsonDocument description, BsonDocument? updated)
    {
        BsonDocument truncations = [];
        foreach (var item in Items(description, "truncatedArrays"))
        {
            if (item is not BsonDocument array || array.GetValue("field", null) is not BsonString path
                || array.GetValue("size", array.GetValue("newSize", null)) is not { IsNumeric: true } size)
            {
                throw new ConnectDataException("An item of truncatedArrays needs a field and a size.");
            }

            truncations[path.Value] = new BsonDocument { { "$each", new BsonArray() }, { "$slice", size } };
        }

        BsonDocument set = [];
        BsonDocument unset = [];
        foreach (var path in Items(description, "removedFields"))
        {
            unset[path.ToString()] = "";
        }

        foreach (var field in updated ?? [])
        {
            (options.HandlerRemovesNulls && field.Value.IsBsonNull ? unset : set)[field.Name] = field.Value;
        }

        var changes = new BsonDocument { { "$set", Clean(set), set.ElementCount > 0 }, { "$unset", unset, unset.ElementCount > 0 } };
        BsonDocument[] steps = [new() { { "$push", truncations, truncations.ElementCount > 0 } }, changes];
        return [.. steps.Where(static step => step.ElementCount > 0).Select(step => Update(match, step, isUpsert: false))];
    }

    private BsonDocument Clean(BsonDocument document)
    {
        if (options.HandlerRemovesNulls)
        {
            RemoveNulls(document);
        }

        return document;
    }
}
