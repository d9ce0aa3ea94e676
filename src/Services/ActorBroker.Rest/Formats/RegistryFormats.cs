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

    public static SchemaFormat ToSchemaFormat(this EmbeddedFormat format) =>
        Enum.GetValues<SchemaFormat>().First(candidate => candidate.ToEmbedded() == format);

    public static async ValueTask<ISchemaRegistry> RequireRegistryAsync(this RestNode node, CancellationToken cancellation) =>
        await node.Context.GetRegistryAsync(cancellation).ConfigureAwait(false)
        ?? throw RestErrors.Create(400, "The schema registry is disabled (registry.enabled). Use the binary, json or string format.");

    /// <summary>Replaces the registry's code, because its 50002 is a timeout, while the REST API's is a permanent error.</summary>
    public static HttpProblem Unavailable(HttpProblem problem) =>
        RestErrors.Create(503, $"The schema registry is unavailable: {problem.Message}");
}
