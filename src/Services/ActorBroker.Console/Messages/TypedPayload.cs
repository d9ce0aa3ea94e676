using System.Text.Json;
using ActorBroker.Schemas;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Messages.Showing;

namespace ActorBroker.WebConsole.Messages;

/// <summary>A key or value in JSON, and the schema to encode it with.</summary>
/// <param name="Part"><c>key</c> or <c>value</c>.</param>
internal sealed record TypedPayload(string Part, string? Text, string? Subject, int? Version, string? MessageType)
{
    private const int MaxListedTypes = 20;

    /// <returns>The payload in Confluent's wire format, or null if there is no subject or no text.</returns>
    public async Task<ReadOnlyMemory<byte>?> EncodeAsync(ISchemaLookup? registry, CancellationToken cancellation)
    {
        if (Subject is null && (Version is not null || MessageType is not null))
        {
            throw ProblemException.BadInput($"{Part}Version and {Part}MessageType require {Part}Subject.");
        }

        if (Subject is null || Text is null)
        {
            return null;
        }

        if (registry is null)
        {
            throw ProblemException.BadInput("The schema registry is disabled.", "Set registry.enabled or console.schema-registry.");
        }

        try
        {
            var (id, schema) = await registry.FindVersionAsync(Subject, Version ?? -1, cancellation).ConfigureAwait(false)
                ?? throw ProblemException.NotFound(
                    Version is null ? $"Subject '{Subject}' does not exist." : $"Subject '{Subject}' has no version {Version}.");
            using var json = JsonDocument.Parse(Text.TrimStart('\uFEFF'));
            return schema.Serialize(id, json.RootElement, IndexesIn(schema));
        }
        catch (JsonException error)
        {
            throw ProblemException.BadInput(
                $"The {Part} is not valid JSON at line {error.LineNumber + 1}, position {error.BytePositionInLine + 1}.",
                $"A {Part} with a subject must be JSON. Put strings in double quotes.");
        }
        catch (FormatException error)
        {
            throw ProblemException.BadInput($"Failed to encode the {Part} with subject '{Subject}': {error.Message.TrimEnd('.')}.");
        }
    }

    private static IEnumerable<(string Name, int[] Indexes)> Flatten(IEnumerable<ProtobufType> types, int[] parent) =>
        types.SelectMany((type, index) => Flatten(type.Messages, [.. parent, index]).Prepend((type.FullName[1..], [.. parent, index])));

    private int[]? IndexesIn(ParsedSchema schema)
    {
        if (schema is not ProtobufSchema protobuf)
        {
            return MessageType is null ? null : throw new FormatException("only a Protobuf schema has message types");
        }

        if (MessageType is null)
        {
            return [0];
        }

        var types = Flatten(protobuf.Messages, []).ToList();
        return types.Find(type => type.Name == MessageType || type.Name == $"{protobuf.Descriptor.Package}.{MessageType}").Indexes
            ?? throw ProblemException.BadInput(
                $"Subject '{Subject}' has no message type '{MessageType}'.",
                $"Valid types: {string.Join(", ", types.Take(MaxListedTypes).Select(static type => type.Name))}.");
    }
}
