using System.Globalization;
using System.Text.Json;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Registry;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Model.Text;
using ActorBroker.Schemas;

namespace ActorBroker.Cli.Records;

/// <summary>Encodes the JSON keys and values of input lines with registered schemas.</summary>
internal sealed class SchemaLineEncoder(Func<JsonElement, byte[]>? keys, Func<JsonElement, byte[]>? values)
{
    public static async Task<SchemaLineEncoder> CreateAsync(
        CommandContext context, ClientSettings settings, ConsoleProperties properties, string topic, CancellationToken cancellation)
    {
        using var registry = await RegistryConnection.OpenAsync(
            context, settings, null, SchemaOptions.ConnectionOf(properties), cancellation);
        return await RegistryConnection.ReportErrorsAsync(async () => new SchemaLineEncoder(
            await LoadAsync(registry, properties, topic, "key", cancellation),
            await LoadAsync(registry, properties, topic, "value", cancellation)));
    }

    public ProducerRecord Encode(ProducerRecord record, int line) =>
        record with { Key = Encode(keys, record.Key, "key", line), Value = Encode(values, record.Value, "value", line) };

    private static ReadOnlyMemory<byte>? Encode(Func<JsonElement, byte[]>? encode, ReadOnlyMemory<byte>? text, string part, int line)
    {
        if (encode is null || text is not { } json)
        {
            return text;
        }

        try
        {
            return encode(JsonElement.Parse(TextInput.Decode(json.Span).TrimStart('\uFEFF')));
        }
        catch (JsonException error)
        {
            throw new CommandException($"line {line}: the {part} is not valid JSON. "
                + $"{TextInput.Excerpt(error.Message.Split(" LineNumber:")[0])} Put each record on one line, with straight double quotes.");
        }
        catch (FormatException error)
        {
            throw new CommandException($"line {line}: the {part} does not match its schema: {error.Message}");
        }
    }

    private static async Task<Func<JsonElement, byte[]>?> LoadAsync(
        SchemaRegistryClient registry, ConsoleProperties properties, string topic, string part, CancellationToken cancellation)
    {
        if (!SchemaOptions.IsSet(properties, part))
        {
            return null;
        }

        var type = SchemaFile.TypeOf(Get("format"));
        var subject = Get("subject") ?? $"{topic}-{part}";
        var found = (Get("schema"), Get("schema.file"), Get("schema.id")) switch
        {
            (null, null, null) => (await registry.Http.FindAsync<SchemaDto>(SchemaRegistryClient.PathOf(subject, -1), cancellation))
                ?.ToRegistered(subject) ?? throw new CommandException($"{subject} has no schema. Register one with --{part}-schema-file."),
            ({ } text, null, null) => await RegisterAsync(
                new(type ?? throw CommandException.Usage($"{part}.schema needs --{part}-format avro, protobuf or jsonschema."), text)),
            (null, { } file, null) => await RegisterAsync(SchemaFile.Read(file, type, $"--{part}-format")),
            (null, null, { } text) => int.TryParse(text, CultureInfo.InvariantCulture, out var id)
                ? new RegisteredSchema(subject, 0, id, (await registry.Http.GetAsync<SchemaDto>(
                    $"schemas/ids/{id}?subject={Uri.EscapeDataString(Get("subject") ?? "")}", cancellation)).ToDefinition())
                : throw CommandException.Usage($"--{part}-schema-id: expected a number, found \"{text}\"."),
            _ => throw CommandException.Usage($"specify only one of --{part}-schema-file, --{part}-schema-id and {part}.schema."),
        };
        var schema = await LinkedSchema.LoadForWritingAsync(registry, found.Schema, found.Subject, cancellation);
        var parsed = schema.Require(type ?? schema.Type).Parsed;
        var indexes = Get("message") is { } name ? schema.FindMessage(name) : null;
        return json => parsed.Serialize(found.Id, json, indexes);

        string? Get(string name) => properties.Optional($"{part}.{name}");

        Task<RegisteredSchema> RegisterAsync(SchemaDefinition schema) => registry.RegisterAsync(subject, schema, false, cancellation);
    }
}
