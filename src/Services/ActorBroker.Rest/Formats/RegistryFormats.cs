using ActorBroker.Client.Serdes;
using ActorBroker.Http;
using ActorBroker.Rest.Common;
using ActorBroker.Schemas;

namespace ActorBroker.Rest.Formats;

/// <summary>Maps the registry's formats and errors to those of the REST API.</summary>
internal static class RegistryFormats
{
    public static EmbeddedFormat ToEmbedded(this SchemaFormat format) => format switch
    {
        SchemaFormat.Avro => EmbeddedFormat.Avro,
        SchemaFormat.Protobuf => EmbeddedFormat.Protobuf,
        _ => EmbeddedFormat.JsonSchema,
    };

    public static SchemaType ToSchemaType(this EmbeddedFormat format) =>
        (SchemaType)Enum.GetValues<SchemaFormat>().First(candidate => candidate.ToEmbedded() == format);

    public static RecordCodec CreateCodec(this RestNode node, ServiceRequest request) =>
        NodeSchemaStore.CreateCodec(node.Context, request.Caller)
        ?? throw RestErrors.Create(400, "The schema registry is disabled (registry.enabled). Use the binary, json or string format.");

    /// <summary>Replaces the registry's code, because its 50002 is a timeout, while the REST API's is a permanent error.</summary>
    public static ServiceException Unavailable(Exception error) => RestErrors.Create(503, error.Message);
}
