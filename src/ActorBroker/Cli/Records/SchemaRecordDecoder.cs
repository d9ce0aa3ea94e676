using System.Text.Json;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Registry;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Cli.Records;

/// <summary>Decodes consumed keys and values to single lines of JSON, with the schemas that their ids name.</summary>
internal sealed class SchemaRecordDecoder(SchemaRegistryClient registry, ConsoleProperties properties) : IDisposable
{
    private readonly FramedPayloadReader keys = new(registry, isKey: true);
    private readonly FramedPayloadReader values = new(registry, isKey: false);

    public static async Task<SchemaRecordDecoder> CreateAsync(
        CommandContext context, ClientSettings settings, ConsoleProperties properties, CancellationToken cancellation) =>
        new(await RegistryConnection.OpenAsync(context, settings, null, SchemaOptions.ConnectionOf(properties), cancellation), properties);

    /// <exception cref="FormatException">The key or value cannot be decoded.</exception>
    public Task<ConsumeResult> DecodeAsync(ConsumeResult record, CancellationToken cancellation) =>
        RegistryConnection.ReportErrorsAsync(async () => record with
        {
            Key = await DecodeAsync(record, "key", keys, record.Key, cancellation),
            Value = await DecodeAsync(record, "value", values, record.Value, cancellation),
        });

    public void Dispose() => registry.Dispose();

    private async ValueTask<ReadOnlyMemory<byte>?> DecodeAsync(
        ConsumeResult record, string part, FramedPayloadReader reader, ReadOnlyMemory<byte>? data, CancellationToken cancellation)
    {
        var format = properties.Optional($"{part}.format");
        var type = SchemaFile.TypeOf(format);
        if (format is null || data is not { } bytes || (type is null && !reader.IsFramed(bytes, record.Headers)))
        {
            return data;
        }

        try
        {
            var (schema, payload, indexes) = await reader.ReadAsync(record.Partition.Topic, bytes, record.Headers, cancellation);
            return schema.Require(type ?? schema.Type).Type == SchemaType.Json
                ? JsonSerializer.SerializeToUtf8Bytes(JsonElement.Parse(payload.Span), SchemaDto.Options)
                : schema.Parsed.Decode(schema.Parsed.ToPayload(payload), indexes);
        }
        catch (Exception error) when (error is FormatException or JsonException or InvalidOperationException)
        {
            throw new FormatException($"failed to decode the {part} at offset {record.Offset} of {record.Partition}: {error.Message}");
        }
    }
}
