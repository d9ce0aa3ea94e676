using ActorBroker.Model;
using ActorBroker.Network;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Node.Gateway;

/// <summary>One end of an in-process connection. Clients use it as a stream, and the broker as a transport.</summary>
internal sealed class InProcessStream(BytePipe input, BytePipe output) : SequentialStream, IByteTransport
{
    public bool HasEnded => input.IsClosed;

    public static (InProcessStream Client, InProcessStream Server) CreatePair()
    {
        var (requests, responses) = (new BytePipe(), new BytePipe());
        return (new InProcessStream(responses, requests), new InProcessStream(requests, responses));
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        input.ReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        input.ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        output.WriteAsync(buffer, cancellationToken);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        output.WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(ReadOnlySpan<byte> buffer) => throw new NotSupportedException("Use WriteAsync.");

    public int TryReceive(Memory<byte> destination) => input.TryRead(destination.Span);

    public ValueTask WaitForDataAsync() => input.WaitForDataAsync(CancellationToken.None);

    public ValueTask<int> ReceiveAsync(Memory<byte> destination) => input.ReadAsync(destination, CancellationToken.None);

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool moreFollows) => output.WriteAsync(bytes, CancellationToken.None);

    public ValueTask SendFileAsync(SafeFileHandle file, long position, long count, bool moreFollows) =>
        output.WriteFileAsync(file, position, count);

    public void Abort()
    {
        input.Close();
        output.Close();
    }

    protected override void Dispose(bool disposing)
    {
        Abort();
        base.Dispose(disposing);
    }
}
