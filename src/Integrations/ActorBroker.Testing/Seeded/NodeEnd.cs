using System.Buffers;
using System.IO.Pipelines;
using ActorBroker.Model;
using ActorBroker.Network;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Testing.Seeded;

/// <summary>The node's end of a connection within this process.</summary>
internal sealed class NodeEnd(FramePipe requests, FramePipe answers) : IByteTransport
{
    public int TryReceive(Memory<byte> destination)
    {
        if (!requests.Reader.TryRead(out var read))
        {
            return -1;
        }

        var count = (int)Math.Min(destination.Length, read.Buffer.Length);
        read.Buffer.Slice(0, count).CopyTo(destination.Span);
        requests.Reader.AdvanceTo(read.Buffer.GetPosition(count));
        return count > 0 || read.IsCompleted || read.IsCanceled ? count : -1;
    }

    public async ValueTask WaitForDataAsync()
    {
        var read = await requests.Reader.ReadAsync().ConfigureAwait(false);
        requests.Reader.AdvanceTo(read.Buffer.Start);
    }

    public async ValueTask<int> ReceiveAsync(Memory<byte> destination)
    {
        while (true)
        {
            await WaitForDataAsync().ConfigureAwait(false);
            if (TryReceive(destination) is var received and >= 0)
            {
                return received;
            }
        }
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool moreFollows)
    {
        answers.Write(bytes.Span);
        return default;
    }

    public ValueTask SendFileAsync(SafeFileHandle file, long position, long count, bool moreFollows)
    {
        var bytes = new byte[count];
        for (var done = 0; done < bytes.Length;)
        {
            var read = RandomAccess.Read(file, bytes.AsSpan(done), position + done);
            done += read > 0 ? read : throw new EndOfStreamException($"the file ends {bytes.Length - done} bytes before the end of the range to send");
        }

        return SendAsync(bytes, moreFollows);
    }

    public void Abort()
    {
        answers.EndWriting();
        requests.Deliver(null);
    }

    public void Dispose() => Abort();
}

/// <summary>The client's end of it.</summary>
internal sealed class ClientEnd(FramePipe requests, FramePipe answers) : SequentialStream
{
    private readonly Stream reader = answers.Reader.AsStream(leaveOpen: true);

    public override int Read(Span<byte> buffer) => reader.Read(buffer);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => reader.ReadAsync(buffer, cancellationToken);

    public override void Write(ReadOnlySpan<byte> buffer) => requests.Write(buffer);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        requests.Write(buffer.Span);
        return default;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            requests.EndWriting();
            answers.Deliver(null);
        }

        base.Dispose(disposing);
    }
}
