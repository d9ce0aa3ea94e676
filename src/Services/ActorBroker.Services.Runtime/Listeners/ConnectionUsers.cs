using ActorBroker.Model.Services;

namespace ActorBroker.Services.Runtime.Listeners;

/// <summary>Counts a connection once against the max_connections of each user that authenticates on it. It is thread-safe.</summary>
internal sealed class ConnectionUsers
{
    private readonly List<(IUserGateway Gateway, string Principal)> counted = new(1);
    private bool isClosed;

    /// <exception cref="ServiceException">The user has too many connections (429).</exception>
    public void Add(IServiceNode node, string principal)
    {
        lock (counted)
        {
            if (isClosed || node.Gateway is not IUserGateway gateway || counted.Contains((gateway, principal)))
            {
                return;
            }

            if (gateway.Connect(principal) is { } rejection)
            {
                throw new ServiceException(429, "TOO_MANY_CONNECTIONS", rejection);
            }

            counted.Add((gateway, principal));
        }
    }

    public void Close()
    {
        lock (counted)
        {
            isClosed = true;
            counted.ForEach(static one => one.Gateway.Disconnect(one.Principal));
        }
    }
}
