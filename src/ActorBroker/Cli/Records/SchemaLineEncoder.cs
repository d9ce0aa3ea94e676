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
        using var codecs = await SchemaOptions.ConnectAsync(context, settings, properties, cancellation);
        var codec = codecs.Create();
        var (key, value) = (ChoiceOf(properties, "key"), ChoiceOf(properties, "value"));
        return await RegistryConnection.ReportErrorsAsync(async () =>
        {
            // A value with rules must not leave the key's schema registered.
            if (key?.Schema is not null && value is not null)
            {
                await UseAsync(codec, new(topic, IsKey: false), value, codec.CheckForWritingAsync, cancellation);
            }

            return new SchemaLineEncoder(
                await LoadAsync(codec, properties, new(topic, IsKey: true), key, cancellation),
                await LoadAsync(codec, properties, new(topic, IsKey: false), value, cancellation));
        });
    }

    /// <summary>Returns an encoder for the latest schema of the values, or null if the user cannot write with it as JSON Schema.</summary>
    public static async Task<SchemaLineEncoder?> FindLatestAsync(
        CommandContext context, ClientSettings settings, ConsoleProperties properties, string topic, CancellationToken cancellation)
    {
        using var codecs = await SchemaOptions.ConnectAsync(context, settings, properties, cancellation);
        try
        {
            return new(null, await LoadAsync(codecs.Create(), properties, new(topic, false), ChoiceOf(properties, "value"), cancellation));
        }
        catch (Exception error) when (error is CommandException or SchemaRegistryException or FormatException)
        {
            // The caller registers a schema instead, which reports a cause that matters.
            return null;
        }
    }

    public ProducerRecord Encode(ProducerRecord record, int line) => record with
    {
        Key = Encode(keys, record.Key, "key", line),
        Value = Encode(values, record.Value, "value", line),
        Headers = record.Headers is { } headers ? RecordFrame.WithoutHeaders([.. headers], keys is not null, values is not null) : null,
    };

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
        RecordCodec codec, ConsoleProperties properties, TopicField field, SchemaChoice? choice, CancellationToken cancellation)
    {
        if (choice is null)
        {
            return null;
        }

        var type = (SchemaFormat?)SchemaFile.TypeOf(properties.Optional($"{field.Name}.format"));
        var schema = (await UseAsync(codec, field, choice, codec.ChooseForWritingAsync, cancellation)).Require(type);
        var indexes = schema.Parsed.FindMessage(choice.Message);

        // consume prints JSON as it is stored, like a preview.
        return json => schema.Parsed.Serialize(schema.Id, json, indexes, isPreview: schema.Format == SchemaFormat.Json);
    }

    private static async Task<T> UseAsync<T>(
        RecordCodec codec, TopicField field, SchemaChoice choice, Func<TopicField, SchemaChoice, CancellationToken, Task<T>> use,
        CancellationToken cancellation)
    {
        try
        {
            return await use(field, choice, cancellation);
        }
        catch (SchemaRegistryException error) when (error.ErrorCode / 100 == 404 && choice is { Schema: null, Id: null })
        {
            throw new CommandException(
                $"{await codec.SubjectAsync(field, choice)} has no schema. Register one with --{field.Name}-schema-file.");
        }
    }

    private static SchemaChoice? ChoiceOf(ConsoleProperties properties, string part)
    {
        if (!SchemaOptions.IsSet(properties, part))
        {
            return null;
        }

        var type = SchemaFile.TypeOf(Get("format"));
        var choice = new SchemaChoice { Subject = Get("subject"), Message = Get("message") };
        return (Get("schema"), Get("schema.file"), Get("schema.id")) switch
        {
            (null, null, null) => choice,
            ({ } text, null, null) => choice with
            {
                Schema = new(type
                    ?? throw CommandException.Usage($"{part}.schema needs --{part}-format avro, protobuf or jsonschema."), text),
            },
            (null, { } file, null) => choice with { Schema = SchemaFile.Read(file, type, $"--{part}-format") },
            (null, null, { } text) => int.TryParse(text, CultureInfo.InvariantCulture, out var id)
                ? choice with { Id = id }
                : throw CommandException.Usage($"--{part}-schema-id: expected a number, found \"{text}\"."),
            _ => throw CommandException.Usage($"specify only one of --{part}-schema-file, --{part}-schema-id and {part}.schema."),
        };

        string? Get(string name) => properties.Optional($"{part}.{name}");
    }
}
