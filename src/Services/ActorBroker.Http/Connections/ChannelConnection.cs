using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Http.Connections;

/// <summary>Presents a client's socket or a channel from another node as a Kestrel connection.</summary>
/// <remarks>
/// It reads continuously, so that a disconnect cancels a long poll. Kestrel's own socket transport receives at most
/// 4 KiB per system call, which is expensive for large bodies.
/// </remarks>
internal sealed class ChannelConnection : ConnectionContext
{
    private const int SmallReadBytes = 2048;
    private const int LargeReadBytes = 128 * 1024;
    private const int DrainTimeoutMs = 10_000;
    private const int LingerMs = 5000;

    private static readonly PipeOptions InputOptions = new(
        pauseWriterThreshold: 1024 * 1024, resumeWriterThreshold: 512 * 1024, useSynchronizationContext: false);

    private static readonly PipeOptions OutputOptions = new(minimumSegmentSize: 32 * 1024, useSynchronizationContext: false);

    private readonly Pipe input = new(InputOptions);
    private readonly Pipe output = new(OutputOptions);
    private readonly CancellationTokenSource closed = new();
    private readonly TimeProvider time;

    /// <param name="socket">The socket under a client's stream; null for a channel.</param>
    /// <param name="firstBytes">What has already been read from the stream.</param>
    public ChannelConnection(Stream channel, Socket? socket, TimeProvider time, ReadOnlyMemory<byte> firstBytes = default)
    {
        this.time = time;
        Transport = new PipePair(input.Reader, output.Writer);
        ConnectionClosed = closed.Token;
        Completion = CopyAsync(channel, socket, firstBytes);
    }

    /// <summary>Gets a task that completes when the stream is closed.</summary>
    public Task Completion { get; }

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    public override IDuplexPipe Transport { get; set; }

    public override void Abort(ConnectionAbortedException abortReason) => _ = closed.CancelAsync();

    public override async ValueTask DisposeAsync()
    {
        await input.Reader.CompleteAsync().ConfigureAwait(false); // The pipe discards further input.
        await output.Writer.CompleteAsync().ConfigureAwait(false);
        await Completion.WaitAsync(TimeSpan.FromMilliseconds(DrainTimeoutMs), time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await closed.CancelAsync().ConfigureAwait(false); // The peer may never read the rest.
        await Completion.ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Closes in stages (RFC 9112, 9.6). A client that is still sending would otherwise get a reset, not the response.</summary>
    private async Task LingerAsync(Socket socket, Task receiving)
    {
        socket.Shutdown(SocketShutdown.Send);
        await receiving.WaitAsync(TimeSpan.FromMilliseconds(LingerMs), time).ConfigureAwait(false);
    }

    /// <summary>Switches to a large buffer only after a read has filled the previous one.</summary>
    private async Task ReceiveAsync(Stream channel, ReadOnlyMemory<byte> firstBytes)
    {
        if (!firstBytes.IsEmpty)
        {
            await input.Writer.WriteAsync(firstBytes, closed.Token).ConfigureAwait(false);
        }

        var buffer = input.Writer.GetMemory(SmallReadBytes);
        while (await channel.ReadAsync(buffer, closed.Token).ConfigureAwait(false) is > 0 and var count)
        {
            input.Writer.Advance(count);
            await input.Writer.FlushAsync(closed.Token).ConfigureAwait(false);
            buffer = input.Writer.GetMemory(count == buffer.Length ? LargeReadBytes : SmallReadBytes);
        }
    }

    private async Task CopyAsync(Stream channel, Socket? socket, ReadOnlyMemory<byte> firstBytes)
    {
        Task[] directions = [ReceiveAsync(channel, firstBytes), output.Reader.CopyToAsync(channel, closed.Token)];
        await Task.WhenAny(directions).ConfigureAwait(false);
        if (directions[1].IsCompletedSuccessfully && socket is not null && Features.Get<HttpPeer>() is { IsCutOff: true })
        {
            await LingerAsync(socket, directions[0]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await closed.CancelAsync().ConfigureAwait(false);
        await channel.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(directions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await input.Writer.CompleteAsync().ConfigureAwait(false);
        await output.Reader.CompleteAsync().ConfigureAwait(false);
    }
}
