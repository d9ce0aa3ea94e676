namespace ActorBroker.Services.Runtime.Connections;

/// <summary>A client's bytes. One read and one write may be in progress. A subclass can wrap them, as WebSocket does.</summary>
internal class ClientTransport(Stream stream)
{
    /// <summary>Returns 0 at the end of the input.</summary>
    public virtual ValueTask<int> ReadAsync(Memory<byte> buffer) => stream.ReadAsync(buffer);

    public virtual ValueTask WriteAsync(ReadOnlyMemory<byte> bytes) => stream.WriteAsync(bytes);

    /// <summary>Writes the protocol's frames, of which the last may be incomplete.</summary>
    public virtual ValueTask WriteFramesAsync(ReadOnlyMemory<byte> bytes) => WriteAsync(bytes);
}
