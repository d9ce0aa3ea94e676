using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using System.Threading.Channels;
using ActorBroker.Mqtt.State;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>Carries the messages between two engines over a stream, each as a length and JSON.</summary>
/// <remarks>The output needs no limit, because each connection has one unanswered request, and a window of assignments.</remarks>
internal sealed class NodeStream(SerialMailbox mailbox) : INodeChannel
{
    private const int MaxFrameBytes = 256 << 20;
    private const int BufferBytes = 64 << 10;

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly Channel<NodeMessage> output = Channel.CreateUnbounded<NodeMessage>(new() { SingleReader = true });
    private readonly TaskCompletionSource closing = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Send(NodeMessage message)
    {
        if (message is not LinkClosed)
        {
            output.Writer.TryWrite(message);
        }
        else if (output.Writer.TryComplete())
        {
            closing.SetResult();
        }
    }

    /// <param name="receive">Is called in the mailbox, and last with <see cref="LinkClosed"/>.</param>
    public async Task RunAsync(
        Func<CancellationToken, Task<Stream>> connect, Action<NodeMessage> receive, TimeProvider time, CancellationToken stopping)
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var running = Task.Run(
            async () =>
            {
                using var stream = await connect(closed.Token).ConfigureAwait(false);
                using var abort = closed.Token.Register(stream.Dispose);
                Task[] both = [ReadAsync(stream, receive, closed.Token), WriteAsync(stream, closed.Token)];
                await Task.WhenAny(both).ConfigureAwait(false);
                await closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Task.WhenAll(both).ConfigureAwait(false);
            },
            CancellationToken.None);

        // A write to a node that has lost power would never complete.
        await Task.WhenAny(running, closing.Task).ConfigureAwait(false);
        await running.WaitAsync(DrainTimeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        output.Writer.TryComplete();
        mailbox.Post(() => receive(new LinkClosed()));
    }

    private async Task WriteAsync(Stream stream, CancellationToken closed)
    {
        for (var buffer = new ArrayBufferWriter<byte>(); await output.Reader.WaitToReadAsync(closed).ConfigureAwait(false);)
        {
            while (buffer.WrittenCount < BufferBytes && output.Reader.TryRead(out var message))
            {
                var json = JsonSerializer.SerializeToUtf8Bytes(message, MqttJson.Default.NodeMessage);
                BinaryPrimitives.WriteInt32BigEndian(buffer.GetSpan(sizeof(int)), json.Length);
                buffer.Advance(sizeof(int));
                buffer.Write(json);
            }

            await stream.WriteAsync(buffer.WrittenMemory, closed).ConfigureAwait(false);
            buffer = buffer.Capacity > 16 * BufferBytes ? new() : buffer;
            buffer.ResetWrittenCount();
        }
    }

    private async Task ReadAsync(Stream stream, Action<NodeMessage> receive, CancellationToken closed)
    {
        using var input = new BufferedStream(stream, BufferBytes);
        for (var header = new byte[sizeof(int)]; ;)
        {
            await input.ReadExactlyAsync(header, closed).ConfigureAwait(false);
            var length = BinaryPrimitives.ReadInt32BigEndian(header);
            var frame = ArrayPool<byte>.Shared.Rent(length is > 0 and <= MaxFrameBytes
                ? length
                : throw new IOException("a frame has an invalid length"));
            await input.ReadExactlyAsync(frame.AsMemory(0, length), closed).ConfigureAwait(false);
            var message = JsonSerializer.Deserialize(frame.AsSpan(0, length), MqttJson.Default.NodeMessage)!;
            ArrayPool<byte>.Shared.Return(frame);
            mailbox.Post(() => receive(message));
        }
    }
}

/// <summary>One direction of a connection from an engine to itself.</summary>
internal sealed class LocalChannel(SerialMailbox mailbox, Action<NodeMessage> receive) : INodeChannel
{
    private bool isClosed;

    public void Send(NodeMessage message)
    {
        if (!isClosed)
        {
            isClosed = message is LinkClosed;
            mailbox.Post(() => receive(message));
        }
    }
}
