using System.Buffers;
using System.Text.Json;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services.Runtime.Peers;

/// <summary>Carries a service's messages between two nodes, in order, in versioned frames. This class is thread-safe.</summary>
/// <remarks>The output is not limited here. Each service bounds it with its credit, windows and unanswered requests.</remarks>
/// <param name="clusterVersion">Returns the cluster's level of services.version, which every node understands.</param>
internal sealed class PeerConnection<T>(IPeerCodec<T> codec, Func<int> clusterVersion, ILogger logger)
    where T : class
{
    private const int BufferBytes = 128 * 1024;

    private readonly Channel<(long Channel, T Message)> output = Channel.CreateUnbounded<(long, T)>(new() { SingleReader = true });
    private readonly TaskCompletionSource<string> closing = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool hasRejected;

    /// <summary>Gets why the connection is closed; null while it is open.</summary>
    public string? CloseReason => closing.Task.IsCompleted ? closing.Task.Result : null;

    public void Send(long channel, T message) => output.Writer.TryWrite((channel, message));

    /// <summary>Closes the connection, and drops what has not been sent.</summary>
    public void Close(string reason) => closing.TrySetResult(reason);

    /// <summary>Closes the connection once its output is sent. A write to a node that has lost power needs the timeout.</summary>
    public async Task DrainAsync(TimeSpan timeout, TimeProvider time)
    {
        output.Writer.TryComplete();
        await ((Task)closing.Task.WaitAsync(timeout, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Close("the other node does not read");
    }

    /// <summary>Runs until the connection fails or is closed. The receiver is not called afterwards, nor on the caller's stack.</summary>
    public async Task RunAsync(Func<CancellationToken, Task<Stream>> connect, IPeerReceiver<T> receiver, CancellationToken stopping)
    {
        using var stop = stopping.Register(() => Close("the service is stopping"));
        using var closed = new CancellationTokenSource();
        var running = CloseAfterAsync(Task.Run(() => TransferAsync(connect, receiver, closed.Token), CancellationToken.None));
        await closing.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await running.ConfigureAwait(false);
        output.Writer.TryComplete();
    }

    private async Task TransferAsync(Func<CancellationToken, Task<Stream>> connect, IPeerReceiver<T> receiver, CancellationToken closed)
    {
        using var stream = await connect(closed).ConfigureAwait(false);
        using var abort = closed.Register(stream.Dispose);
        await Task.WhenAll(CloseAfterAsync(ReadAsync(stream, receiver, closed)), CloseAfterAsync(WriteAsync(stream, closed)))
            .ConfigureAwait(false);
    }

    private async Task CloseAfterAsync(Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Close(work.Exception?.GetBaseException().Message ?? "the connection was closed");
    }

    private async Task WriteAsync(Stream stream, CancellationToken closed)
    {
        var buffer = new ArrayBufferWriter<byte>();
        while (await output.Reader.WaitToReadAsync(closed).ConfigureAwait(false))
        {
            var version = Math.Min(clusterVersion(), PeerHeader.MaxVersion);
            while (buffer.WrittenCount < BufferBytes && output.Reader.TryRead(out var next))
            {
                var json = JsonSerializer.SerializeToUtf8Bytes(next.Message, codec.Json);
                var body = codec.BodyOf(next.Message);
                var header = new PeerHeader(version, codec.RequestOf(next.Message), next.Channel, json.Length, body.Length);
                header.Write(buffer, codec.FirstLayout);
                buffer.Write(json);
                buffer.Write(body);
            }

            await stream.WriteAsync(buffer.WrittenMemory, closed).ConfigureAwait(false);
            buffer = buffer.Capacity > 16 * BufferBytes ? new() : buffer;
            buffer.ResetWrittenCount();
        }
    }

    private async Task ReadAsync(Stream stream, IPeerReceiver<T> receiver, CancellationToken closed)
    {
        using var input = new BufferedStream(stream, BufferBytes);
        var start = new byte[(int)PeerLayout.Versioned];
        while (CloseReason is null)
        {
            await input.ReadExactlyAsync(start.AsMemory(0, 1), closed).ConfigureAwait(false);
            var headerBytes = (int)PeerHeader.LayoutOf(start[0], codec.FirstLayout);
            await input.ReadExactlyAsync(start.AsMemory(1..headerBytes), closed).ConfigureAwait(false);
            var header = PeerHeader.Read(start.AsSpan(0, headerBytes));
            var frame = ArrayPool<byte>.Shared.Rent(header.JsonBytes + header.BodyBytes);
            await input.ReadExactlyAsync(frame.AsMemory(0, header.JsonBytes + header.BodyBytes), closed).ConfigureAwait(false);
            Deliver(header, frame, receiver);
            ArrayPool<byte>.Shared.Return(frame);
        }
    }

    private void Deliver(PeerHeader header, byte[] frame, IPeerReceiver<T> receiver)
    {
        var json = frame.AsMemory(0, header.JsonBytes);
        T message;
        try
        {
            message = Decode(header.Version, json.Span, frame.AsSpan(header.JsonBytes, header.BodyBytes));
        }
        catch (Exception error) when (error is JsonException or NotSupportedException)
        {
            if (!hasRejected)
            {
                hasRejected = true;
                ServiceTrace.PeerMessageRejected(logger, error.Message);
            }

            receiver.Reject(
                header.Channel, header.Version == 0 ? FindRequest(json) : header.Request,
                $"a node does not understand another node's message; upgrade all nodes to the same release ({error.Message})");
            return;
        }

        receiver.Receive(header.Channel, message);
    }

    private T Decode(int version, ReadOnlySpan<byte> json, ReadOnlySpan<byte> body)
    {
        if (version > PeerHeader.MaxVersion)
        {
            throw new NotSupportedException($"The frame has version {version}, and the latest known one is {PeerHeader.MaxVersion}.");
        }

        var message = JsonSerializer.Deserialize(json, codec.Json) ?? throw new JsonException("The message is null.");
        return body.IsEmpty ? message : codec.WithBody(message, body);
    }

    /// <summary>A frame of version 0 without a JSON object is damaged rather than new. The exception closes the connection.</summary>
    private long FindRequest(ReadOnlyMemory<byte> json)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.TryGetProperty(codec.RequestProperty, out var number) ? number.GetInt64() : 0;
    }
}
