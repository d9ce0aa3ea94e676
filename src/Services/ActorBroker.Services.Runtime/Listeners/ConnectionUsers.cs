using ActorBroker.Model.Services;
using ActorBroker.Platform;

namespace ActorBroker.Services.Runtime.Listeners;

/// <summary>Counts a connection once against the max_connections of each user that authenticates on it. It is thread-safe.</summary>
internal sealed class ConnectionUsers : IDisposable
{
    private readonly List<(IUserGateway Gateway, string Principal)> counted = new(1);
    private ConnectionLease? lease;
    private bool isClosed;

    /// <summary>Leases the memory of a connection that has no <see cref="ConnectionMemory"/>. Returns why that fails, or null.</summary>
    public string? Lease(IServiceNode node, AcceptedConnection accepted, int idleBytes)
    {
        var bytes = idleBytes + (accepted.Endpoint.Handshake is null ? 0 : ConnectionLease.TlsBytes);
        lease = new(node.Memory, ConnectionLease.DescriptorOf(accepted.Socket), bytes);
        return lease.Admit(accepted.Address);
    }

    /// <exception cref="ServiceException">The user has too many connections (429).</exception>
    public void Add(IServiceNode node, string principal)
    {
        lock (counted)
        {
            if (isClosed || node.Gateway is not IUserGateway gateway || counted.Contains((gateway, principal)))
            {
                return;
            }

            if (((counted is [] ? lease?.Assign(principal) : null) ?? gateway.Connect(principal)) is { } rejection)
            {
                throw new ServiceException(429, "TOO_MANY_CONNECTIONS", rejection);
            }

            counted.Add((gateway, principal));
        }
    }

    public void Dispose()
    {
        lock (counted)
        {
            isClosed = true;
            lease?.Dispose();
            counted.ForEach(static one => one.Gateway.Disconnect(one.Principal));
        }
    }
}
