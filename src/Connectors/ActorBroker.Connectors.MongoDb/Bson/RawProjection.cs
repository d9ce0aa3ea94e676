using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Bson;

/// <summary>Makes a query return the bytes of its documents.</summary>
/// <param name="fields">Null for the whole document.</param>
internal sealed class RawProjection(BsonDocument? fields) : ProjectionDefinition<BsonDocument, RawDocument>
{
    public override RenderedProjectionDefinition<RawDocument> Render(RenderArgs<BsonDocument> args) => new(fields, RawDocument.Serializer);
}
