using ActorBroker.Connect;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Transforms;

/// <summary>Turns the documents in change events into rows for a table.</summary>
internal sealed class DocumentRows(bool arraysAsDocuments)
{
    private readonly DocumentStructs structs = new(arraysAsDocuments, default);

    /// <param name="id">The field id of the event's key.</param>
    public ConnectStruct KeyOf(string id) => structs.Convert(new("_id", BsonCodec.ParseValue(id, "The key's id")), null);

    /// <param name="json">The document, or null for a delete that has only its key.</param>
    public ConnectStruct RowOf(string id, string? json, string name)
    {
        var document = json is null ? [] : BsonCodec.Parse(json, "The change's document");
        RemoveNulls(document);
        document["_id"] = document.GetValue("_id", null) ?? BsonCodec.ParseValue(id, "The key's id");
        return structs.Convert(document, name);
    }

    /// <summary>A null has no type, and would make its column text. A document of only nulls keeps them, so that it has fields.</summary>
    private static void RemoveNulls(BsonValue value)
    {
        if (value is BsonDocument document && document.Values.Any(static member => !member.IsBsonNull))
        {
            document.Where(static field => field.Value.IsBsonNull).ToList().ForEach(document.RemoveElement);
        }

        foreach (var child in (value as BsonDocument)?.Values ?? value as BsonArray ?? [])
        {
            RemoveNulls(child);
        }
    }
}
