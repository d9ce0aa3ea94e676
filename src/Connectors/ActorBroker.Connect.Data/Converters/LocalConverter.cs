using System.Buffers;

namespace ActorBroker.Connect.Data.Converters;

/// <summary>
/// The options of a converter without an envelope. Many configurations set <c>schemas.enable</c> on every converter,
/// although it has never applied to any but JsonConverter.
/// </summary>
[FixedSetting("schemas.enable", "false", "true")]
[FixedSetting("converter.type", "key", "value", "header")]
internal class PlainConverterOptions;

/// <summary>A converter that needs no registry, and so completes synchronously.</summary>
internal abstract class LocalConverter<TOptions> : RecordConverter<TOptions>
    where TOptions : class
{
    /// <summary>Gets the schema with which null bytes are read.</summary>
    protected virtual ConnectSchema? NullSchema => null;

    public sealed override ValueTask<bool> WriteAsync(
        string topic, ConnectData data, IBufferWriter<byte> output, CancellationToken cancellationToken)
    {
        if (IsTombstone(data))
        {
            return new(false);
        }

        Write(data, output);
        return new(true);
    }

    public sealed override ValueTask<ConnectData> ReadAsync(
        string topic, ReadOnlyMemory<byte>? bytes, CancellationToken cancellationToken) =>
        new(bytes is { } present ? Read(present.Span) : new ConnectData(NullSchema, null));

    protected virtual bool IsTombstone(ConnectData data) => data.Value is null;

    protected abstract void Write(ConnectData data, IBufferWriter<byte> output);

    protected abstract ConnectData Read(ReadOnlySpan<byte> bytes);
}
