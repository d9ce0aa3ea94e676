using System.Net;
using System.Net.Sockets;
using ActorBroker.Http.Hosting;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Network;
using ActorBroker.Services.Runtime.Hosting;
using ActorBroker.Services.Runtime.Listeners;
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
        var host = new ExternalNode(options, node);
        var port = new ServiceEndpoint((IPEndPoint)listener.LocalEndPoint!, null, encryption is null ? null : encryption.AcceptAsync);
        var server = await HttpHost.StartAsync(
            new ServiceHost(host, [(ConsoleService.Name, () => console)], loggers),
            [new ServiceMount(ConsoleService.Name, ConsoleService.Prefix, IsConsole: true)]).ConfigureAwait(false);
        await using (server.ConfigureAwait(false))
        {
            server.Listener.Accept(first, port);
            for (var isUsed = true; isUsed && !stopping.IsCancellationRequested;)
            {
                using var idle = host.Time.Timeout(IdleTime, stopping);
                await AcceptLoop.RunAsync(listener, socket => Serve(socket, idle), idle.Token).ConfigureAwait(false);
                isUsed = server.Listener.Open > 0 || console.HasSessions;
                if (isUsed)
                {
                    // The loop ends early if the socket is closed, and open connections are still served.
                    await Task.Delay(Timeout.Infinite, idle.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }

        Task Serve(Socket socket, CancellationTokenSource idle)
        {
            idle.CancelAfter(IdleTime);
            server.Listener.Accept(socket, port);
            return Task.CompletedTask;
        }
    }
}
