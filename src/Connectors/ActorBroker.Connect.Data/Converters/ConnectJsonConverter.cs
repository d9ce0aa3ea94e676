using System.Buffers;
using System.Text;
using System.Text.Json;

namespace ActorBroker.Connect.Data.Converters;

internal sealed class ConnectJsonOptions : PlainConverterOptions
{
    [Setting("schemas.enable", "Whether each payload is in an envelope with its schema.", Importance = SettingImportance.High)]
    public bool HasEnvelope { get; init; } = true;

    [Setting("schemas.cache.size", "The number of schemas to cache.", Importance = SettingImportance.Low)]
    public int CacheSize { get; init; } = 1000;

    [Setting("schema.content", "The schema with which to read payloads that have no envelope. Needs schemas.enable=true.")]
    public string? SchemaContent { get; init; }

    [Setting("decimal.format", "How Decimals are written. Both forms are read.", OneOf = ["BASE64", "NUMERIC"])]
    public string DecimalFormat { get; init; } = "BASE64";

    [Setting("replace.null.with.default", "Whether a null field becomes its default. If unset, it does except in change events.")]
    public bool? ReplaceNullWithDefault { get; init; }
}

[Plugin("org.apache.kafka.connect.json.JsonConverter")]
internal sealed class ConnectJsonConverter : LocalConverter<ConnectJsonOptions>
{
    private readonly ImpliedValueBudget budget = new();
    private readonly LargeJsonValues largeValues = new();
    private ConnectJsonWriter writer = null!;
    private ConnectJsonReader payloads = null!;
    private JsonEnvelopeReader envelopes = null!;
    private ConnectSchema? configuredSchema;

    protected override void Configure()
    {
        var useDefaults = Options.ReplaceNullWithDefault;
        writer = new(Options.CacheSize)
        {
            NumericDecimals = Options.DecimalFormat == "NUMERIC", ReplaceNullWithDefault = useDefaults, LargeValues = largeValues,
        };
        payloads = new() { ReplaceNullWithDefault = useDefaults, Budget = budget, KeepsLargeIntegers = Context.NeedsExactNumbers };
        envelopes = new(payloads, Options.CacheSize);
        try
        {
            var schema = Options.SchemaContent is { Length: > 0 } json ? envelopes.ReadSchema(Encoding.UTF8.GetBytes(json)) : null;
            configuredSchema = Options.HasEnvelope ? schema : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ConnectDataException)
        {
            throw new PluginSettingsException("schema.content", error is JsonException ? "The schema is not valid JSON." : error.Message);
        }
    }

    protected override bool IsTombstone(ConnectData data) => data is (null, null);

    protected override void Write(ConnectData data, IBufferWriter<byte> output)
    {
        // For a large value, the buffer then grows once, and the record's headers do not double it.
        const int HeaderBytes = 1024;
        largeValues.Complete(Options.HasEnvelope ? writer.Envelope(data) : writer.Payload(data), output, HeaderBytes);
    }

    protected override ConnectData Read(ReadOnlySpan<byte> bytes)
    {
        budget.Reset();
        return !Options.HasEnvelope || configuredSchema is not null
            ? new(configuredSchema, payloads.Payload(bytes, configuredSchema))
            : envelopes.Read(bytes);
    }
}
