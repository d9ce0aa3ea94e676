using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text.Json;
using System.Threading.Channels;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Peers;

/// <summary>Multiplexes channels over one stream between two nodes. This class is thread-safe.</summary>
/// <remarks>
/// The output is not limited here: credit bounds the deliveries, and each client's unconfirmed bytes bound its
/// publishes.
/// </remarks>
/// <param name="accept">
/// Handles the first message of a channel that the other node opens, and returns its receiver if it stays open.
/// </param>
internal sealed class PeerLink(Func<IPeerPort, PeerMessage, IPeerPort?>? accept)
{
    private const int HeaderBytes = 16;
    private const int MaxFrameBytes = 256 << 20;
    private const int BufferBytes = 128 * 1024;

    private readonly Channel<(long Channel, PeerMessage Message)> output =
        Channel.CreateUnbounded<(long, PeerMessage)>(new() { SingleReader = true });

    private readonly ConcurrentDictionary<long, IPeerPort> receivers = [];
    private readonly TaskCompletionSource<string> closing = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long lastChannel;

    /// <summary>Gets or sets the node at the other end; null until it has sent its id.</summary>
    public int? Node { get; set; }

    public bool IsClosed => closing.Task.IsCompleted;

    /// <summary>Opens a channel. The receiver gets <see cref="ChannelEnded"/> if the link fails.</summary>
    public IPeerPort Open(PeerMessage first, IPeerPort receiver)
    {
        var port = new LinkPort(this, Interlocked.Increment(ref lastChannel));
        receivers[port.Channel] = receiver;
        port.Send(first);
        if (IsClosed)
        {
            _ = Task.Run(EndChannels);
        }

        return port;
    }

    public void Greet(int self) => output.Writer.TryWrite((0, new PeerHello(self)));

    public void Close(string reason) => closing.TrySetResult(reason);

    /// <summary>Runs until the link fails or is closed, and returns the reason.</summary>
    public async Task<string> RunAsync(Func<CancellationToken, Task<Stream>> connect)
    {
        using var closed = new CancellationTokenSource();
        var running = Task.Run(async () =>
        {
            try
            {
                using var stream = await connect(closed.Token).ConfigureAwait(false);
                using var abort = closed.Token.Register(stream.Dispose);
                await Task.WhenAll(Guard(ReadAsync(stream, closed.Token)), Guard(WriteAsync(stream, closed.Token))).ConfigureAwait(false);
            }
            catch (Exception error)
            {
                Close(error.Message);
            }
        });
        var reason = await closing.Task.ConfigureAwait(false);
        await closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await running.ConfigureAwait(false);
        output.Writer.TryComplete();
        EndChannels();
        return reason;
    }

    private static void Encode(ArrayBufferWriter<byte> buffer, long channel, PeerMessage message)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(message, QueuePeerJson.Default.PeerMessage);
        var batch = message.Messages.Count == 0 ? [] : MessageEncoder.ToBatch(message.Messages, 0);
        var header = buffer.GetSpan(HeaderBytes);
        BinaryPrimitives.WriteInt64BigEndian(header, channel);
        BinaryPrimitives.WriteInt32BigEndian(header[8..], json.Length);
        BinaryPrimitives.WriteInt32BigEndian(header[12..], batch.Length);
        buffer.Advance(HeaderBytes);
        buffer.Write(json);
        buffer.Write(batch);
    }

    private static PeerMessage Decode(ReadOnlySpan<byte> json, ReadOnlySpan<byte> batch)
    {
        var message = JsonSerializer.Deserialize(json, QueuePeerJson.Default.PeerMessage)!;
        return batch.IsEmpty
            ? message
            : message with { Messages = MessageDecoder.Decode(batch, 0, "").ConvertAll(static one => one.Message) };
    }

    private async Task Guard(Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Close(work.Exception?.GetBaseException().Message ?? "the connection was closed");
    }

    private async Task WriteAsync(Stream stream, CancellationToken closed)
    {
        for (var buffer = new ArrayBufferWriter<byte>(); await output.Reader.WaitToReadAsync(closed).ConfigureAwait(false);)
        {
            while (buffer.WrittenCount < BufferBytes && output.Reader.TryRead(out var next))
            {
                Encode(buffer, next.Channel, next.Message);
            }

            await stream.WriteAsync(buffer.WrittenMemory, closed).ConfigureAwait(false);
            buffer = buffer.Capacity > 16 * BufferBytes ? new() : buffer;
            buffer.ResetWrittenCount();
        }
    }

    private async Task ReadAsync(Stream stream, CancellationToken closed)
    {
        using var input = new BufferedStream(stream, BufferBytes);
        for (var header = new byte[HeaderBytes]; !IsClosed;)
        {
            await input.ReadExactlyAsync(header, closed).ConfigureAwait(false);
            var (jsonBytes, batchBytes) =
                (BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(8)), BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(12)));
            if (jsonBytes is <= 0 or > MaxFrameBytes || batchBytes is < 0 or > MaxFrameBytes)
            {
                throw new IOException("a frame has an invalid length");
            }

            var frame = ArrayPool<byte>.Shared.Rent(jsonBytes + batchBytes);
            await input.ReadExactlyAsync(frame.AsMemory(0, jsonBytes + batchBytes), closed).ConfigureAwait(false);
            var message = Decode(frame.AsSpan(0, jsonBytes), frame.AsSpan(jsonBytes, batchBytes));
            ArrayPool<byte>.Shared.Return(frame);
            Receive(BinaryPrimitives.ReadInt64BigEndian(header), message);
        }
    }

    private void Receive(long channel, PeerMessage message)
    {
        if (message is PeerHello hello)
        {
            Node = hello.Node;
        }
        else if (IsLast(message) ? receivers.TryRemove(channel, out var receiver) : receivers.TryGetValue(channel, out receiver))
        {
            receiver.Send(message);
        }
        else if (accept?.Invoke(new LinkPort(this, channel), message) is { } opened)
        {
            receivers[channel] = opened;
        }
    }

    /// <summary>A reply without an id responds to a node's request, which has a channel to itself.</summary>
    private static bool IsLast(PeerMessage message) => message is ChannelEnded or PeerReply { Id: 0 };

    private void EndChannels()
    {
        foreach (var channel in receivers.Keys)
        {
            if (receivers.TryRemove(channel, out var receiver))
            {
                receiver.Send(new ChannelEnded($"node {Node} is unreachable: {closing.Task.Result.TrimEnd('.')}", IsLost: true));
            }
        }
    }

    private sealed class LinkPort(PeerLink link, long channel) : IPeerPort
    {
        public long Channel => channel;

        public void Send(PeerMessage message)
        {
            if (message is ChannelEnded)
            {
                link.receivers.TryRemove(channel, out _);
            }

            link.output.Writer.TryWrite((channel, message));
        }
    }
}
