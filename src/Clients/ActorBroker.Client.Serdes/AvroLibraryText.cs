using System.Text.Json.Nodes;
using Avro;

namespace ActorBroker.Client.Serdes;

/// <summary>Recovers the text of a schema that Apache.Avro has parsed, since the library does not keep it.</summary>
internal static class AvroLibraryText
{
    private const int MaxComparedVersions = 100;

    /// <summary>Returns valid text. The library prints a logical type around its named base type, instead of in it.</summary>
    public static string Of(Schema schema) => Flatten(JsonNode.Parse(schema.ToString(), documentOptions: new() { MaxDepth = 1_000 })!)
        .ToJsonString(new(SchemaDto.Options) { MaxDepth = 1_000 });

    /// <summary>
    /// Returns the text of a subject's version that the library prints as the given text, or else that text. The library
    /// drops <c>order</c> and rewrites defaults that look like dates, so the registry would see another schema.
    /// </summary>
    public static async Task<string> FindOriginalAsync(string printed, SchemaRegistryClient client, string subject)
    {
        try
        {
            await client.LookupAsync(subject, new(SchemaType.Avro, printed)).ConfigureAwait(false);
        }
        catch (SchemaRegistryException error) when (error.ErrorCode == 40403)
        {
            var versions = await client.Http.FindAsync<int[]>($"{SchemaRegistryClient.PathOf(subject)}/versions", default)
                .ConfigureAwait(false);
            foreach (var version in (versions ?? []).OrderDescending().Take(MaxComparedVersions))
            {
                var found = await new RemoteSchemaStore(client).GetVersionAsync(subject, version, default).ConfigureAwait(false);
                if (Reprint(found) == printed)
                {
                    return found.Parsed.Render("resolved")!;
                }
            }
        }
        catch (SchemaRegistryException error) when (!error.IsRetriable)
        {
            // The subject is new, or the next request reports the error.
        }

        return printed;
    }

    private static string? Reprint(Schemas.RegistrySchema schema)
    {
        try
        {
            return schema.Parsed.Render("resolved") is { } text ? Of(Schema.Parse(text)) : null;
        }
        catch (Exception error) when (error is AvroException or FormatException)
        {
            return null;
        }
    }

    private static JsonNode Flatten(JsonNode type)
    {
        if (type is JsonObject outer && outer["type"] is JsonObject inner)
        {
            outer.Remove("type");
            foreach (var (name, value) in inner)
            {
                outer[name] = value?.DeepClone();
            }
        }

        IEnumerable<JsonNode?> children = type as JsonArray ?? (IEnumerable<JsonNode?>)((type as JsonObject)?["type"]?.ToString() switch
        {
            "record" or "error" => [.. (type["fields"] as JsonArray ?? []).Select(static member => member!["type"])],
            "array" => [type["items"]],
            "map" => [type["values"]],
            _ => Array.Empty<JsonNode?>(),
        });
        foreach (var child in children)
        {
            Flatten(child!);
        }

        return type;
    }
}
