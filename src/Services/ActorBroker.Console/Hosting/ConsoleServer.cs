using System.Net;
using System.Net.Sockets;
using ActorBroker.Http.Connections;
using ActorBroker.Http.Hosting;
using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole.Hosting;

/// <summary>Serves browsers with a web server, from the first connection until there was none for some minutes.</summary>
/// <param name="listener">Where further connections come from.</param>
/// <param name="encryption">Null for plain text.</param>
public sealed class ConsoleServer(Socket listener, ConsoleOptions options, IConsoleNode node, ILoggerFactory loggers, IConsoleEncryption? encryption)
{
    /// <summary>Without a connection for so long the web server ends.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(5);

    /// <param name="first">The connection that has come already.</param>
    public async Task ServeAsync(Socket first, CancellationToken stopping)
    {
        var console = new ConsoleService(node, encryption?.AsksForCertificates == true);
        var mount = new ServiceMount(ConsoleService.Name, ConsoleService.Prefix, () => console, IsConsole: true);
        var port = new HttpPort((IPEndPoint)listener.LocalEndPoint!, null, encryption is null ? null : encryption.AcceptAsync);
        var server = await HttpHost.StartAsync(new ExternalNode(options, node), [mount], loggers).ConfigureAwait(false);
        await using (server.ConfigureAwait(false))
        {
            server.Serve(first, port);
            while (!stopping.IsCancellationRequested)
            {
                using var idle = CancellationTokenSource.CreateLinkedTokenSource(stopping);
                idle.CancelAfter(IdleTime);
                if (await TryAcceptAsync(idle.Token).ConfigureAwait(false) is { } socket)
                {
                    server.Serve(socket, port);
                }
                else if (server.Connections == 0 && !console.HasSessions)
                {
                    return;
                }
            }
        }
    }

    /// <returns>Null when it was cancelled.</returns>
    private async Task<Socket?> TryAcceptAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                return await listener.AcceptAsync(cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return null;
            }
            catch (SocketException)
            {
                // Out of file descriptors, for example: the same would happen at once again.
                await Task.Delay(TimeSpan.FromSeconds(1), CancellationToken.None).ConfigureAwait(false);
            }
        }

        return null;
    }
}
