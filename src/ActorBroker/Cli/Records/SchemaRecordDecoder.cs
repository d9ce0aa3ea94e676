using System.Text.Json;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Registry;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.Cli.Records;

/// <summary>Decodes consumed keys and values to single lines of JSON, with the schemas that their ids name.</summary>
internal sealed class SchemaRecordDecoder(CommandCodecs codecs, ConsoleProperties properties) : IDisposable
{
    private readonly RecordCodec codec = codecs.Create();

    public static async Task<SchemaRecordDecoder> CreateAsync(
        CommandContext context, ClientSettings settings, ConsoleProperties properties, CancellationToken cancellation) =>
        new(await SchemaOptions.ConnectAsync(context, settings, properties, cancellation), properties);

    /// <exception cref="FormatException">The key or value cannot be decoded.</exception>
    public Task<ConsumeResult> DecodeAsync(ConsumeResult record, CancellationToken cancellation) =>
        RegistryConnection.ReportErrorsAsync(async () => record with
        {
            Key = await DecodeAsync(record, isKey: true, cancellation),
            Value = await DecodeAsync(record, isKey: false, cancellation),
        });

    public void Dispose() => codecs.Dispose();

    private async ValueTask<ReadOnlyMemory<byte>?> DecodeAsync(ConsumeResult record, bool isKey, CancellationToken cancellation)
    {
        var field = new TopicField(record.Partition.Topic, isKey);
        var format = properties.Optional($"{field.Name}.format");
        var type = (SchemaFormat?)SchemaFile.TypeOf(format);
        if (format is null || RecordFrame.Of(record, isKey) is not { } frame || (type is null && frame.LikelyPointer is null))
        {
            return isKey ? record.Key : record.Value;
        }

        try
        {
            var schema = (await codec.GetAsync(field, frame.RequirePointer(), cancellation)).Require(type);
            var json = frame.ToJson(schema);
            return schema.Format == SchemaFormat.Json ? CompactJson.Rewrite(json.Span, keepsEscapes: true) : json;
        }
        catch (Exception error) when (error is FormatException or JsonException or InvalidOperationException)
        {
            throw new FormatException(
                $"failed to decode the {field.Name} at offset {record.Offset} of {record.Partition}: {error.Message}");
        }
    }
}
