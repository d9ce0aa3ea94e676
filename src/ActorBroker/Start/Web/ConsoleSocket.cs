using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorBroker.Model.Options;
using ActorBroker.Network;
using ActorBroker.Node;
using ActorBroker.WebConsole.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Start.Web;

/// <summary>
/// Listens for browsers. Until the first one comes there is a bound socket and nothing else: the console and its web server are loaded for that connection, and the latter ends again some minutes after the last.
/// So only <see cref="ServeAsync"/> may mention a type of the console: the runtime would load it together with the method that does.
/// </summary>
internal sealed class ConsoleSocket : IAsyncDisposable
{
    private const int Backlog = 128;

    private readonly Socket listener;
    private readonly BrokerOptions options;
    private readonly ILoggerFactory loggers;
    private readonly ConsoleEncryption? encryption;
    private readonly CancellationTokenSource stopping = new();
    private volatile BrokerNode? node;
    private volatile Task serving = Task.CompletedTask;

    private ConsoleSocket(Socket listener, BrokerOptions options, ILoggerFactory loggers, ConsoleEncryption? encryption)
    {
        (this.listener, this.options, this.loggers, this.encryption) = (listener, options, loggers, encryption);
        Address = (IPEndPoint)listener.LocalEndPoint!;
        AwaitFirst();
    }

    /// <summary>Where it listens, with the port that it got.</summary>
    public IPEndPoint Address { get; }

    /// <summary>The address for a browser on this machine.</summary>
    public string Url => $"{(encryption is null ? "http" : "https")}://{(Address.Address.Equals(IPAddress.Any) ? new IPEndPoint(IPAddress.Loopback, Address.Port) : Address)}";

    /// <summary>Binds the socket.</summary>
    /// <param name="encryption">Null for plain text; ends with the socket.</param>
    /// <exception cref="SocketException">The address is taken, or not one of this machine.</exception>
    public static ConsoleSocket Start(HostPort address, BrokerOptions options, ILoggerFactory loggers, ConsoleEncryption? encryption) =>
        new(ListeningSocket.Open(address, Backlog), options, loggers, encryption);

    /// <summary>The node has opened its logs.</summary>
    public void Follow(BrokerNode started) => node = started;

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        listener.Dispose();
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        encryption?.Dispose();
        stopping.Dispose();
    }

    private void AwaitFirst()
    {
        var first = new SocketAsyncEventArgs();
        first.Completed += (_, _) => OnAccepted(first);
        try
        {
            if (!listener.AcceptAsync(first))
            {
                OnAccepted(first);
            }
        }
        catch (ObjectDisposedException)
        {
            first.Dispose(); // The node ends.
        }
    }

    private void OnAccepted(SocketAsyncEventArgs first)
    {
        if (!stopping.IsCancellationRequested)
        {
            serving = Task.Run(first is { SocketError: SocketError.Success, AcceptSocket: { } socket } ? () => ServeAsync(socket) : PauseAsync);
        }

        first.Dispose();
    }

    /// <summary>Out of file descriptors, for example: the same would happen at once again.</summary>
    private async Task PauseAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(1), stopping.Token).ConfigureAwait(false);
        AwaitFirst();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task ServeAsync(Socket first)
    {
        try
        {
            var server = new ConsoleServer(listener, options.Console with { Listener = new HostPort(Address.Address.ToString(), Address.Port) }, new ConsoleNode(options, () => node), loggers, encryption);
            await server.ServeAsync(first, stopping.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            first.Dispose();
            WebTrace.ConsoleFailed(loggers.CreateLogger("ActorBroker.Console"), e);
        }

        if (!stopping.IsCancellationRequested)
        {
            AwaitFirst();
        }
    }
}
