using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorBroker.Model.Options;
using ActorBroker.Network.Tls;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Start.Web;

/// <summary>Starts the console beside the node, which runs also without it.</summary>
internal static class ConsoleStart
{
    /// <returns>Null when there is none, or its port is taken.</returns>
    public static ConsoleSocket? TryStart(BrokerOptions options, ILoggerFactory loggers)
    {
        if (!options.Console.Enabled || !options.Node.Roles.HasFlag(NodeRoles.Broker))
        {
            return null;
        }

        var logger = loggers.CreateLogger("ActorBroker.Console");
        var address = ConsoleListener.AddressOf(options);
        try
        {
            var encryption = options.Console.Tls is { } tls ? Encrypt(tls, logger) : null;
            var server = ConsoleSocket.Start(address, options, loggers, encryption);
            if (address != options.Console.Listener)
            {
                WebTrace.ConsoleIsLocal(logger, server.Url);
            }

            else if (encryption is null && !IPAddress.IsLoopback(server.Address.Address))
            {
                WebTrace.ConsoleInPlainText(logger, server.Url);
            }

            return server;
        }
        catch (TlsSettingsException e)
        {
            WebTrace.NoConsole(logger, address, e.Message);
            return null;
        }
        catch (SocketException e)
        {
            WebTrace.NoConsole(logger, address, e.Message);
            return null;
        }
    }
    /// <summary>By itself, so that the console is not loaded where nothing is encrypted.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static ConsoleEncryption Encrypt(TlsOptions tls, ILogger logger) => new(tls, logger);
}
