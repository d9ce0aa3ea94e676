using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.Http.Connections;

/// <summary>Presents a channel from another node as a Kestrel connection.</summary>
/// <remarks>It reads continuously, so that a disconnect cancels a long poll.</remarks>
internal sealed class ChannelConnection : ConnectionContext
{
    private readonly Pipe input = new();
    private readonly Pipe output = new();
    private readonly CancellationTokenSource closed = new();
    private readonly Task copying;

    public ChannelConnection(Stream channel)
    {
        Transport = new PipePair(input.Reader, output.Writer);
        ConnectionClosed = closed.Token;
        copying = CopyAsync(channel);
    }

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    public override IDuplexPipe Transport { get; set; }

    public override void Abort(ConnectionAbortedException abortReason) => _ = closed.CancelAsync();

    public override async ValueTask DisposeAsync()
    {
        await output.Writer.CompleteAsync().ConfigureAwait(false);
        await copying.ConfigureAwait(false);
        await input.Reader.CompleteAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private async Task CopyAsync(Stream channel)
    {
        Task[] directions = [channel.CopyToAsync(input.Writer, closed.Token), output.Reader.CopyToAsync(channel, closed.Token)];
        await Task.WhenAny(directions).ConfigureAwait(false);
        await closed.CancelAsync().ConfigureAwait(false);
        await channel.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(directions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await input.Writer.CompleteAsync().ConfigureAwait(false);
        await output.Reader.CompleteAsync().ConfigureAwait(false);
    }
}
