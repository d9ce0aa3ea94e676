using System.Text.Json;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Messages;

/// <summary>A key or value in JSON, standard or as the console shows it, and the schema to encode it with.</summary>
internal sealed record TypedPayload(TopicField Field, string? Text, string? Subject, int? Version, string? MessageType)
{
    private string Part => Field.Name;

    /// <returns>The payload in Confluent's wire format, or null if there is no subject or no text.</returns>
    public async Task<ReadOnlyMemory<byte>?> EncodeAsync(RecordCodec? registry, CancellationToken cancellation)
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
            var choice = new SchemaChoice { Subject = Subject, Version = Version ?? -1 };
            var schema = await registry.ChooseForWritingAsync(Field, choice, cancellation).ConfigureAwait(false);
            using var json = JsonDocument.Parse(Text.TrimStart('\uFEFF'));
            return schema.Parsed.Serialize(schema.Id, json.RootElement, schema.Parsed.FindMessage(MessageType), isPreview: true);
        }
        catch (SchemaRegistryException error)
        {
            throw (int?)error.StatusCode is 404 or 422 ? ProblemException.NotFound(error.Message) : Showing.SchemaRegistry.ProblemOf(error);
        }
        catch (JsonException error)
        {
            throw ProblemException.BadInput(
                $"The {Part} is not valid JSON at line {error.LineNumber + 1}, position {error.BytePositionInLine + 1}.",
                $"A {Part} with a subject must be JSON. Put strings in double quotes.");
        }
        catch (Exception error) when (error is FormatException or ArgumentException)
        {
            throw ProblemException.BadInput($"Failed to encode the {Part} with subject '{Subject}': {error.Message.TrimEnd('.')}.");
        }
    }
}
