using System.Text.Json;
using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

[Plugin("io.confluent.connect.json.JsonSchemaConverter")]
internal sealed class ConnectJsonSchemaConverter() : RegistryConverter<JsonSchemaConverterOptions>(SchemaFormat.Json)
{
    private JsonSchemaPayloads Payloads => field ??= new(Options);

    protected override (ParsedSchema Schema, string? RecordName, Func<ParsedSchema, PayloadWriter> Bind) Derive(ConnectSchema? schema)
    {
        var text = WorkBudget.Run("Connect schema", _ => new ConnectToJsonSchema(Options, Payloads).Convert(schema).ToJsonString());
        return (JsonValueSchema.Parse(new(text)), schema?.Name, target => value =>
            Options.Validates ? target.Decode(Payloads.Write(schema, value).ToArray()).Span : Payloads.Write(schema, value));
    }

    protected override PayloadReader CreateReader(ParsedSchema schema, int? version)
    {
        var mapped = WorkBudget.Run("JSON Schema", budget =>
            new JsonSchemaToConnect(new(schema.Source, budget), Options, Payloads, budget).MapRoot(version));
        return (payload, _) =>
        {
            using var document = Parse(payload);
            return Options.Validates && schema.Validate(payload) is { } violation
                ? throw new FormatException(violation)
                : new(mapped, WorkBudget.Run("JSON value", budget => Payloads.Read(mapped, document.RootElement, budget)));
        };
    }

    private static JsonDocument Parse(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return JsonDocument.Parse(payload);
        }
        catch (JsonException error)
        {
            throw new FormatException(
                $"The payload is not valid JSON at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}.");
        }
    }
}
