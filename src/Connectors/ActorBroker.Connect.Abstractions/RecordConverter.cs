using System.Buffers;

namespace ActorBroker.Connect;

/// <summary>Derive from <see cref="RecordConverter{TOptions}"/>.</summary>
public abstract class RecordConverter : Plugin
{
    private protected RecordConverter()
    {
    }

    /// <summary>Serializes a key, value or header.</summary>
    /// <returns>False if the result is null, as in a tombstone. Nothing is written then.</returns>
    public abstract ValueTask<bool> WriteAsync(
        string topic, ConnectData data, IBufferWriter<byte> output, CancellationToken cancellationToken);

    /// <summary>Deserializes a key, value or header. The bytes are valid only during the call.</summary>
    public abstract ValueTask<ConnectData> ReadAsync(string topic, ReadOnlyMemory<byte>? bytes, CancellationToken cancellationToken);
}

/// <summary>Converts between Connect's data and bytes. <see cref="PluginContext.Role"/> says which part of the record it gets.</summary>
/// <typeparam name="TOptions">A class whose properties have a <see cref="SettingAttribute"/>, or <see cref="object"/> for none.</typeparam>
public abstract class RecordConverter<TOptions> : RecordConverter
    where TOptions : class
{
    /// <summary>The validated settings.</summary>
    public TOptions Options => (TOptions)BoundOptions;
}
