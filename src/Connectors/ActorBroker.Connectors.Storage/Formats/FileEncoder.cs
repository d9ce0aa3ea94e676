using ActorBroker.Connect;

namespace ActorBroker.Connectors.Storage.Formats;

/// <summary>A file extension, and a factory for the encoder of one file with the given schema.</summary>
internal sealed record OutputFormat(string Extension, Func<ConnectSchema?, FileEncoder> CreateEncoder);

/// <summary>
/// Encodes one file. Adding a value takes two steps, so that a record enters its value, key and header files together
/// or not at all.
/// </summary>
internal abstract class FileEncoder : IDisposable
{
    public UploadBuffer Output { get; } = new();

    /// <summary>The estimated memory in use, apart from <see cref="Output"/>.</summary>
    public abstract long WorkingBytes { get; }

    /// <exception cref="ConnectDataException">The format cannot hold the value. The file is unchanged.</exception>
    public abstract void Prepare(ConnectData data);

    /// <summary>Adds the value that was prepared last.</summary>
    public abstract ValueTask AppendAsync();

    /// <summary>Moves buffered values to <see cref="Output"/>, and returns whether there were enough to do so.</summary>
    public virtual ValueTask<bool> TryCompactAsync() => new(false);

    /// <summary>Writes the rest of the file to <see cref="Output"/>. Call it once.</summary>
    public abstract ValueTask FinishAsync();

    public virtual void Dispose() => Output.Dispose();
}
