using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using ActorBroker.Network;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>Finds a client's address for every port, and applies the limits of addresses to the services' ports.</summary>
internal sealed class ClientAdmission(
    ProxyProtocol proxies, Func<LimitOptions> limits, ConnectionArrivals arrivals, NetworkMetrics metrics, ILogger logger,
    ClientFailures failures)
{
    /// <summary>A service opens Kafka connections for its clients, which must still find room. Each service has its own total.</summary>
    private readonly Lazy<ConnectionRegistry> ofServices = new(() => new(() => limits() with { MaxConnections = int.MaxValue }));

    /// <inheritdoc cref="ProxyProtocol.AppliesTo"/>
    public bool IsProxied(Socket socket) => proxies.AppliesTo(socket);

    /// <summary>Returns null if the connection must be closed.</summary>
    public async ValueTask<IPEndPoint?> FindClientAsync(Socket socket)
    {
        try
        {
            return await proxies.FindClientAsync(socket).ConfigureAwait(false);
        }
        catch (InvalidDataException error)
        {
            metrics.Refused();
            NetworkTrace.NoProxyHeader(logger, error.Message);
            return null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Counts a connection to a service's port. Returns null if it must be closed.</summary>
    public async Task<(IPEndPoint Client, Action? Release)?> AdmitAsync(Socket socket, string listener)
    {
        if (await FindClientAsync(socket).ConfigureAwait(false) is not { } client || !arrivals.TryEnter(client.Address))
        {
            return null;
        }

        if (ofServices.Value.TryAdmit(client.Address, listener, out var limit, out var setting))
        {
            return (client, () => ofServices.Value.Dismiss(client.Address, listener));
        }

        metrics.Refused();
        NetworkTrace.Refused(logger, listener, client.Address, limit, setting);
        failures.OnLimit(listener, client.Address, limit, setting);
        return null;
    }
}
