using System.Buffers;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Converters;

namespace ActorBroker.Connectors.Debezium.Outbox;

internal sealed class BinaryDataOptions : PlainConverterOptions
{
    public const string DelegateSetting = "delegate.converter.type";

    [Setting(DelegateSetting, "The converter for data other than bytes, such as heartbeats and schema changes.")]
    public string? Delegate { get; init; }

    [Setting(DelegateSetting + ".", "The settings of that converter.")]
    public IReadOnlyDictionary<string, string> DelegateSettings { get; init; } = null!;
}

/// <summary>Writes a payload that the application has already serialized as it is, and passes other data to a second converter.</summary>
[Plugin("io.debezium.converters.BinaryDataConverter", "io.debezium.converters.ByteBufferConverter",
    "io.debezium.converters.ByteArrayConverter")]
internal sealed class BinaryDataConverter : RecordConverter<BinaryDataOptions>
{
    private const string Setting = BinaryDataOptions.DelegateSetting;

    private RecordConverter? fallback;

    public override ValueTask<bool> WriteAsync(
        string topic, ConnectData data, IBufferWriter<byte> output, CancellationToken cancellationToken)
    {
        if (data is ({ Type: ConnectType.Bytes } or null, byte[] or null) || (data.Value is null && fallback is null))
        {
            output.Write(data.Value as byte[]);
            return new(data.Value is not null);
        }

        return fallback?.WriteAsync(topic, data, output, cancellationToken) ?? throw new ConnectDataException(
            $"The converter writes only bytes, but a record for {topic} has {ConnectValues.Describe(data.Value)}. Set its {Setting}.");
    }

    public override ValueTask<ConnectData> ReadAsync(string topic, ReadOnlyMemory<byte>? bytes, CancellationToken cancellationToken) =>
        new(new ConnectData(ConnectSchema.Bytes.Optional(), bytes?.ToArray()));

    public override async ValueTask DisposeAsync()
    {
        await (fallback?.DisposeAsync() ?? default);
        await base.DisposeAsync();
    }

    protected override void Configure()
    {
        if (Options.Delegate is not { Length: > 0 } name)
        {
            return;
        }

        // Each level would add a few frames to the stack, and a request has room for thousands.
        if (Options.DelegateSettings.ContainsKey(Setting))
        {
            throw new PluginSettingsException($"{Setting}.{Setting}", "A delegate cannot have a delegate. Remove the setting.");
        }

        var create = Context.ConverterFactory ?? throw new PluginSettingsException(Setting, "Only a worker can create a delegate.");
        try
        {
            fallback = create(name, Options.DelegateSettings!, Context with
            {
                OnSettingWarning = warning => Context.OnSettingWarning?.Invoke(Qualify(warning)),
            });
        }
        catch (PluginSettingsException invalid)
        {
            throw new PluginSettingsException([.. invalid.Errors.Select(Qualify)]);
        }
    }

    private static PluginSettingError Qualify(PluginSettingError error) =>
        error with { Setting = $"{Setting}.{error.Setting}".TrimEnd('.') };
}
