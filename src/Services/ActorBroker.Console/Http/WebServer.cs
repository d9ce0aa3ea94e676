using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorBroker.WebConsole.Http;

/// <summary>Kestrel by itself, without the hosting, configuration and dependency injection around it.</summary>
internal sealed class WebServer : IAsyncDisposable
{
    private const int MostConnections = 512;
    private const long MostBodyBytes = 32L * 1024 * 1024;

    private readonly HandedSockets sockets;
    private readonly KestrelServer server;
    private readonly ConsoleApplication application;

    private WebServer(HandedSockets sockets, KestrelServer server, ConsoleApplication application) => (this.sockets, this.server, this.application) = (sockets, server, application);

    /// <summary>Whether somebody is connected, or logged in.</summary>
    public bool IsBusy => sockets.Open > 0 || application.HasSessions;

    /// <param name="address">Where the connections come from, for the check of the host that they name.</param>
    public static async Task<WebServer> StartAsync(IPEndPoint address, ConsoleOptions options, IConsoleNode node, ILoggerFactory loggers, RouteTable routes, IConsoleEncryption? encryption)
    {
        var settings = new KestrelServerOptions { AddServerHeader = false, ApplicationServices = new NoServices() };
        settings.Limits.MaxConcurrentConnections = MostConnections;
        settings.Limits.MaxRequestBodySize = MostBodyBytes;
        settings.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            if (encryption is not null)
            {
                var logger = loggers.CreateLogger("ActorBroker.Console");
                ((IConnectionBuilder)listen).Use(next => connection => EncryptedConnections.ServeAsync(connection, encryption, next, logger));
            }
        });
        var sockets = new HandedSockets(loggers);
        var server = new KestrelServer(Options.Create(settings), sockets, loggers);
        var application = new ConsoleApplication(address, options, node, loggers, routes, encryption?.AsksForCertificates == true);
        await server.StartAsync(application, CancellationToken.None).ConfigureAwait(false);
        return new WebServer(sockets, server, application);
    }

    /// <summary>Serves a connection that somebody else has accepted.</summary>
    public void Take(Socket connection) => sockets.Hand(connection);

    public async ValueTask DisposeAsync()
    {
        application.Stop();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await server.StopAsync(patience.Token).ConfigureAwait(false);
        server.Dispose();
        await application.DisposeAsync().ConfigureAwait(false);
    }

    private sealed class NoServices : IServiceProvider
    {
        public object? GetService(Type serviceType) => null;
    }
}
