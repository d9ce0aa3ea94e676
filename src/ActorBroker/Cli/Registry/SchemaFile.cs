using System.Text.Json;
using ActorBroker.Cli.Options;
using ActorBroker.Client.Serdes;
using ActorBroker.Model.Text;

namespace ActorBroker.Cli.Registry;

/// <summary>Reads a schema from a user's file.</summary>
internal static class SchemaFile
{
    /// <summary>Returns the type for a format option; null for none or "auto".</summary>
    public static SchemaType? TypeOf(string? format) => format?.ToLowerInvariant() switch
    {
        "avro" => SchemaType.Avro,
        "protobuf" => SchemaType.Protobuf,
        "jsonschema" => SchemaType.Json,
        _ => null,
    };

    /// <param name="formatOption">The option that sets <paramref name="type"/> if the file does not reveal it.</param>
    public static SchemaDefinition Read(string path, SchemaType? type, string formatOption)
    {
        var text = TextInput.ReadText(path, TextInput.MaxDataBytes);
        if (string.IsNullOrWhiteSpace(text))
        {
            throw CommandException.Usage($"{path} is empty.");
        }

        var extension = Path.GetExtension(path).ToLowerInvariant();
        type ??= extension switch { ".avsc" => SchemaType.Avro, ".proto" => SchemaType.Protobuf, _ => null };
        if (type == SchemaType.Protobuf)
        {
            return new SchemaDefinition(SchemaType.Protobuf, text);
        }

        var json = JsonInput.Parse(text, path);

        // Any object is a valid JSON Schema, so this mistake would otherwise register a schema that allows everything.
        if (Has("schema") && !Has("type") && !Has("$schema"))
        {
            throw CommandException.Usage($"{path} is a registry request or response. Save only the text of its \"schema\" field.");
        }

        type ??= Has("$schema") || (Has("properties") && !Has("fields")) ? SchemaType.Json
            : Has("fields") || Has("symbols") ? SchemaType.Avro
            : throw CommandException.Usage($"{path}: specify the schema's format with {formatOption} avro, protobuf or jsonschema.");
        try
        {
            return new SchemaDefinition(type.Value, JsonSerializer.Serialize(json, SchemaDto.Options));
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw CommandException.Usage($"{path}: invalid JSON. {error.GetBaseException().Message}");
        }

        bool Has(string name) => json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out _);
    }
}
